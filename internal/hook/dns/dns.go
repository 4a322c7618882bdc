// SPDX-License-Identifier: Apache-2.0

// Package dns makes the cluster's CoreDNS forward the names of Consul to a Service, with a
// server block in the Corefile, and checks whether every CoreDNS pod answers for them.
package dns

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/status"
)

// Consul resolves names below domain; consulName is its own.
const (
	domain     = "consul"
	consulName = "consul.service.consul"
)

// DNS is Consul's domain in one cluster's CoreDNS.
type DNS struct {
	Cluster     Cluster
	Addon       string       // that has the Service: "consul"
	Environment string       // in the first mark
	Object      converge.Ref // with the Corefile: "ConfigMap kube-system/coredns"
	Service     string       // that names are forwarded to: "Service consul/consul-dns"
	Wanted      bool         // false removes the block
	// IsLocal says that clusterup installed this CoreDNS, which is known to load the block. Unless the Corefile
	// imports files, a run doesn't wait for it.
	IsLocal bool
	Timeout time.Duration // for CoreDNS to load the block
}

// Cluster reads and writes Kubernetes objects. Before there is a cluster, its errors wrap
// converge.ErrNotYet.
type Cluster interface {
	// Address returns the first cluster IP of the Service; "" if there is none yet.
	Address(ctx context.Context) (string, error)
	// Corefile returns fs.ErrNotExist if there is no ConfigMap with a Corefile.
	Corefile(ctx context.Context) (File, error)
	// Replace writes Text and IsUnverified. It returns converge.ErrStale if the Corefile has another Version.
	Replace(ctx context.Context, file File) error
	// Containers returns the containers that mount the Corefile, in pods and in the templates of future pods.
	Containers(ctx context.Context) ([]Container, error)
	// Servers lists the ready pods of CoreDNS.
	Servers(ctx context.Context) ([]string, error)
	// Dial connects to the DNS port of a pod, over TCP.
	Dial(ctx context.Context, pod string) (net.Conn, error)
}

// File is a Corefile as it was read.
type File struct {
	Text    string
	Version string    // resourceVersion
	Written time.Time // by clusterup; zero if it never did
	// IsUnverified says that a run wrote the block and hasn't observed yet that CoreDNS loaded it.
	IsUnverified bool
}

// Open returns the hook consul.dns of an add-on: it forwards Consul's names from the
// cluster's CoreDNS to a Service. The step named bound has to come before any write to the cluster; for isLocal,
// see DNS.IsLocal.
func Open(env hook.Environment, a *addon.Addon, call addon.Hook, bound string, isLocal bool) *hook.Hook {
	cluster := coreDNS{
		Environment: env,
		file:        kube.Ref{APIVersion: "v1", Kind: "ConfigMap", Namespace: call.Text("namespace"), Name: call.Text("configMap")},
		service:     kube.Ref{APIVersion: "v1", Kind: "Service", Namespace: a.Namespace, Name: call.Text("service")},
	}
	d := &DNS{
		Cluster: cluster, Addon: a.Name, Environment: env.Name, IsLocal: isLocal, Timeout: maxLoadTime,
		Object: cluster.file.Subject(), Service: cluster.service.String(),
	}
	d.Wanted, _ = call.With["enabled"].(bool)
	repair, forward := d.RepairStep(), d.Step()
	repair.After, forward.After = []string{bound}, []string{repair.Name}
	h := &hook.Hook{Beside: []converge.Step{repair}, Trailing: []converge.Step{forward}}
	if d.Wanted {
		h.Status = func(ctx context.Context) []status.Layer { return []status.Layer{d.layer(ctx)} }
	}
	return h
}

// coreDNS is the cluster's CoreDNS, and the Service that names are forwarded to.
type coreDNS struct {
	hook.Environment
	file, service kube.Ref
}

// corefileKey is the Corefile's key in the ConfigMap.
const corefileKey = "Corefile"

// unverifiedAnnotation of the ConfigMap stores File.IsUnverified, so that the next run continues a killed one.
const unverifiedAnnotation = "clusterup.dev/unverified"

// podSelector has the labels of CoreDNS in distributions of Kubernetes and in its chart.
const podSelector = "k8s-app in (kube-dns,coredns)"

func (c coreDNS) Address(ctx context.Context) (string, error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return "", err
	}
	live, err := cluster.Get(ctx, c.service)
	if err != nil || live == nil || live.GetDeletionTimestamp() != nil { // the next one gets another address
		return "", err
	}
	address, _, _ := unstructured.NestedString(live.Object, "spec", "clusterIP")
	return address, nil
}

func (c coreDNS) Corefile(ctx context.Context) (file File, err error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return file, err
	}
	live, err := cluster.Get(ctx, c.file)
	if err != nil {
		return file, err
	}
	if live != nil {
		file.Text, _, _ = unstructured.NestedString(live.Object, "data", corefileKey)
	}
	if strings.TrimSpace(file.Text) == "" {
		return file, fs.ErrNotExist
	}
	file.Version = live.GetResourceVersion()
	_, file.IsUnverified = live.GetAnnotations()[unverifiedAnnotation]
	for _, entry := range live.GetManagedFields() {
		if entry.Manager == kube.Manager && entry.Time != nil {
			file.Written = entry.Time.Time
		}
	}
	return file, nil
}

func (c coreDNS) Replace(ctx context.Context, file File) error {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return err
	}
	annotations := map[string]any{unverifiedAnnotation: nil}
	if file.IsUnverified {
		annotations[unverifiedAnnotation] = domain
	}
	if err := cluster.Edit(ctx, c.file, "", map[string]any{
		"metadata": map[string]any{"resourceVersion": file.Version, "annotations": annotations},
		"data":     map[string]any{corefileKey: file.Text},
	}); err != nil {
		return err
	}
	// A kubelet updates mounted files at once if the pod changes, and otherwise within 90 seconds.
	pods, _ := c.Servers(ctx)
	for _, name := range pods {
		pod := kube.Ref{APIVersion: "v1", Kind: "Pod", Namespace: c.file.Namespace, Name: name}
		written := map[string]any{"clusterup.dev/corefile-written": time.Now().UTC().Format(time.RFC3339Nano)}
		_ = cluster.Edit(ctx, pod, "", map[string]any{"metadata": map[string]any{"annotations": written}})
	}
	return nil
}

func (c coreDNS) Servers(ctx context.Context) ([]string, error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	pods, err := cluster.Pods(ctx, c.file.Namespace, podSelector)
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, p := range pods {
		if p.Ready && !p.Deleting {
			names = append(names, p.Name)
		}
	}
	return names, nil
}

func (c coreDNS) Dial(ctx context.Context, pod string) (net.Conn, error) {
	return c.Environment.Dial(ctx, c.file.Namespace, pod, dnsPort)
}

// Status is what the CoreDNS pods answer to a query for consulName.
type Status struct {
	Servers   int
	Answering int
	Silent    []string      // why the others don't answer: "coredns-1: no such host"
	Block     bool          // the Corefile has clusterup's block
	Age       time.Duration // since clusterup wrote the Corefile; 0 if it never did
}

// Whole reports whether all pods answer.
func (s Status) Whole() bool { return s.Servers > 0 && s.Answering == s.Servers }

// Loading reports whether the pods may not have loaded the Corefile yet.
func (s Status) Loading() bool { return s.Servers > 0 && s.Block && s.Age > 0 && s.Age < maxLoadTime }

// maxLoadTime is the sum of what a kubelet needs to update a mounted ConfigMap (90 s) and
// of the interval in which CoreDNS checks it (45 s), and some reserve.
const maxLoadTime = 150 * time.Second

// Facts are what `clusterup status -o json` says of CoreDNS.
func (s Status) Facts() *status.DNS {
	return &status.DNS{Servers: s.Servers, Answering: s.Answering, Loading: !s.Whole() && s.Loading()}
}

// Status queries all pods.
func (d *DNS) Status(ctx context.Context) (Status, error) {
	file, err := d.Cluster.Corefile(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Status{}, err
	}
	s := Status{Block: strings.Contains(file.Text, firstMark)}
	if !file.Written.IsZero() {
		s.Age = max(time.Since(file.Written), time.Nanosecond) // the clock of the API server may be ahead
	}
	pods, err := d.Cluster.Servers(ctx)
	if err != nil {
		return Status{}, err
	}
	s.Servers = len(pods)
	errs := make([]error, len(pods))
	var wait sync.WaitGroup
	for i, pod := range pods {
		wait.Go(func() { errs[i] = d.query(ctx, pod, consulName) })
	}
	wait.Wait()
	for i, err := range errs {
		if err != nil {
			s.Silent = append(s.Silent, fmt.Sprintf("%s: %v", pods[i], err))
			continue
		}
		s.Answering++
	}
	return s, nil
}

const queryTimeout = 5 * time.Second

// query returns an error unless a pod knows an address of the name.
func (d *DNS) query(ctx context.Context, pod, name string) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return d.Cluster.Dial(ctx, pod)
	}}
	_, err := resolver.LookupNetIP(ctx, "ip", name+".")
	var lookup *net.DNSError
	if errors.As(err, &lookup) {
		return errors.New(lookup.Err) // the rest names the DNS server of this machine
	}
	return err
}

// layer describes for `clusterup status` how many CoreDNS pods resolve Consul's names. A
// pod that may not have reloaded its Corefile yet is no fault.
func (d *DNS) layer(ctx context.Context) status.Layer {
	name := d.Addon + " dns"
	s, err := d.Status(ctx)
	if err != nil {
		return status.Failed(name, err)
	}
	row := status.Layer{Name: name, Healthy: s.Whole() || s.Loading(), DNS: s.Facts()}
	row.Summary = fmt.Sprintf("%d of %d CoreDNS answering for %s", s.Answering, s.Servers, consulName)
	conflict, err := d.findConflict(ctx)
	switch {
	case err != nil:
		return status.Failed(name, err)
	case conflict != "":
		row.Healthy, row.Summary = false, "CoreDNS can't start with its configuration"
		row.Detail = conflict + "; `clusterup reconcile` removes clusterup's block"
	case s.Servers == 0:
		row.Summary = noServer
	case s.Whole():
	case s.Loading():
		row.Summary = "CoreDNS is loading its new file for " + consulName
		row.Detail = fmt.Sprintf("written %s ago; loading takes up to two minutes; %d of %d answering", s.Age.Round(time.Second), s.Answering, s.Servers)
	case !s.Block:
		row.Detail = "nothing in its file sends it names of " + domain
	default:
		row.Detail = strings.Join(s.Silent, "; ")
	}
	return row
}

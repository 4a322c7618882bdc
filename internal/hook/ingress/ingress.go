// SPDX-License-Identifier: Apache-2.0

// Package ingress checks the ingress controllers: whether each one answers requests with a
// valid certificate, and which routes conflict. It also renews their certificate.
package ingress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"clusterup.dev/clusterup/internal/addon"
	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/kube"
	"clusterup.dev/clusterup/internal/status"
)

// Ingress is the controllers of one environment.
type Ingress struct {
	Cluster Cluster
	Step    string                                    // "ingress/routes"
	Class   string                                    // of Ingresses and Gateways: "traefik"
	Domain  string                                    // the default certificate is for it and its subdomains
	CA      func(ctx context.Context) ([]byte, error) // that issued the certificate, in PEM
	Timeout time.Duration
}

// Cluster reads from Kubernetes. Before there is a cluster, its errors wrap converge.ErrNotYet.
type Cluster interface {
	// Controllers lists the pods of the controllers that aren't being deleted.
	Controllers(ctx context.Context) ([]kube.Pod, error)
	// Dial connects to the HTTPS port of a controller.
	Dial(ctx context.Context, pod string) (net.Conn, error)
	// List lists all objects of a kind; none if the kind isn't served.
	List(ctx context.Context, kind schema.GroupVersionKind) ([]*unstructured.Unstructured, error)
}

// Status is what the controllers answer, and which routes conflict.
type Status struct {
	Controllers int
	Answering   int
	Silent      []string  // why the others don't answer: "traefik-1: EOF"
	Foreign     error     // a certificate of another CA or domain
	Ends        time.Time // of the certificate that ends first
	Late        bool      // it should have been renewed by now
	Conflicts   []Conflict
}

// Whole reports whether there are controllers and all of them answer.
func (s Status) Whole() bool { return s.Controllers > 0 && s.Answering == s.Controllers }

// Status sends a request through every controller and reads all routes.
func (i *Ingress) Status(ctx context.Context) (Status, error) {
	pods, err := i.Cluster.Controllers(ctx)
	if err != nil {
		return Status{}, err
	}
	ca, err := i.CA(ctx)
	if err != nil {
		return Status{}, err
	}
	s := Status{Controllers: len(pods)}
	errs, certificates := make([]error, len(pods)), make([]*x509.Certificate, len(pods))
	var wait sync.WaitGroup
	for n, p := range pods {
		if !p.Ready {
			errs[n] = errors.New("not ready")
			continue
		}
		wait.Go(func() { certificates[n], errs[n] = i.sendRequest(ctx, p.Name, ca) })
	}
	s.Conflicts, err = i.findConflicts(ctx)
	wait.Wait()
	for n, e := range errs {
		if e == nil {
			s.Answering++
			s.addCertificate(certificates[n], time.Now())
			continue
		}
		e = fmt.Errorf("%s: %w", pods[n].Name, e)
		s.Silent = append(s.Silent, e.Error())
		if foreign := new(tls.CertificateVerificationError); errors.As(e, &foreign) {
			s.Foreign = e
		}
	}
	return s, err
}

// maxLate is how long before its end a certificate is late at most. One with a short life
// is late when a fifth of it is left.
const maxLate = 30 * 24 * time.Hour

func (s *Status) addCertificate(c *x509.Certificate, now time.Time) {
	if s.Ends.IsZero() || c.NotAfter.Before(s.Ends) {
		s.Ends = c.NotAfter
	}
	s.Late = s.Late || now.After(c.NotAfter.Add(-min(lifetime(c)/5, maxLate)))
}

const (
	requestHost    = "clusterup." // a subdomain that no route should have
	requestTimeout = 10 * time.Second
)

// sendRequest sends a request through a controller and returns its certificate. Any answer
// is good: without a route, the controller answers 404.
func (i *Ingress) sendRequest(ctx context.Context, pod string, ca []byte) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, errors.New("the environment's CA is not a certificate")
	}
	transport := &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return i.Cluster.Dial(ctx, pod) },
		TLSClientConfig:   &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true,
	}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+requestHost+i.Domain+"/", nil)
	if err != nil {
		return nil, err
	}
	answer, err := transport.RoundTrip(request) // follows no redirect
	if err != nil {
		return nil, err
	}
	return answer.TLS.PeerCertificates[0], answer.Body.Close()
}

// Open returns the hook ingress.routes of an add-on: it sends a request through every
// controller.
func Open(env hook.Environment, a *addon.Addon, call addon.Hook) *hook.Hook {
	i := &Ingress{
		Cluster: controllers{env, a}, Step: a.Name + "/routes", Class: call.Text("class"), Domain: call.Text("domain"), Timeout: time.Duration(a.Ready.Timeout),
		CA: func(ctx context.Context) ([]byte, error) { return env.Public(ctx, addon.EnvironmentCA) },
	}
	return &hook.Hook{
		Steps:  []converge.Step{i.step()},
		Status: func(ctx context.Context) []status.Layer { return []status.Layer{i.layer(ctx, a.Name)} },
	}
}

// controllers are the pods of an ingress add-on. They implement Cluster.
type controllers struct {
	hook.Environment
	addon *addon.Addon
}

func (c controllers) Controllers(ctx context.Context) ([]kube.Pod, error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	pods, err := cluster.Pods(ctx, c.addon.Namespace, addon.LabelName+"="+c.addon.Name)
	return slices.DeleteFunc(pods, func(p kube.Pod) bool { return p.Deleting }), err
}

func (c controllers) Dial(ctx context.Context, pod string) (net.Conn, error) {
	const https = 443
	return c.Environment.Dial(ctx, c.addon.Namespace, pod, https)
}

func (c controllers) List(ctx context.Context, kind schema.GroupVersionKind) ([]*unstructured.Unstructured, error) {
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	return cluster.List(ctx, kind)
}

// step waits until requests reach every controller. Route conflicts are notices, because
// only the owners of the routes can resolve them.
func (i *Ingress) step() converge.Step { return converge.Step{Name: i.Step, Plan: i.plan} }

func (i *Ingress) plan(ctx context.Context) (converge.Plan, error) {
	s, err := i.Status(ctx)
	if err != nil {
		return converge.Plan{}, err
	}
	plan := converge.Plan{Notices: s.notices(), Do: i.awaitAnswers}
	if !s.Whole() {
		plan.Changes = []converge.Change{{Subject: converge.Ref{Name: "answers of the controllers"}, Action: converge.Wait, Note: s.pending()}}
	}
	return plan, nil
}

func (i *Ingress) awaitAnswers(ctx context.Context) error {
	return converge.Until(ctx, "an answer of every ingress controller", i.Timeout, func(ctx context.Context) (bool, string, error) {
		s, err := i.Status(ctx)
		if err == nil && s.Foreign != nil { // it stays so
			err = converge.Permanent(hint.With(s.Foreign, "docs/ingress.md says where the certificate comes from, and how to reissue it for another domain"))
		}
		return s.Whole(), s.pending(), err
	})
}

func (s Status) pending() string {
	if s.Controllers == 0 {
		return "there is no controller"
	}
	return fmt.Sprintf("%d of %d answer (%s)", s.Answering, s.Controllers, strings.Join(s.Silent, "; "))
}

// notices returns a warning if the certificate is late, and the conflicts.
func (s Status) notices() []string {
	var notices []string
	if s.Late {
		notices = append(notices, "the certificate ends on "+s.Ends.UTC().Format(time.DateTime)+" and was not renewed: docs/ingress.md says how")
	}
	for _, c := range s.Conflicts {
		notices = append(notices, c.String())
	}
	return notices
}

// layer describes the controllers for `clusterup status`. Conflicts don't make it unhealthy.
func (i *Ingress) layer(ctx context.Context, name string) status.Layer {
	s, err := i.Status(ctx)
	if err != nil {
		return status.Failed(name, err)
	}
	row := status.Layer{Name: name, Healthy: s.Whole() && !s.Late, Ingress: s.Facts()}
	row.Summary = fmt.Sprintf("%d of %s answering", s.Answering, status.Plural(s.Controllers, "controller"))
	if !s.Ends.IsZero() {
		row.Summary += ", certificate until " + s.Ends.UTC().Format(time.DateOnly)
	}
	row.Detail = strings.Join(append(s.Silent, s.notices()...), "; ")
	return row
}

// Facts returns the status for `clusterup status -o json`.
func (s Status) Facts() *status.Ingress {
	f := &status.Ingress{
		Controllers: s.Controllers, Answering: s.Answering, CertificateEnds: s.Ends, RenewalLate: s.Late, Conflicts: []status.RouteConflict{},
	}
	for _, c := range s.Conflicts {
		conflict := status.RouteConflict{Host: c.Host, Path: c.Path}
		for _, r := range c.Routes {
			conflict.Routes = append(conflict.Routes, r.Kind+" "+r.Namespace+"/"+r.Name)
		}
		f.Conflicts = append(f.Conflicts, conflict)
	}
	return f
}

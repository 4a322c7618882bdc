// SPDX-License-Identifier: Apache-2.0

package consul

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/hook"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/snapshot"
	"clusterup.dev/clusterup/internal/store"
)

// MarkKey is written with a random value before each snapshot. So a Consul that has the
// value was restored from that snapshot.
const MarkKey = "clusterup/snapshot"

const transferTimeout = 10 * time.Minute // for a whole snapshot

// SaveSnapshot takes a snapshot and stores it.
func (c *Cluster) SaveSnapshot(ctx context.Context, to *snapshot.Store, trigger string, recipients []secret.Recipient) (snapshot.Snapshot, error) {
	return to.Save(ctx, trigger, recipients, func(w io.Writer) (snapshot.Content, error) {
		content, proof, err := c.Snapshot(ctx, w)
		if err == nil {
			content.Proof, err = json.Marshal(proof)
		}
		return content, err
	})
}

// Snapshot writes a snapshot to w and checks it. It fails if another snapshot is taken at
// the same time.
func (c *Cluster) Snapshot(ctx context.Context, w io.Writer) (content snapshot.Content, proof Proof, err error) {
	s, err := c.session(ctx)
	if err != nil {
		return content, proof, err
	}
	mark := rand.Text()
	err = s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
		_, err := server.KV().Put(&api.KVPair{Key: MarkKey, Value: []byte(mark)}, w)
		return err
	})
	if err != nil {
		return content, proof, fmt.Errorf("writing the key %s: %w", MarkKey, err)
	}
	before, version, err := s.readInventory(ctx)
	if err != nil {
		return content, proof, err
	}
	archive, err := s.copySnapshot(ctx, w)
	if err != nil {
		return content, proof, err
	}
	after, _, err := s.readInventory(ctx)
	if err != nil {
		return content, proof, err
	}
	if after.Mark != mark {
		return content, proof, hint.With(errors.New("another snapshot was taken at the same time"), "take it again")
	}
	before.KeysLeast, before.KeysMost = min(before.KeysLeast, after.KeysLeast), max(before.KeysMost, after.KeysMost)
	return snapshot.Content{Datacenter: c.cfg.Datacenter, Version: version, Index: archive.Index}, before, nil
}

// copySnapshot tries again, with another server, if none has begun to send the snapshot. A
// follower reads it from the leader, which may close their connection too early.
func (s *session) copySnapshot(ctx context.Context, w io.Writer) (snapshot.Archive, error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	var body io.ReadCloser
	tries := 0
	err := converge.Until(ctx, "a snapshot of Consul", s.cluster.cfg.Timeout, func(context.Context) (_ bool, _ string, err error) {
		server := s.servers[tries%len(s.servers)]
		tries++
		body, _, err = server.Snapshot().Save((&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)) // it is read later
		return err == nil, "", permanentUnlessTransient(err)
	})
	if err != nil {
		return snapshot.Archive{}, err
	}
	defer func() { _ = body.Close() }() // it was only read
	return snapshot.Copy(w, body)
}

// Restore replaces everything in Consul with the content of a snapshot that was checked.
// After an error it may be unknown whether Consul acted; it can be restored again.
func (c *Cluster) Restore(ctx context.Context, archive io.Reader, datacenter string) error {
	if datacenter != c.cfg.Datacenter {
		return fmt.Errorf("the snapshot is of datacenter %s, and this Consul is %s", datacenter, c.cfg.Datacenter)
	}
	s, err := c.session(ctx)
	if err != nil {
		return err
	}
	err = s.call(ctx, transferTimeout, func(ctx context.Context, server *api.Client) error {
		return server.Snapshot().Restore((&api.WriteOptions{}).WithContext(ctx), archive)
	})
	if err != nil {
		return fmt.Errorf("restoring the snapshot: %w", err)
	}
	return nil
}

// CorrectAddresses changes the leader after a restore. The snapshot contains the addresses that the servers had
// when it was taken. A new leader corrects them at once, the current one only after minutes. Servers with new volumes
// have other IDs, and can't take their names from the old ones, which are removed.
func (c *Cluster) CorrectAddresses(ctx context.Context) error {
	s, err := c.session(ctx)
	if err != nil {
		return err
	}
	if err := s.write(ctx, removeOldServers); err != nil {
		return err
	}
	if c.cfg.Servers < 2 {
		return nil
	}
	return s.write(ctx, func(server *api.Client, w *api.WriteOptions) error {
		_, err := server.Operator().RaftLeaderTransfer("", (&api.QueryOptions{}).WithContext(w.Context()))
		return err
	})
}

func removeOldServers(server *api.Client, w *api.WriteOptions) error {
	query := (&api.QueryOptions{}).WithContext(w.Context())
	raft, err := server.Operator().RaftGetConfiguration(query)
	if err != nil {
		return err
	}
	listed, _, err := server.Catalog().Service("consul", "", query)
	if err != nil {
		return err
	}
	for _, one := range listed {
		if slices.ContainsFunc(raft.Servers, func(s *api.RaftServer) bool { return s.ID == one.ID }) {
			continue
		}
		if _, err := server.Catalog().Deregister(&api.CatalogDeregistration{Node: one.Node}, w); err != nil {
			return err
		}
	}
	return nil
}

// Proof lists what Consul contained just before a snapshot was taken; others may write at
// the same time. It contains no secret.
type Proof struct {
	Mark      string   `json:"mark"`      // value of MarkKey
	KeysLeast int      `json:"keysLeast"` // fewest keys in the KV store
	KeysMost  int      `json:"keysMost"`
	Services  []string `json:"services"`
	Policies  []string `json:"policies"`
	Tokens    []string `json:"tokens"` // accessor IDs of those that don't expire
}

// Proven is what Consul contains after a restore.
type Proven struct {
	Proof
	Keys     int      `json:"keys"`
	Services int      `json:"servicesFound"` // of those in Proof
	Policies int      `json:"policiesFound"`
	Tokens   int      `json:"tokensFound"`
	Missing  []string `json:"missing,omitempty"` // "policy vault", "service web"
}

// VerifyRestore waits until Consul has the mark of the snapshot, and compares the rest.
// What is missing then has expired or was deleted after the restore.
func (c *Cluster) VerifyRestore(ctx context.Context, want Proof) (Proven, error) {
	var have Proof
	err := converge.Until(ctx, "Consul to have the content of the snapshot", c.cfg.Timeout, func(ctx context.Context) (bool, string, error) {
		s, err := c.session(ctx)
		if err == nil {
			have, _, err = s.readInventory(ctx)
		}
		return have.Mark == want.Mark, fmt.Sprintf("the key %s has another value than in the snapshot", MarkKey), permanentUnlessTransient(err)
	})
	if err != nil {
		return Proven{}, err
	}
	proven := Proven{Proof: want, Keys: have.KeysMost}
	compare := func(kind string, want, have []string) (found int) {
		for _, name := range want {
			if slices.Contains(have, name) {
				found++
			} else {
				proven.Missing = append(proven.Missing, kind+" "+name)
			}
		}
		return found
	}
	proven.Services = compare("service", want.Services, have.Services)
	proven.Policies = compare("policy", want.Policies, have.Policies)
	proven.Tokens = compare("token", want.Tokens, have.Tokens)
	return proven, nil
}

// readInventory reads what Consul contains, as a Proof, and the version of the servers.
func (s *session) readInventory(ctx context.Context) (has Proof, version string, err error) {
	err = s.read(ctx, func(server *api.Client, q *api.QueryOptions) error {
		has, version = Proof{}, ""
		q.RequireConsistent = true
		pair, _, err := server.KV().Get(MarkKey, q)
		if err != nil {
			return err
		}
		if pair != nil {
			has.Mark = string(pair.Value)
		}
		keys, _, err := server.KV().Keys("", "", q)
		if err != nil {
			return err
		}
		has.KeysLeast, has.KeysMost = len(keys), len(keys)
		services, _, err := server.Catalog().Services(q)
		if err != nil {
			return err
		}
		has.Services = slices.Sorted(maps.Keys(services))
		nodes, _, err := server.Catalog().Service("consul", "", q)
		if err != nil {
			return err
		}
		for _, n := range nodes {
			version = max(version, n.ServiceMeta["version"])
		}
		policies, _, err := server.ACL().PolicyList(q)
		if err != nil {
			return err
		}
		for _, p := range policies {
			has.Policies = append(has.Policies, p.Name)
		}
		tokens, _, err := server.ACL().TokenList(q)
		if err != nil {
			return err
		}
		for _, t := range tokens {
			if t.ExpirationTime == nil {
				has.Tokens = append(has.Tokens, t.AccessorID)
			}
		}
		return nil
	})
	if err != nil {
		return has, version, fmt.Errorf("reading what Consul contains: %w", err)
	}
	slices.Sort(has.Policies)
	slices.Sort(has.Tokens)
	return has, version, nil
}

// jobSettings is the file that the add-on consul gives to its snapshot job. Secrets are in
// other files, and the credentials of the bucket in environment variables.
type jobSettings struct {
	Environment string    `json:"environment"`
	Keep        int       `json:"keep"`       // scheduled snapshots
	Recipients  []string  `json:"recipients"` // public keys
	SigningKey  string    `json:"signingKey"` // file with the key that signs backups/
	Consul      jobConsul `json:"consul"`
	Store       struct {
		store.Config        // its prefix is all that the job has access to
		CA           string `json:"ca"` // file; "" means the system's
	} `json:"store"`
}

type jobConsul struct {
	Datacenter  string `json:"datacenter"`
	Servers     int    `json:"servers"`
	StatefulSet string `json:"statefulSet"` // and its headless Service
	Namespace   string `json:"namespace"`
	CA          string `json:"ca"`    // file
	Token       string `json:"token"` // file
}

// SnapshotFolder is where the snapshots are below backups/, the only part of the bucket
// that the job has access to.
const SnapshotFolder = "consul/"

// RunSnapshotJob runs in the cluster on a schedule: it takes a snapshot, and deletes the
// oldest scheduled ones.
func RunSnapshotJob(ctx context.Context, settingsFile string) (shot snapshot.Snapshot, deleted []string, err error) {
	settings, err := hook.ReadSettings[jobSettings](settingsFile)
	if err != nil {
		return shot, nil, err
	}
	var recipients []secret.Recipient
	for _, key := range settings.Recipients {
		kind := "age"
		if strings.HasPrefix(key, "ssh-") {
			kind = "ssh"
		}
		r, err := secret.ParseRecipient(kind, key)
		if err != nil {
			return shot, nil, fmt.Errorf("%s: recipient %.16s...: %w", settingsFile, key, err)
		}
		recipients = append(recipients, r)
	}
	cluster, err := settings.Consul.open()
	if err != nil {
		return shot, nil, err
	}
	defer cluster.Close()
	key, err := os.ReadFile(settings.SigningKey)
	if err != nil {
		return shot, nil, err
	}
	settings.Store.CAFile = settings.Store.CA
	bucket, err := store.Open(ctx, settings.Store.Config)
	if err != nil {
		return shot, nil, err
	}
	bucket = bucket.OwnedBy(store.Owner{Environment: settings.Environment, Folder: secret.BackupsFolder})
	signed := bucket.Signed(secret.FolderSigner(secret.BackupsFolder, secret.NewValue(bytes.TrimSpace(key))))
	snapshots := &snapshot.Store{Service: "Consul", Bucket: signed, Prefix: SnapshotFolder, Environment: settings.Environment}
	if shot, err = cluster.SaveSnapshot(ctx, snapshots, snapshot.Scheduled, recipients); err != nil {
		return shot, nil, err
	}
	deleted, err = snapshots.Prune(ctx, settings.Keep)
	return shot, deleted, err
}

func (j jobConsul) open() (*Cluster, error) {
	ca, err := os.ReadFile(j.CA)
	if err != nil {
		return nil, err
	}
	token, err := os.ReadFile(j.Token)
	if err != nil {
		return nil, err
	}
	tokens := (&secret.Set{}).With(secret.Spec{Addon: owner, Name: "ca"}, secret.Value{}, string(ca)).
		With(secret.Spec{Addon: owner, Name: "snapshots"}, secret.NewValue(bytes.TrimSpace(token)), "")
	return New(Config{
		Dialer: j, Servers: j.Servers, Namespace: j.Namespace, StatefulSet: j.StatefulSet, Datacenter: j.Datacenter,
		Token: owner + "/snapshots", Tokens: func(context.Context) (Tokens, error) { return tokens, nil },
	})
}

// Dial connects to a server by the DNS name of its pod.
func (j jobConsul) Dial(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
	host := fmt.Sprintf("%s.%s.%s.svc", pod, j.StatefulSet, namespace)
	return (&net.Dialer{}).DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
}

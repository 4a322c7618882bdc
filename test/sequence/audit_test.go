// SPDX-License-Identifier: Apache-2.0

package sequence

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"clusterup.dev/clusterup/internal/converge"
)

// auditPolicy logs the bodies of deletions, because they say whether it is a dry run.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  - {level: Request, users: [admin], verbs: [delete]}
  - {level: Metadata, users: [admin], verbs: [create, update, patch, deletecollection]}
`

// auditLog reads the audit log of an API server.
type auditLog struct {
	policy string
	file   *os.File
	unread []byte
}

// write is a request of clusterup that changed an object, or tried to.
type write struct {
	subject  string // as plans show it
	isDelete bool
}

type auditEvent struct {
	AuditID, Stage, Verb, UserAgent, RequestURI string

	ObjectRef     struct{ Resource, Namespace, Name string }
	RequestObject struct{ DryRun []string }
}

func newAuditLog(t *testing.T) *auditLog {
	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "audit.log"))
	l := &auditLog{policy: filepath.Join(dir, "policy.yaml"), file: file}
	if err := cmp.Or(err, os.WriteFile(l.policy, []byte(auditPolicy), 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return l
}

func (l *auditLog) flags() []string {
	return []string{"--audit-policy-file=" + l.policy, "--audit-log-path=" + l.file.Name(), "--audit-log-maxsize=10000"}
}

// newWrites returns the writes since the last call. The API server logs a request before it handles it, and the
// details after it has answered.
func (l *auditLog) newWrites(t *testing.T) (writes []write) {
	open := map[string]bool{}
	err := converge.Until(t.Context(), "the audit log", time.Minute, func(context.Context) (bool, string, error) {
		more, err := io.ReadAll(l.file)
		text := append(l.unread, more...)
		end := bytes.LastIndexByte(text, '\n') + 1
		l.unread = text[end:]
		for line := range bytes.Lines(text[:end]) {
			var e auditEvent
			err = cmp.Or(err, json.Unmarshal(line, &e))
			delete(open, e.AuditID)
			switch o := e.ObjectRef; {
			case !strings.HasPrefix(e.UserAgent, "clusterup"):
			case e.Stage == "RequestReceived":
				open[e.AuditID] = true
			case len(e.RequestObject.DryRun) == 0 && !strings.Contains(e.RequestURI, "dryRun="):
				subject := cmp.Or(kinds[o.Resource].Kind, o.Resource) + " " + path.Join(o.Namespace, o.Name)
				if o.Resource == "namespaces" {
					subject = "Namespace " + o.Name
				}
				writes = append(writes, write{subject, e.Verb == "delete"})
			}
		}
		return len(open) == 0, "a request has no result yet", converge.Permanent(err)
	})
	if err != nil {
		t.Fatal(err)
	}
	return writes
}

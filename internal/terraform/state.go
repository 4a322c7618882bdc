// SPDX-License-Identifier: Apache-2.0

package terraform

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"

	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/store"
)

const (
	// StateKey is the key of the state in the bucket.
	StateKey = "terraform/state.tfstate"
	// LockKey is the key of Terraform's own lock.
	LockKey = StateKey + ".tflock"
)

// stateServer keeps the state of one Terraform command in the bucket, with our signatures. Terraform's http backend is its
// client.
type stateServer struct {
	bucket   store.Bucket
	check    func(serial int64) error
	password string

	mu      sync.Mutex
	version store.Version // of the state that Terraform read; "" if there was none
	lock    []byte        // that Terraform holds
	refused error         // the first forged or old object
}

const stateUser = "clusterup"

// serveState returns the environment variables that make Terraform use the server.
func (t *Terraform) serveState(ctx context.Context) (s *stateServer, env map[string]string, stop func(), err error) {
	var listen net.ListenConfig
	listener, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, nil, err
	}
	s = &stateServer{bucket: t.config.Bucket, check: t.config.CheckSerial, password: rand.Text()}
	last := context.WithoutCancel(ctx) // an interrupted Terraform stores its state
	server := &http.Server{Handler: s, BaseContext: func(net.Listener) context.Context { return last }, ReadHeaderTimeout: t.config.Patience}
	go func() { _ = server.Serve(listener) }()
	address := "http://" + listener.Addr().String() + "/"
	return s, map[string]string{
		"TF_HTTP_ADDRESS": address, "TF_HTTP_LOCK_ADDRESS": address, "TF_HTTP_UNLOCK_ADDRESS": address,
		"TF_HTTP_USERNAME": stateUser, "TF_HTTP_PASSWORD": s.password,
	}, func() { _ = server.Close() }, nil
}

// failure returns why the server refused an object of the bucket.
func (s *stateServer) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refused
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	user, password, _ := r.BasicAuth()
	if user != stateUser || subtle.ConstantTimeCompare([]byte(password), []byte(s.password)) != 1 {
		http.Error(w, "this server is for one Terraform command", http.StatusUnauthorized)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	body, err := io.ReadAll(r.Body)
	var response []byte
	if err == nil {
		response, err = s.answer(r.Context(), r.Method, body)
	}
	status := http.StatusOK
	switch {
	case errors.Is(err, store.ErrNotFound):
		status = http.StatusNotFound
	case errors.Is(err, store.ErrExists) && r.Method == "LOCK":
		status = http.StatusLocked // the response has the holder
	case errors.Is(err, store.ErrForged), errors.Is(err, errOldState):
		status, response, s.refused = http.StatusForbidden, []byte(err.Error()), err
	case err != nil:
		status, response = http.StatusInternalServerError, []byte(err.Error())
	}
	w.WriteHeader(status)
	_, _ = w.Write(response)
}

func (s *stateServer) answer(ctx context.Context, method string, body []byte) (response []byte, err error) {
	switch method {
	case http.MethodGet:
		response, s.version, err = s.bucket.Get(ctx, StateKey)
		if err == nil || errors.Is(err, store.ErrNotFound) {
			err = cmp.Or(s.checkSerial(response), err) // a lost state must not be planned as an empty one
		}
	case http.MethodPost:
		var written store.Version
		if s.version == "" {
			written, err = s.bucket.PutNew(ctx, StateKey, body)
		} else {
			written, err = s.bucket.PutIf(ctx, StateKey, body, s.version)
		}
		if err == nil {
			s.version, err = written, s.checkSerial(body)
		}
	case "LOCK":
		if _, err = s.bucket.PutNew(ctx, LockKey, body); errors.Is(err, store.ErrExists) {
			holder, _, readErr := s.bucket.Get(ctx, LockKey)
			return holder, errors.Join(err, readErr)
		}
		s.lock = body
	case "UNLOCK":
		held, _, err := s.bucket.Get(ctx, LockKey)
		if err == nil && bytes.Equal(held, s.lock) {
			err = s.bucket.Delete(ctx, LockKey)
		}
		return nil, err
	default:
		err = errors.New("unknown method " + method)
	}
	return response, err
}

var errOldState = errors.New("the Terraform state in the bucket is old or missing")

// checkSerial refuses a state that is older than an earlier run has seen. No state counts as serial 0.
func (s *stateServer) checkSerial(state []byte) error {
	var content struct{ Serial int64 }
	if len(state) > 0 {
		if err := json.Unmarshal(state, &content); err != nil {
			return err
		}
	}
	if s.check == nil || s.check(content.Serial) == nil {
		return nil
	}
	return hint.With(errOldState, "restore its latest version: %s", StateKey)
}

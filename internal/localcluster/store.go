// SPDX-License-Identifier: Apache-2.0

package localcluster

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"clusterup.dev/clusterup/internal/converge"
	"clusterup.dev/clusterup/internal/files"
	"clusterup.dev/clusterup/internal/hint"
	"clusterup.dev/clusterup/internal/localcluster/s3server"
	"clusterup.dev/clusterup/internal/secret"
	"clusterup.dev/clusterup/internal/store"
	"golang.org/x/sys/unix"
)

const (
	storeCommand = "s3" // `clusterup local s3` is the server
	storeRegion  = "us-east-1"
	storeBucket  = "clusterup"
	storeTimeout = 15 * time.Second // for a start or a stop
)

// StoreAccess is how this machine and pods reach an environment's S3 server.
type StoreAccess struct {
	store.Config
	Pods PodsAccess // zero while the environment has no subnet
}

// PodsAccess is how pods reach the S3 server: on the bridge, with TLS, as a user who can only use ENV/backups/.
type PodsAccess struct {
	Endpoint  string // "https://10.88.0.1:20123"
	CA        string // PEM
	AccessKey string
	SecretKey secret.Value
}

// storeSettings has the port, which never changes, because Terraform's state may contain it.
type storeSettings struct {
	Port int `json:"port"`
}

func (s storeSettings) address() string { return fmt.Sprintf("127.0.0.1:%d", s.Port) }

// StoreExists reports whether an earlier run created the environment's store.
func StoreExists(c Config) bool {
	c, err := c.complete()
	return err == nil && files.Exists(c.store("settings.json")) && files.Exists(c.store("data"))
}

// LastFile returns the environment file that RememberFile recorded last, or "".
func LastFile(c Config) string {
	c, err := c.complete()
	if err != nil {
		return ""
	}
	path, _ := os.ReadFile(c.store("file")) // an unreadable record is none
	return string(path)
}

// RememberFile records the path of the environment file beside the store.
func RememberFile(c Config, path string) error {
	if LastFile(c) == path {
		return nil
	}
	c, err := c.complete()
	if err != nil {
		return err
	}
	return files.Write(c.store("file"), []byte(path), 0o600)
}

// EnsureStore starts the environment's S3 server unless it runs. The server outlives this process.
func EnsureStore(ctx context.Context, c Config) (access StoreAccess, err error) {
	if c, err = c.complete(); err != nil {
		return access, err
	}
	if err := os.MkdirAll(c.store(), 0o700); err != nil {
		return access, fmt.Errorf("create the folder of the S3 store: %w", err)
	}
	lock, err := files.Lock(ctx, c.store(), lockTimeout)
	if err != nil {
		return access, err
	}
	defer lock.Close()
	users, err := ensureUsers(c)
	if err != nil {
		return access, fmt.Errorf("keys of the S3 store: %w", err)
	}
	settings, err := ensurePort(ctx, c)
	if err != nil {
		return access, fmt.Errorf("port of the S3 store: %w", err)
	}
	access.Config = store.Config{
		Bucket: storeBucket, Prefix: c.Environment, Region: storeRegion, Endpoint: "http://" + settings.address(), PathStyle: true,
		AccessKey: users.AccessKey, SecretKey: secret.NewString(users.SecretKey),
	}
	if access.Pods, err = ensurePodsAccess(c, settings, users.Limited); err != nil {
		return access, fmt.Errorf("access of pods to the S3 store: %w", err)
	}
	return access, ensureServer(ctx, c, settings, access.Pods)
}

func ensureUsers(c Config) (users s3server.Users, err error) {
	if err := files.ReadJSON(c.store("credentials.json"), &users); err != nil || users.SecretKey != "" && users.Limited != nil {
		return users, err
	}
	if users.SecretKey == "" {
		users.KeyPair = s3server.KeyPair{AccessKey: "clusterup-" + randomHex(4), SecretKey: randomHex(20)}
	}
	users.Limited = &s3server.LimitedUser{ // missing in files of older versions
		KeyPair: s3server.KeyPair{AccessKey: "pods-" + randomHex(4), SecretKey: randomHex(20)}, Prefix: c.Environment + "/backups/",
	}
	return users, files.WriteJSON(c.store("credentials.json"), users, 0o600)
}

func randomHex(bytes int) string {
	b := make([]byte, bytes)
	_, _ = rand.Read(b) // never fails
	return hex.EncodeToString(b)
}

// ensurePort reads the server's port, or chooses a free one. It is below the ports of outgoing connections, so that it is
// still free when the server is started again.
func ensurePort(ctx context.Context, c Config) (s storeSettings, err error) {
	const first, last = 20000, 30000 // NodePorts are above
	if err := files.ReadJSON(c.store("settings.json"), &s); err != nil || s.Port != 0 {
		return s, err
	}
	for range 100 {
		if s.Port = first + mathrand.IntN(last-first); isFree(ctx, s) {
			return s, files.WriteJSON(c.store("settings.json"), s, 0o600)
		}
	}
	return s, fmt.Errorf("no free port from %d to %d", first, last)
}

func isFree(ctx context.Context, s storeSettings) bool {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp4", s.address())
	return err == nil && l.Close() == nil
}

// ensurePodsAccess creates the certificate for the bridge's address, which only nodes and pods have a route to.
func ensurePodsAccess(c Config, s storeSettings, user *s3server.LimitedUser) (PodsAccess, error) {
	r, err := Reserved(c)
	if err != nil || r.ID == "" {
		return PodsAccess{}, err
	}
	address := r.network.gateway()
	cert, err := ensureSelfSigned(c.store("pods.crt"), c.store("pods.key"), &x509.Certificate{
		Subject: pkix.Name{CommonName: "clusterup S3 store"}, IPAddresses: []net.IP{address.AsSlice(), net.IPv4(127, 0, 0, 1)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	if err != nil {
		return PodsAccess{}, err
	}
	return PodsAccess{
		Endpoint: fmt.Sprintf("https://%s:%d", address, s.Port), CA: string(encodeCertificate(cert.Leaf.Raw)),
		AccessKey: user.AccessKey, SecretKey: secret.NewString(user.SecretKey),
	}, nil
}

// ensureServer starts the server unless it runs. It replaces a server that lacks an argument, because an older
// version started it or the environment had no subnet. Other servers stay, also after an upgrade of clusterup:
// other runs may use them.
func ensureServer(ctx context.Context, c Config, s storeSettings, pods PodsAccess) error {
	args := []string{
		Command, storeCommand, "--address", s.address(), "--data", c.store("data"), "--versions", c.store("versions"),
		"--region", storeRegion, "--bucket", storeBucket, "--credentials", c.store("credentials.json"), "--pid-file", c.store("server.pid"),
	}
	if address, ok := strings.CutPrefix(pods.Endpoint, "https://"); ok {
		args = append(args, "--pods-address", address, "--pods-cert", c.store("pods.crt"), "--pods-key", c.store("pods.key"))
	}
	var started []string
	if err := files.ReadJSON(c.store("started.json"), &started); err != nil {
		return err
	}
	if len(started) < len(args) || !slices.Equal(started[:len(args)], args) {
		if err := StopStore(ctx, c); err != nil {
			return err
		}
	}
	ended, err := startServer(ctx, c, s, args)
	if err != nil {
		return err
	}
	return converge.Until(ctx, "the S3 server", storeTimeout, func(context.Context) (bool, string, error) {
		select {
		case err := <-ended:
			text, _ := os.ReadFile(c.store("server.log"))
			err = fmt.Errorf("the S3 server ended at once: %w%s", err, lastLines(string(text), 2))
			return false, "", converge.Permanent(hint.With(err, "its log is %s", c.store("server.log")))
		default:
		}
		pid, err := readServerPID(c)
		if err != nil {
			return false, "it has not started yet", err
		}
		return listensOn(pid, s.Port), fmt.Sprintf("process %d does not listen on port %d yet", pid, s.Port), nil
	})
}

// startServer returns nil if the server runs, and otherwise a channel that reports its end. The server inherits its
// log with the lock on it, so the lock shows whether the server runs. It runs from a copy of clusterup: Linux
// refuses to overwrite a running program, and macOS kills it.
func startServer(ctx context.Context, c Config, s storeSettings, args []string) (<-chan error, error) {
	log, err := os.OpenFile(c.store("server.log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	if locked, err := files.TryLock(ctx, log); err != nil || !locked {
		return nil, err
	}
	if !isFree(ctx, s) {
		err := fmt.Errorf("port %d of environment %s's S3 server is taken by another program", s.Port, c.Environment)
		return nil, hint.With(err, "end it, or wait until it has ended; the environment keeps its port because Terraform's state may name it")
	}
	if err := os.Remove(c.store("server.pid")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if err := copySelf(c.store("clusterup")); err != nil {
		return nil, fmt.Errorf("copy clusterup for the S3 server: %w", err)
	}
	if err := files.WriteJSON(c.store("started.json"), args, 0o600); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), c.store("clusterup"), args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", log, log
	cmd.Env = []string{} // without AWS_*, which may be set for other servers
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the S3 server: %w", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	return ended, nil
}

func isServerRunning(c Config) (bool, error) { return files.IsLocked(c.store("server.log")) }

func readServerPID(c Config) (int, error) {
	data, err := os.ReadFile(c.store("server.pid"))
	if err != nil {
		return 0, err
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(data)))
	if err != nil || pid <= 1 { // a signal to 0 or -1 would end other processes
		return 0, fmt.Errorf("%s has no process ID", c.store("server.pid"))
	}
	return pid, nil
}

// StopStore stops the environment's S3 server and keeps its data.
func StopStore(ctx context.Context, c Config) error {
	c, err := c.complete()
	if err != nil {
		return err
	}
	for _, signal := range []syscall.Signal{unix.SIGTERM, unix.SIGKILL} {
		running, err := isServerRunning(c)
		if err != nil || !running {
			return err
		}
		pid, err := readServerPID(c)
		if err != nil {
			return fmt.Errorf("stop the S3 server: %w", err)
		}
		if err := unix.Kill(pid, signal); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("stop the S3 server: %w", err)
		}
		err = converge.Until(ctx, "the end of the S3 server", storeTimeout, func(context.Context) (bool, string, error) {
			running, err := isServerRunning(c)
			return !running, "", err
		})
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
	return fmt.Errorf("the S3 server of environment %s does not end", c.Environment)
}

// StoreFolder returns the folder with the S3 server's data and settings, or "" for an invalid Config.
func StoreFolder(c Config) string {
	c, err := c.complete()
	if err != nil {
		return ""
	}
	return c.store()
}

// PurgeStore stops the S3 server and deletes its data.
func PurgeStore(ctx context.Context, c Config) error {
	c, err := c.complete()
	if err != nil {
		return err
	}
	if err := StopStore(ctx, c); err != nil {
		return err
	}
	if err := os.RemoveAll(c.store()); err != nil {
		return fmt.Errorf("delete the S3 store: %w", err)
	}
	c.removeEmptyFolders()
	return nil
}

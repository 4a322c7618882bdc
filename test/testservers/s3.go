// SPDX-License-Identifier: Apache-2.0

package testservers

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"clusterup.dev/clusterup/internal/secret"
)

// PodsKey is the limited key pair of the server's credentials file.
type PodsKey struct {
	AccessKey string `json:"accessKey"`
	SecretKey string `json:"secretKey"`
	Prefix    string `json:"prefix"`
}

// S3Server is a running S3 server with one empty bucket.
type S3Server struct {
	Endpoint  string // "http://127.0.0.1:20123"
	Region    string
	Bucket    string
	AccessKey string
	SecretKey secret.Value
	Pods      PodsKey // can only use the folder for the snapshots of the environment "prod"
	Data      string  // the folder whose files the objects are
	Process   *Process

	program Program
}

// Restart starts the server again after it was killed: the same address,
// credentials and objects.
func (s *S3Server) Restart(t testing.TB) {
	t.Helper()
	s.Process.Kill()
	s.Process = Start(t, s.program)
}

// S3 starts clusterup's S3 server with random credentials and
// without versions.
func S3(t testing.TB) *S3Server {
	t.Helper()
	return startS3(t)
}

// VersionedS3 is S3 with a bucket whose versioning is enabled.
func VersionedS3(t testing.TB) *S3Server {
	t.Helper()
	s := startS3(t, "--versions", filepath.Join(t.TempDir(), "versions"))
	_, err := s.Client().PutBucketVersioning(t.Context(), &s3.PutBucketVersioningInput{
		Bucket:                  &s.Bucket,
		VersioningConfiguration: &types.VersioningConfiguration{Status: types.BucketVersioningStatusEnabled},
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Client returns the SDK's own client, with all rights.
func (s *S3Server) Client() *s3.Client {
	return s3.New(s3.Options{
		Region: s.Region, BaseEndpoint: &s.Endpoint, UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(s.AccessKey, s.SecretKey.RevealString(), ""),
	})
}

// Put writes an object as another program would. The key includes the environment's prefix.
func (s *S3Server) Put(t testing.TB, key, content string) {
	t.Helper()
	_, err := s.Client().PutObject(t.Context(), &s3.PutObjectInput{
		Bucket: &s.Bucket, Key: &key, Body: strings.NewReader(content), Metadata: map[string]string{"team": "other"},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Versions returns a sorted line for each version and delete marker below a prefix: "KEY VERSION ETAG" or
// "KEY VERSION deleted". In a versioned bucket, every write and every deletion changes the lines of its key.
func (s *S3Server) Versions(t testing.TB, prefix string) []string {
	t.Helper()
	var lines []string
	in := &s3.ListObjectVersionsInput{Bucket: &s.Bucket, Prefix: &prefix}
	for pages := s3.NewListObjectVersionsPaginator(s.Client(), in); pages.HasMorePages(); {
		page, err := pages.NextPage(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range page.Versions {
			lines = append(lines, *v.Key+" "+aws.ToString(v.VersionId)+" "+aws.ToString(v.ETag))
		}
		for _, m := range page.DeleteMarkers {
			lines = append(lines, *m.Key+" "+aws.ToString(m.VersionId)+" deleted")
		}
	}
	slices.Sort(lines)
	return lines
}

// Proxy returns the endpoint of a server that imitates another kind of S3 server. intercept may change a request,
// which is then signed again, or return an HTTP status to answer with; 0 forwards the request.
func (s *S3Server) Proxy(t testing.TB, intercept func(*http.Request) int) string {
	t.Helper()
	key := aws.Credentials{AccessKeyID: s.AccessKey, SecretAccessKey: s.SecretKey.RevealString()}
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(s.Endpoint, "http://")
		digest := r.In.Header.Get("X-Amz-Content-Sha256")
		if err := signer.SignHTTP(r.In.Context(), key, r.Out, digest, "s3", s.Region, time.Now()); err != nil {
			t.Error(err)
		}
	}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := intercept(r); status != 0 {
			w.WriteHeader(status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func startS3(t testing.TB, more ...string) *S3Server {
	t.Helper()
	clusterup := Clusterup(t)
	dir := t.TempDir()
	s := &S3Server{
		Region:    "us-east-1",
		Bucket:    "test",
		AccessKey: "AK" + rand.Text()[:14],
		SecretKey: secret.NewString(rand.Text()),
		Pods:      PodsKey{AccessKey: "AKPODS", SecretKey: rand.Text(), Prefix: "prod/backups/"},
		Data:      filepath.Join(dir, "data"),
	}
	b, err := json.Marshal(map[string]any{"accessKey": s.AccessKey, "secretKey": s.SecretKey.RevealString(), "limited": s.Pods})
	if err != nil {
		t.Fatal(err)
	}
	users := filepath.Join(dir, "credentials.json")
	if err := os.WriteFile(users, b, 0o600); err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", Port(t))
	s.Endpoint = "http://" + address
	s.program = Program{
		Name: "s3",
		Path: clusterup,
		Args: append([]string{
			"local", "s3", "--address", address, "--data", s.Data, "--region", s.Region,
			"--bucket", s.Bucket, "--credentials", users,
		}, more...),
		Ready: Answers(s.Endpoint + "/healthz"),
	}
	s.Process = Start(t, s.program)
	return s
}

// SPDX-License-Identifier: Apache-2.0

// Package s3server serves one S3 bucket from files on this machine, with signatures, checksums, versions and
// conditional writes. It needs a process of its own, `clusterup local s3`, because versitygw has global state and
// changes the working folder.
package s3server

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"clusterup.dev/clusterup/internal/files"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/embedgw"
	"github.com/versity/versitygw/s3response"
)

// options have absolute paths, because the working folder changes.
type options struct {
	address     string // host:port
	data        string // folder; every object is a file in it
	versions    string // folder outside data; without it, the bucket can't be versioned
	region      string // that requests must be signed for
	bucket      string // created if missing
	credentials string // file
	pidFile     string

	podsAddress string // host:port of a TLS listener for the limited user; it may not exist yet
	podsCert    string // PEM files
	podsKey     string
}

// Main serves until ctx ends.
func Main(ctx context.Context, args []string) error {
	o, err := parse(args)
	if err != nil {
		return err
	}
	users, err := readUsers(o.credentials)
	if err != nil {
		return err
	}
	os.Stdout = os.Stderr // versitygw prints to standard output
	for _, dir := range []string{o.data, o.versions} {
		if dir == "" {
			continue
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	if err := (meta.XattrMeta{}).Test(o.data); err != nil {
		return fmt.Errorf("%s: %w", o.data, err)
	}
	store, err := posix.New(o.data, metadata{}, posix.PosixOpts{
		NewDirPerm:          0o700,
		NewFilePerm:         0o600,
		VersioningDir:       o.versions,
		CopyObjectThreshold: 5 << 30, // zero refuses every copy
	})
	if err != nil {
		return fmt.Errorf("open %s: %w", o.data, err)
	}
	if err := ensureBucket(ctx, store, o.bucket, users.AccessKey); err != nil {
		return fmt.Errorf("create bucket %s: %w", o.bucket, err)
	}
	if err := applyPolicy(ctx, store, o.bucket, users.Limited); err != nil {
		return fmt.Errorf("set the policy of bucket %s: %w", o.bucket, err)
	}
	if o.pidFile != "" {
		if err := os.WriteFile(o.pidFile, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o600); err != nil {
			return err
		}
		defer func() { _ = os.Remove(o.pidFile) }()
	}
	if o.podsAddress != "" {
		stop, err := servePods(ctx, o, users.Limited)
		if err != nil {
			return fmt.Errorf("serve pods at %s: %w", o.podsAddress, err)
		}
		defer stop()
	}
	const maxRequests = 1000 // more than Terraform and clusterup send, and less than the limit of open files
	err = embedgw.RunVersityGW(ctx, durable{store}, &embedgw.Config{
		RootUserAccess:    users.AccessKey,
		RootUserSecret:    users.SecretKey,
		Region:            o.region,
		Ports:             []string{o.address},
		HealthPath:        HealthPath,
		MaxConnections:    maxRequests,
		MaxRequests:       maxRequests,
		MultipartMaxParts: 10_000,
		KeepAlive:         true,
		Quiet:             true,
		IAMService:        accounts{auth.NewIAMServiceSingle(auth.Account{Access: users.AccessKey, Secret: users.SecretKey, Role: auth.RoleAdmin}), users.Limited},
	})
	if err != nil {
		return fmt.Errorf("serve %s: %w", o.address, err)
	}
	return nil
}

func parse(args []string) (options, error) {
	o := options{region: "us-east-1"}
	f := flag.NewFlagSet("clusterup local s3", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	for name, value := range map[string]*string{
		"address": &o.address, "data": &o.data, "versions": &o.versions, "region": &o.region, "bucket": &o.bucket, "credentials": &o.credentials,
		"pid-file": &o.pidFile, "pods-address": &o.podsAddress, "pods-cert": &o.podsCert, "pods-key": &o.podsKey,
	} {
		f.StringVar(value, name, *value, "")
	}
	if err := f.Parse(args); err != nil {
		return o, err
	}
	if o.data == "" || o.credentials == "" || f.NArg() > 0 {
		return o, errors.New("--data and --credentials are needed, and no arguments")
	}
	for _, path := range []string{o.data, o.versions, o.credentials, o.pidFile, o.podsCert, o.podsKey} {
		if path != "" && !filepath.IsAbs(path) {
			return o, fmt.Errorf("%s is not an absolute path", path)
		}
	}
	return o, nil
}

type KeyPair struct {
	AccessKey string `json:"accessKey"`
	SecretKey string `json:"secretKey"`
}

// Users is the content of the credentials file: a user with all rights, and one who can only use a folder of the
// bucket.
type Users struct {
	KeyPair
	Limited *LimitedUser `json:"limited,omitempty"`
}

type LimitedUser struct {
	KeyPair
	Prefix string `json:"prefix"` // "local/backups/"
}

// readUsers refuses a file that other users can read.
func readUsers(path string) (u Users, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return u, err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return u, fmt.Errorf("credentials %s have mode %04o: others can read them, make it 0600", path, mode)
	}
	if err := files.ReadJSON(path, &u); err != nil {
		return u, err
	}
	l := u.Limited
	switch {
	case u.AccessKey == "" || u.SecretKey == "":
		err = fmt.Errorf("credentials %s lack accessKey or secretKey", path)
	case l != nil && (l.AccessKey == "" || l.SecretKey == "" || l.AccessKey == u.AccessKey):
		err = fmt.Errorf("credentials %s: the limited user lacks keys of its own", path)
	case l != nil && (len(l.Prefix) < 2 || !strings.HasSuffix(l.Prefix, "/") || strings.ContainsAny(l.Prefix, "*?$\\")):
		err = fmt.Errorf("credentials %s: the limited user's prefix %q is not a folder", path, l.Prefix)
	}
	return u, err
}

// HealthPath returns 200 without credentials.
const HealthPath = "/healthz"

// ensureBucket creates the bucket, which is a folder with its owner in an attribute. A folder without the attribute is from
// a server that was killed in between. It can't be used, and is removed first.
func ensureBucket(ctx context.Context, store *posix.Posix, name, owner string) error {
	_, err := meta.XattrMeta{}.RetrieveAttribute(nil, name, "", "acl")
	switch {
	case err == nil:
		return nil
	case errors.Is(err, meta.ErrNoSuchKey):
		if err := os.Remove(name); err != nil {
			return err
		}
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	acl, err := json.Marshal(auth.ACL{Owner: owner, Grantees: []auth.Grantee{
		{Permission: auth.PermissionFullControl, Access: owner, Type: types.TypeCanonicalUser},
	}})
	if err != nil {
		return err
	}
	return store.CreateBucket(ctx, &s3.CreateBucketInput{
		Bucket:                    &name,
		ObjectOwnership:           types.ObjectOwnershipBucketOwnerEnforced,
		CreateBucketConfiguration: &types.CreateBucketConfiguration{},
	}, acl)
}

// applyPolicy allows the limited user to list, read, write and delete keys with its prefix. The policy applies to all users
// except root, so everything else is forbidden.
func applyPolicy(ctx context.Context, store *posix.Posix, bucket string, user *LimitedUser) error {
	if user == nil {
		return store.PutBucketPolicy(ctx, bucket, nil)
	}
	type object = map[string]any
	arn := "arn:aws:s3:::" + bucket
	principal := object{"AWS": []string{user.AccessKey}}
	policy, err := json.Marshal(object{"Version": "2012-10-17", "Statement": []object{
		{
			"Effect": "Allow", "Principal": principal, "Action": []string{"s3:ListBucket"}, "Resource": []string{arn},
			"Condition": object{"StringLike": object{"s3:prefix": user.Prefix + "*"}},
		},
		{
			"Effect": "Allow", "Principal": principal, "Resource": []string{arn + "/" + user.Prefix + "*"},
			"Action": []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject"},
		},
	}})
	if err != nil {
		return err
	}
	return store.PutBucketPolicy(ctx, bucket, policy)
}

// accounts adds the limited user to versitygw's service for root. Requests can't change accounts.
type accounts struct {
	auth.IAMService
	limited *LimitedUser
}

func (a accounts) GetUserAccount(access string) (auth.Account, error) {
	if a.limited != nil && access == a.limited.AccessKey {
		return auth.Account{Access: access, Secret: a.limited.SecretKey, Role: auth.RoleUser}, nil
	}
	return a.IAMService.GetUserAccount(access)
}

// metadata hides the ETags of delete markers. versitygw refuses a create-only write if the key has any ETag, also that of a
// deleted object. Terraform could then take its lock on a versioned bucket only once.
type metadata struct{ meta.XattrMeta }

func (m metadata) RetrieveAttribute(f *os.File, bucket, object, name string) ([]byte, error) {
	isOldVersion := filepath.IsAbs(bucket) // versitygw copies all its attributes when it becomes the latest again
	if f == nil && object != "" && name == "etag" && !isOldVersion {
		if _, err := m.XattrMeta.RetrieveAttribute(nil, bucket, object, "delete-marker"); err == nil {
			return nil, meta.ErrNoSuchKey
		}
	}
	return m.XattrMeta.RetrieveAttribute(f, bucket, object, name)
}

// StoreAttribute writes a new object to the disk before it replaces the old one: versitygw links it after setting its ETag.
func (m metadata) StoreAttribute(f *os.File, bucket, object, name string, value []byte) error {
	err := m.XattrMeta.StoreAttribute(f, bucket, object, name, value)
	if err == nil && f != nil && name == "etag" {
		err = f.Sync()
	}
	return err
}

// durable confirms a PutObject when the object, its attributes and its name are on the disk.
type durable struct{ *posix.Posix }

func (d durable) PutObject(ctx context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	out, err := d.Posix.PutObject(ctx, in)
	if err != nil {
		return out, err
	}
	if err = files.Sync(filepath.Join(*in.Bucket, *in.Key)); errors.Is(err, fs.ErrNotExist) {
		err = nil // another request has deleted it
	}
	return out, err
}

// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusterup.dev/clusterup/internal/hint"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Config names a place in a bucket.
type Config struct {
	Bucket    string
	Prefix    string // every key is below it; empty is the whole bucket
	Region    string // default: what the SDK finds, else us-east-1
	Endpoint  string // of an S3-compatible server; default: AWS
	PathStyle bool   // bucket in the path, not in the host name
	Owner     string // AWS account that must have the bucket; may be empty
	AccessKey string // empty: the SDK's own chain (environment, profile, role)
	SecretKey interface{ RevealString() string }
	CAFile    string // trusted for the endpoint, instead of the system's
}

// S3 is a place in a bucket.
type S3 struct {
	client   *s3.Client
	bucket   string
	prefix   string // empty, or ending in a slash
	endpoint string // for errors
	sign     Signer // nil: objects have no signatures
	owner    *Owner // nil: owners are neither recorded nor checked
}

var _ LockStore = (*S3)(nil)

// Open connects to an existing bucket and checks that it answers.
func Open(ctx context.Context, c Config) (*S3, error) {
	prefix := strings.Trim(c.Prefix, "/")
	if prefix != "" {
		if err := checkKey(prefix); err != nil {
			return nil, fmt.Errorf("prefix of the store: %w", err)
		}
		prefix += "/"
	}
	sdk, err := c.sdk(ctx)
	if err != nil {
		return nil, hint.With(fmt.Errorf("configure the store: %w", err), "check the AWS_* variables and ~/.aws/config")
	}
	b := &S3{bucket: c.Bucket, prefix: prefix, endpoint: cmp.Or(c.Endpoint, "its endpoint")}
	b.client = s3.NewFromConfig(sdk, func(o *s3.Options) {
		o.UsePathStyle = c.PathStyle
		o.DisableLogOutputChecksumValidationSkipped = true
		o.APIOptions = append(o.APIOptions, countAttempts)
		if c.Owner != "" {
			o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue("X-Amz-Expected-Bucket-Owner", c.Owner))
		}
		if c.Endpoint != "" {
			o.BaseEndpoint = aws.String(c.Endpoint)
		}
	})
	if err := b.ping(ctx); err != nil {
		return b, fmt.Errorf("open the store %s: %w", b, err)
	}
	return b, nil
}

// ping checks that the bucket exists and accepts the credentials.
func (b *S3) ping(ctx context.Context) error {
	// Every user of the store may list keys below the prefix; HeadBucket needs more.
	_, err := b.client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{
		Bucket: &b.bucket, Prefix: &b.prefix, MaxKeys: aws.Int32(1),
	}, func(o *s3.Options) { o.RetryMaxAttempts = 2 })
	return b.explain(err)
}

// String is "s3://bucket/prefix".
func (b *S3) String() string { return "s3://" + b.bucket + "/" + strings.TrimSuffix(b.prefix, "/") }

// sdk configures the SDK. If the store has its own credentials, the AWS account of the
// user's shell doesn't matter: only AWS_CA_BUNDLE is read from the environment.
func (c Config) sdk(ctx context.Context) (aws.Config, error) {
	client := sharedClient()
	file := c.CAFile
	if file == "" && c.AccessKey != "" {
		file = os.Getenv("AWS_CA_BUNDLE")
	}
	if file != "" {
		pem, err := os.ReadFile(file)
		if err != nil {
			return aws.Config{}, fmt.Errorf("trusted certificates: %w", err)
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(pem) {
			return aws.Config{}, fmt.Errorf("trusted certificates: there is none in %s", file)
		}
		client = client.WithTransportOptions(func(t *http.Transport) {
			t.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
		})
	}
	const defaultRegion = "us-east-1"
	if c.AccessKey != "" {
		return aws.Config{
			Region:                     cmp.Or(c.Region, defaultRegion),
			Credentials:                credentials.NewStaticCredentialsProvider(c.AccessKey, c.SecretKey.RevealString(), ""),
			HTTPClient:                 client,
			Retryer:                    retryer,
			RequestChecksumCalculation: aws.RequestChecksumCalculationWhenSupported,
			ResponseChecksumValidation: aws.ResponseChecksumValidationWhenSupported,
		}, nil
	}
	options := []func(*config.LoadOptions) error{
		config.WithHTTPClient(client), // a plain http.Client would make AWS_CA_BUNDLE an error
		config.WithRetryer(retryer),
		config.WithRequestChecksumCalculation(aws.RequestChecksumCalculationWhenSupported),
		config.WithResponseChecksumValidation(aws.ResponseChecksumValidationWhenSupported),
		config.WithDefaultRegion(defaultRegion),
	}
	if c.Region != "" {
		options = append(options, config.WithRegion(c.Region))
	}
	return config.LoadDefaultConfig(ctx, options...)
}

// sharedClient keeps its connections when a store is opened again. Options return a copy.
var sharedClient = sync.OnceValue(func() *awshttp.BuildableClient {
	const connections = 64 // kept open, for many small requests in parallel
	return awshttp.NewBuildableClient().
		WithTimeout(2 * time.Minute).
		WithDialerOptions(func(d *net.Dialer) { d.Timeout = 5 * time.Second }).
		WithTransportOptions(func(t *http.Transport) {
			t.MaxIdleConns, t.MaxIdleConnsPerHost = connections, connections
			t.ResponseHeaderTimeout = 30 * time.Second // objects are small
		})
})

// retryer also retries when two conditional writes collided: the store refused neither for
// its condition. Attempts are limited for each request and not for all of them together, so
// that many requests survive a short outage.
func retryer() aws.Retryer {
	return retry.AddWithErrorCodes(retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts, o.MaxBackoff, o.RateLimiter = 6, 2*time.Second, ratelimit.None
	}), "ConditionalRequestConflict", "OperationAborted")
}

type attemptsKey struct{}

// countAttempts adds a middleware inside the SDK's retry loop. It adds to the context's *atomic.Int32 how often
// a request is sent. The SDK reports that only for requests that succeed.
func countAttempts(stack *middleware.Stack) error {
	count := middleware.FinalizeMiddlewareFunc("clusterup/attempts", func(
		ctx context.Context, in middleware.FinalizeInput, next middleware.FinalizeHandler,
	) (middleware.FinalizeOutput, middleware.Metadata, error) {
		if n, ok := ctx.Value(attemptsKey{}).(*atomic.Int32); ok {
			n.Add(1)
		}
		return next.HandleFinalize(ctx, in)
	})
	return stack.Finalize.Insert(count, "Retry", middleware.After)
}

// plain is an SDK error as one clause. errors.As still finds the original.
type plain struct {
	text string
	err  error
}

func (p *plain) Error() string { return p.text }
func (p *plain) Unwrap() error { return p.err }

func status(err error) int {
	var r *awshttp.ResponseError
	if errors.As(err, &r) {
		return r.HTTPStatusCode()
	}
	return 0
}

func isNotImplemented(err error) bool {
	var api smithy.APIError
	return status(err) == http.StatusNotImplemented || errors.As(err, &api) && api.ErrorCode() == "NotImplemented"
}

// explain returns an SDK error as one clause, with a hint if the reader can fix it.
func (b *S3) explain(err error) error {
	if err == nil {
		return nil
	}
	var api smithy.APIError
	var unknownCA x509.UnknownAuthorityError
	var unresolved *net.DNSError
	switch {
	case errors.Is(err, context.Canceled):
		return &plain{"canceled", err}
	case errors.As(err, &api):
		return answered(api, status(err), err)
	case errors.Is(err, syscall.ECONNREFUSED):
		return hint.With(&plain{b.endpoint + " refuses connections", err},
			"start the S3 server, or correct spec.store.endpoint")
	case errors.As(err, &unresolved):
		return hint.With(&plain{fmt.Sprintf("no address for %s", unresolved.Name), err},
			"correct spec.store.endpoint, or set pathStyle: true for a store without host names for buckets")
	case errors.As(err, &unknownCA):
		return hint.With(&plain{b.endpoint + " has a certificate of an unknown authority", err},
			"name the CA's file in AWS_CA_BUNDLE")
	case strings.Contains(err.Error(), "get identity:"):
		return hint.With(&plain{"there are no AWS credentials", err},
			"set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	return err
}

// answered explains an error response of the store.
func answered(api smithy.APIError, status int, err error) error {
	said := api.ErrorCode()
	if m := api.ErrorMessage(); m != "" {
		said += ": " + strings.TrimSuffix(m, ".")
	}
	p := &plain{said, err}
	switch api.ErrorCode() {
	case "NoSuchKey", "NotFound":
		return fmt.Errorf("%w (%w)", ErrNotFound, p)
	case "NoSuchBucket":
		return hint.With(&plain{"there is no such bucket", errors.Join(ErrNoBucket, err)}, "create the bucket, or correct spec.store.bucket")
	case "InvalidAccessKeyId", "XAdminUserNotFound", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken":
		return hint.With(&plain{"the store does not accept the credentials (" + api.ErrorCode() + ")", err},
			"check AWS_PROFILE, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	case "AccessDenied", "Forbidden":
		return hint.With(&plain{"the credentials do not allow it (" + api.ErrorCode() + ")", err},
			"they need to list, read, write and delete below the prefix")
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "MovedPermanently", "IllegalLocationConstraintException":
		return hint.With(p, "the bucket is in another region: correct spec.store.region")
	case "RequestTimeTooSkewed":
		return hint.With(p, "the clock of this machine is wrong")
	}
	if status == http.StatusNotFound {
		return fmt.Errorf("%w (%w)", ErrNotFound, p)
	}
	return p
}

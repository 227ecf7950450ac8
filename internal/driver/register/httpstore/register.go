// Package httpstore keeps a tie-breaker's record on an S3 server or a witness server. Both answer
// GET with an ETag, and make PUT conditional with If-Match and If-None-Match.
package httpstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"linuxha/internal/driver/register"
)

// maxBody limits what is read of a response.
const maxBody = 16 << 10

// Register is a client of one server. It keeps no connection, and is safe for concurrent use.
type Register struct {
	base      string // URL without a final slash
	timeout   time.Duration
	transport *http.Transport
	protocol  protocol
	identity  string
}

var (
	_ register.Register  = (*Register)(nil)
	_ register.Redundant = (*Register)(nil)
)

// protocol is what differs between the two kinds of server.
type protocol interface {
	authorize(r *http.Request, body []byte)
	// failure explains a response that is not a success: errMissing, register.ErrConflict or another error.
	failure(r *response) error
}

var errMissing = errors.New("there is no such record")

type response struct {
	status int
	etag   string
	body   []byte
}

func newRegister(base string, timeout time.Duration, config *tls.Config, p protocol) *Register {
	// Each request has its own HTTP/1 connection: an idle one could turn out to be dead just when
	// a failover needs it, and net/http never resends on a new one. A bare Transport follows no
	// redirect and uses no proxy.
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxBody}
	// Without these timeouts, the Transport would go on connecting after the request has ended.
	transport.TLSHandshakeTimeout = timeout
	transport.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		host, port, _ := net.SplitHostPort(address) // the Transport has joined them
		return serverNamed(host).dial(ctx, port, timeout)
	}
	return &Register{base: strings.TrimSuffix(base, "/"), timeout: timeout, transport: transport, protocol: p}
}

// Read returns the ETag as the version.
func (r *Register) Read(ctx context.Context, name string) ([]byte, string, error) {
	got, err := r.call(ctx, http.MethodGet, name, http.Header{}, nil)
	switch {
	case errors.Is(err, errMissing):
		return nil, "", nil
	case err != nil:
		return nil, "", err
	case got.etag == "":
		return nil, "", errors.New("the server sends no ETag, so it cannot be a tie-breaker")
	case len(got.body) > maxBody:
		return nil, "", fmt.Errorf("the object %s is too large to be a record; delete it", name)
	}
	return got.body, got.etag, nil
}

// Swap sends one conditional PUT.
func (r *Register) Swap(ctx context.Context, name, version string, data []byte) error {
	condition := http.Header{"If-None-Match": {"*"}}
	if version != "" {
		condition = http.Header{"If-Match": {version}}
	}
	_, err := r.call(ctx, http.MethodPut, name, condition, data)
	if errors.Is(err, errMissing) {
		return register.ErrConflict
	}
	return err
}

// Identity is the hash of a witness token: each token has its own records.
func (r *Register) Identity() string { return r.identity }

// Degraded reports a name that no longer resolves: its addresses last only as long as the daemon.
func (r *Register) Degraded() string {
	base, err := url.Parse(r.base)
	if err != nil {
		return "" // every request reports that
	}
	if known, err := serverNamed(base.Hostname()).last(); known == nil || err == nil {
		return ""
	}
	return fmt.Sprintf("the name %s does not resolve, so its last addresses are used until the daemon restarts", base.Hostname())
}

// Close has nothing to release.
func (r *Register) Close() error { return nil }

func (r *Register) call(ctx context.Context, method, name string, header http.Header, body []byte) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, r.base+"/"+name, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = header
	r.protocol.authorize(request, body)
	if method == http.MethodGet {
		// A stale read cannot win a swap, but it would prevent a failover. The header is not
		// signed, because a proxy may change it.
		request.Header.Set("Cache-Control", "no-cache")
	}
	raw, err := r.transport.RoundTrip(request)
	if err != nil {
		host := request.URL.Hostname()
		if known, _ := serverNamed(host).last(); known == nil && net.ParseIP(host) == nil {
			return nil, fmt.Errorf("cannot resolve the name %s", host)
		}
		return nil, r.unreachable(cmp.Or(ctx.Err(), err))
	}
	defer raw.Body.Close()
	// Some releases of Ceph reject a quoted ETag in If-Match; other servers accept both forms.
	got := &response{status: raw.StatusCode, etag: strings.Trim(raw.Header.Get("ETag"), `"`)}
	if got.body, err = io.ReadAll(io.LimitReader(raw.Body, maxBody+1)); err != nil {
		return nil, r.unreachable(cmp.Or(ctx.Err(), err))
	}
	switch {
	case got.status == http.StatusOK, got.status == http.StatusNoContent && method == http.MethodDelete:
		return got, nil
	case got.status == http.StatusPreconditionFailed:
		return nil, register.ErrConflict
	}
	return nil, r.protocol.failure(got)
}

// unreachable leaves out the local port, so that the same fault always has the same text.
func (r *Register) unreachable(err error) error {
	if slow, ok := errors.AsType[net.Error](err); ok && slow.Timeout() {
		return fmt.Errorf("no response within %v", r.timeout)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Addr != nil {
		return fmt.Errorf("%v: %w", op.Addr, op.Err)
	}
	if errors.Is(err, io.EOF) {
		return errors.New("the server closed the connection without a response")
	}
	return err
}

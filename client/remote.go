package client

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
	"sync/atomic"
	"time"
)

// Remote says how to reach a cluster over the network.
type Remote struct {
	Nodes       []string // addresses or names, with a port unless it is 694; the first that answers is used
	Authority   string   // file with the certificate that vouches for the nodes; "": those of the system
	Token       string
	Certificate string // file, instead of a token
	Key         string // file, unless the key is in that of the certificate
	// Dial, if set, takes the place of this machine's own network.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Transport, if set, carries the requests instead; only Token is then used.
	Transport http.RoundTripper
}

// connectTime is how long one node gets to accept a connection before the next is tried.
const connectTime = 3 * time.Second

// NewRemoteClient returns a client that talks TLS to one of a cluster's nodes.
func NewRemoteClient(r Remote) *Client {
	c := &Client{base: "https://ha", token: r.Token}
	if c.http.Transport = r.Transport; r.Transport != nil {
		return c
	}
	var last atomic.Int64
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return r.dial(ctx, &last) }
	c.http.Transport = &http.Transport{DialTLSContext: dial, DisableKeepAlives: true}
	return c
}

// WithPort returns a node's address or name as HOST:PORT.
func WithPort(node string) string {
	node = strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(node), "https://"), "/")
	if _, _, err := net.SplitHostPort(node); err != nil {
		return net.JoinHostPort(strings.Trim(node, "[]"), "694")
	}
	return node
}

// Connect makes a TLS connection to the first node that answers, and offers it the protocols.
func (r Remote) Connect(ctx context.Context, protocols ...string) (net.Conn, error) {
	return r.dial(ctx, new(atomic.Int64), protocols...)
}

// dial begins with the node that answered last, so that a dead one delays only one request.
func (r Remote) dial(ctx context.Context, last *atomic.Int64, protocols ...string) (net.Conn, error) {
	config, err := r.config()
	if err != nil {
		return nil, err
	}
	config.NextProtos = protocols
	var errs []error
	first := int(last.Load())
	for tried := range r.Nodes {
		i := (first + tried) % len(r.Nodes)
		node := WithPort(r.Nodes[i])
		conn, err := r.handshake(ctx, node, config.Clone())
		if err == nil {
			last.Store(int64(i))
			return conn, nil
		}
		if _, is := errors.AsType[x509.UnknownAuthorityError](err); is {
			err = errors.New("its certificate is from an unknown CA: set HA_AUTHORITY to a fresh copy of a node's /etc/ha/authority.crt")
		}
		errs = append(errs, fmt.Errorf("%s: %w", node, err))
	}
	return nil, fmt.Errorf("no node is reachable: %w", errors.Join(errs...))
}

func (r Remote) handshake(ctx context.Context, address string, config *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	if r.Dial == nil {
		// Who follows a host that has lost its power notices that by probes only.
		probes := net.KeepAliveConfig{Enable: true, Idle: connectTime, Interval: time.Second, Count: 3}
		return (&tls.Dialer{Config: config, NetDialer: &net.Dialer{KeepAliveConfig: probes}}).DialContext(ctx, "tcp", address)
	}
	raw, err := r.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	config.ServerName, _, _ = net.SplitHostPort(address)
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}
	return conn, nil
}

func (r Remote) config() (*tls.Config, error) {
	config := &tls.Config{}
	if r.Authority != "" {
		text, err := os.ReadFile(r.Authority)
		if err != nil {
			return nil, fmt.Errorf("read the cluster's CA: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s contains no certificate: copy a node's /etc/ha/authority.crt", r.Authority)
		}
	}
	if r.Certificate != "" {
		pair, err := tls.LoadX509KeyPair(r.Certificate, cmp.Or(r.Key, r.Certificate))
		if err != nil {
			return nil, fmt.Errorf("read your certificate %s and its key: %w", r.Certificate, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

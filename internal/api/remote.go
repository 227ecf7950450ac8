package api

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
	"time"
)

// Remote says how to reach a cluster over the network.
type Remote struct {
	Nodes       []string // addresses or names, with a port unless it is 694; the first that answers is used
	Authority   string   // file with the certificate that vouches for the nodes; "": those of the system
	Token       string
	Certificate string // file, instead of a token
	Key         string // file, unless the key is in that of the certificate
}

// connectTime is how long one node gets to accept a connection before the next is tried.
const connectTime = 3 * time.Second

// NewRemoteClient returns a client that talks TLS to one of a cluster's nodes.
func NewRemoteClient(r Remote) *Client {
	c := &Client{base: "https://ha", token: r.Token}
	c.http.Transport = &http.Transport{DialTLSContext: r.dial, DisableKeepAlives: true}
	return c
}

func (r Remote) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	config, err := r.config()
	if err != nil {
		return nil, err
	}
	// Who follows a host that has lost its power notices that by probes only.
	probes := net.KeepAliveConfig{Enable: true, Idle: connectTime, Interval: time.Second, Count: 3}
	dialer := tls.Dialer{Config: config, NetDialer: &net.Dialer{Timeout: connectTime, KeepAliveConfig: probes}}
	var errs []error
	for _, node := range r.Nodes {
		node = strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(node), "https://"), "/")
		if _, _, err := net.SplitHostPort(node); err != nil {
			node = net.JoinHostPort(strings.Trim(node, "[]"), "694")
		}
		conn, err := dialer.DialContext(ctx, "tcp", node)
		if err == nil {
			return conn, nil
		}
		if _, is := errors.AsType[x509.UnknownAuthorityError](err); is {
			err = errors.New("its certificate is of an unknown authority: set HA_AUTHORITY to a fresh copy of a node's /etc/ha/authority.crt")
		}
		errs = append(errs, fmt.Errorf("%s: %w", node, err))
	}
	return nil, fmt.Errorf("no node is reached: %w", errors.Join(errs...))
}

func (r Remote) config() (*tls.Config, error) {
	config := &tls.Config{}
	if r.Authority != "" {
		text, err := os.ReadFile(r.Authority)
		if err != nil {
			return nil, fmt.Errorf("read the cluster's authority: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s holds no certificate: copy a node's /etc/ha/authority.crt", r.Authority)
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

package daemon

import (
	"crypto/tls"
	"log/slog"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/view/health"
)

// Authority is the file with the CA certificates by which clients of the API recognise the nodes. Everybody may read it.
func (r Root) Authority() string { return r.path("etc/ha", authorityCertificate) }

// publishAuthority writes that file. The cluster works without it.
func (d *Daemon) publishAuthority() {
	if err := atomicfile.Write(d.root.Authority(), d.credentials.shared.Load().Bundle(), 0o644); err != nil {
		d.log.Warn("cannot write the CA certificate for API clients", "error", err)
	}
}

// https holds the certificates that the API shows.
type https struct {
	d *Daemon

	mu       sync.Mutex
	issuedBy *keys.Set
	issued   *tls.Certificate
	issuedAt time.Time // by the wall clock, which is the one that clients go by
}

const (
	reissuePause = 14 * 24 * time.Hour
	rereadPause  = 5 * time.Second
)

// config says how TLS is spoken with a client of the API.
func (h *https) config(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	certificate, err := h.certificate(hello)
	if err != nil {
		return nil, err
	}
	// The probes of some load balancers know nothing newer than TLS 1.2.
	config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1", "http/1.0"}, Certificates: []tls.Certificate{*certificate}, SessionTicketsDisabled: true}
	// A browser may put the request for a certificate before its user, so it is made only if one could count.
	// That is not known before the state is loaded.
	state, _ := h.d.State()
	if state.Lineage.ID == "" || slices.ContainsFunc(state.Access.Rights, func(r cluster.Right) bool { return r.Kind == cluster.CertificateRight }) {
		config.ClientAuth = tls.RequestClientCert
	}
	return config, nil
}

// certificate is the administrator's own for who asks for one of its names, else one of the
// cluster's authority.
func (h *https) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if own, _ := h.d.ownCertificate.load(h.d.root, h.d.log); own != nil && own.Leaf.VerifyHostname(hello.ServerName) == nil {
		return own, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	set, now := h.d.credentials.shared.Load(), time.Now().Round(0)
	if h.issuedBy != set || now.Sub(h.issuedAt).Abs() > reissuePause {
		authority, err := set.ServerAuthority()
		if err != nil {
			return nil, err
		}
		names := []string{h.d.settings.Node}
		if host := DefaultNode(); host != names[0] && keys.CheckName(host) == nil {
			names = append(names, host)
		}
		issued, err := authority.IssueServer(names, addressesOf(h.d.local), now)
		if err != nil {
			return nil, err
		}
		h.issuedBy, h.issued, h.issuedAt = set, issued, now
	}
	return h.issued, nil
}

// ownCertificate is the administrator's own certificate for the API, if there is one.
type ownCertificate struct {
	mu      sync.Mutex
	pair    *tls.Certificate
	readAt  time.Time
	failure string
}

func (r Root) apiCertificate() string { return r.path("etc/ha/api.crt") }

// load notices a renewed certificate. While its two files do not fit, the former one stays.
func (c *ownCertificate) load(root Root, log *slog.Logger) (pair *tls.Certificate, failure string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.readAt) < rereadPause {
		return c.pair, c.failure
	}
	c.readAt = time.Now()
	switch pair, err := tls.LoadX509KeyPair(root.apiCertificate(), root.path("etc/ha/api.key")); {
	case err == nil:
		c.pair, c.failure = &pair, ""
	case !exists(root.apiCertificate()):
		c.pair, c.failure = nil, ""
	case err.Error() != c.failure:
		c.failure = err.Error()
		log.Error("the API's own certificate cannot be used", "file", root.apiCertificate(), "error", err)
	}
	return c.pair, c.failure
}

func (c *ownCertificate) describe(root Root, log *slog.Logger) health.Certificate {
	pair, failure := c.load(root, log)
	out := health.Certificate{File: root.apiCertificate(), Error: failure}
	if pair != nil {
		out.NotBefore, out.NotAfter = pair.Leaf.NotBefore, pair.Leaf.NotAfter
	}
	return out
}

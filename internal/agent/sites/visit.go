package sites

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

const (
	requestTime   = 5 * time.Second
	mostRedirects = 4
	phpTag        = "<?php"
)

// target is a site to visit.
type target struct {
	at      netip.AddrPort
	name    string
	path    string   // "": the front page, or where that redirects to
	schemes []string // to try in turn
	nodes   []string // see publicName
	skip    bool

	mismatch string // see client.Site

	forwards, statistics bool // see VirtualHost
}

// visit returns what the site answers, with an HTTP check or else a TCP check.
func (t target) visit(ctx context.Context) client.Site {
	site := client.Site{Port: t.at.Port(), Name: t.name, Path: t.path, Mismatch: t.mismatch, Forwards: t.forwards}
	if t.skip {
		return site
	}
	for _, scheme := range t.schemes {
		c := cluster.Check{HTTP: t.url(scheme, cmp.Or(t.path, "/")), Host: t.name}
		response, err := t.frontPage(ctx, scheme, &c)
		if err != nil {
			site.Problem = cmp.Or(site.Problem, err.Error())
			continue
		}
		if response.TLS == nil && response.StatusCode == http.StatusBadRequest && site.Problem != "" {
			break // a TLS port that has refused the handshake complains of its absence
		}
		if t.statistics && t.path == "" && response.StatusCode == http.StatusServiceUnavailable {
			break // it has no front page
		}
		site.Check, site.Status, site.Took, site.Problem = &c, response.StatusCode, response.took, ""
		site.URL = settings.Origin(c) + response.Request.URL.EscapedPath()
		if response.isSource {
			site.Mismatch = cmp.Or(site.Mismatch, "it returns PHP source code")
		}
		if response.TLS != nil {
			site.Expires = response.TLS.PeerCertificates[0].NotAfter
			c.Verify, site.Problem = strictest(response.TLS.PeerCertificates, cmp.Or(c.Host, t.at.Addr().String()))
		}
		return site
	}
	c := cluster.Check{TCP: strings.TrimPrefix(t.at.String(), "127.0.0.1:")}
	if check.Try(ctx, c) == "" && ctx.Err() == nil {
		site.Check = &c
		if t.path != "" {
			t.assumePage(&site)
		}
	}
	return site
}

// assumePage gives a named page that does not answer yet the check that would request it. The issuer
// and names of its certificate are unknown.
func (t target) assumePage(site *client.Site) {
	c := cluster.Check{HTTP: t.url(t.schemes[0], t.path), Host: t.name}
	if c.UsesTLS() {
		c.Verify = settings.VerifyDates
	}
	u, _ := c.URL() // the question's URL was valid
	site.Check, site.URL = &c, settings.Origin(c)+u.EscapedPath()
}

// url returns the shortest form of a check's URL.
func (t target) url(scheme, path string) string {
	origin := scheme + "://" + strings.TrimSuffix(t.at.String(), map[string]string{"http": ":80", "https": ":443"}[scheme])
	if origin == "http://127.0.0.1" {
		return path
	}
	return origin + path
}

// frontPage changes c to what a browser would end up requesting from this site: with the name in
// its certificate, and after its redirects to itself.
func (t target) frontPage(ctx context.Context, scheme string, c *cluster.Check) (answer, error) {
	response, err := request(ctx, *c)
	if err != nil {
		return response, err
	}
	try := func(next cluster.Check) bool {
		r, err := request(ctx, next)
		if err != nil || r.StatusCode/100 == 4 && r.StatusCode != response.StatusCode {
			return false
		}
		response, *c = r, next
		return true
	}
	if response.TLS != nil && c.Host == "" {
		leaf := response.TLS.PeerCertificates[0]
		if name := publicName(slices.Concat(leaf.DNSNames, []string{leaf.Subject.CommonName}), t.nodes); name != "" {
			try(cluster.Check{HTTP: c.HTTP, Host: name})
		}
	}
	for i := 0; i < mostRedirects && t.path == "" && response.StatusCode/100 == 3; i++ {
		from, err := url.Parse(settings.Origin(*c) + response.Request.URL.EscapedPath())
		if err != nil {
			break
		}
		to, err := from.Parse(response.Header.Get("Location"))
		// A parameter may belong to a session, which would expire.
		if err != nil || to.Scheme != scheme || to.Hostname() != from.Hostname() || to.Port() != "" && to.Port() != from.Port() ||
			strings.Contains(to.Path, ";") || !try(cluster.Check{HTTP: t.url(scheme, cmp.Or(to.EscapedPath(), "/")), Host: c.Host}) {
			break
		}
	}
	return response, nil
}

// answer is a response, with the beginning of its body.
type answer struct {
	*http.Response
	took     time.Duration
	body     []byte
	isSource bool // the server has lost its handler for PHP, and sends the script
}

func request(ctx context.Context, c cluster.Check) (answer, error) {
	return requestBytes(ctx, c, int64(len(phpTag)))
}

// requestBytes reads at most so much of the body.
func requestBytes(ctx context.Context, c cluster.Check, most int64) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	began := time.Now()
	c.Verify = settings.VerifyNone
	response, err := check.Request(ctx, c)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()
	took := time.Since(began)
	body, _ := io.ReadAll(io.LimitReader(response.Body, most)) // a broken body is the check's concern
	return answer{response, took, body, bytes.HasPrefix(body, []byte(phpTag))}, nil
}

// strictest returns the highest level of Check.Verify that a chain passes, and why it fails the next.
func strictest(chain []*x509.Certificate, name string) (level, problem string) {
	for _, level := range []string{settings.VerifyFull, settings.VerifyName, settings.VerifyDates} {
		err := check.VerifyCertificate(chain, name, level, nil)
		if err == nil {
			return level, problem
		}
		problem = strings.TrimPrefix(err.Error(), "x509: ")
	}
	return settings.VerifyNone, problem
}

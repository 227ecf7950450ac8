package check

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// tlsConfig verifies as much of the certificate of the server called name as the check asks for.
func tlsConfig(c cluster.Check, name string) (config *tls.Config, err error) {
	var roots *x509.CertPool
	if c.CA != "" {
		if roots, err = readCA(c.CA); err != nil {
			return nil, err
		}
	}
	verify := func(s tls.ConnectionState) error {
		if err := VerifyCertificate(s.PeerCertificates, name, cmp.Or(c.Verify, settings.VerifyFull), roots); err != nil {
			return &tls.CertificateVerificationError{Err: err}
		}
		return nil
	}
	return &tls.Config{ServerName: name, InsecureSkipVerify: true, VerifyConnection: verify}, nil
}

// VerifyCertificate tests a server's chain at a level of Check.Verify. Without roots it uses the
// system's. No level compares keys, so a renewal passes.
func VerifyCertificate(chain []*x509.Certificate, name, level string, roots *x509.CertPool) error {
	leaf, now := chain[0], time.Now()
	switch {
	case level == settings.VerifyNone:
		return nil
	case now.After(leaf.NotAfter):
		return fmt.Errorf("the certificate expired on %s UTC", leaf.NotAfter.UTC().Format(time.DateTime))
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("the certificate is not valid before %s UTC", leaf.NotBefore.UTC().Format(time.DateTime))
	case level == settings.VerifyDates:
		return nil
	case level == settings.VerifyName:
		if len(leaf.DNSNames) == 0 && leaf.Subject.CommonName == name {
			return nil // curl and OpenSSL still accept this, and many self-signed certificates have no more
		}
		return leaf.VerifyHostname(name)
	}
	if roots == nil {
		roots = system.roots()
	}
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	_, err := leaf.Verify(x509.VerifyOptions{DNSName: name, Roots: roots, Intermediates: intermediates})
	return err
}

// trustStore also knows the CAs that were installed after the daemon's start. Go reads them only once.
type trustStore struct {
	bundles []string // the first one that exists counts

	mu       sync.Mutex
	modified time.Time
	pool     *x509.CertPool
}

var system = trustStore{bundles: []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}}

// roots returns nil, which stands for Go's own pool, if it can read no bundle.
func (t *trustStore) roots() *x509.CertPool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, file := range t.bundles {
		info, err := os.Stat(file)
		if err != nil {
			continue
		}
		if !info.ModTime().Equal(t.modified) {
			text, _ := os.ReadFile(file)
			if pool, err := x509.SystemCertPool(); err == nil && pool.AppendCertsFromPEM(text) {
				t.pool, t.modified = pool, info.ModTime()
			}
		}
		break
	}
	return t.pool
}

func readCA(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no PEM certificate", file)
	}
	return pool, nil
}

package certs

import (
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"linuxha/internal/cluster/replication"
)

// hostName excludes what libpq would take for a list of hosts or for a socket.
var hostName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w*][\w*.-]*$`) })

// TrustOf returns how libpq can verify a server that presents a chain. libpq cannot pin a certificate
// that a CA has issued, so it needs the root CA, from the chain or from roots, and a name.
func TrustOf(chain []*x509.Certificate, roots *x509.CertPool) (replication.Trust, error) {
	roots = roots.Clone()
	for _, c := range chain {
		if selfSigned(c) {
			roots.AddCert(c)
		}
	}
	paths, err := pathsTo(roots, chain)
	if err != nil {
		return replication.Trust{}, err
	}
	if selfSigned(chain[0]) {
		return replication.Trust{Root: chain[0].Raw}, nil
	}
	names := hostNames(chain[0])
	if len(names) == 0 {
		return replication.Trust{}, errors.New("it has no host name")
	}
	for _, path := range paths {
		// A host's store may trust an intermediate CA, but libpq follows a chain to its end.
		if root := path[len(path)-1]; selfSigned(root) {
			return replication.Trust{Root: root.Raw, Name: names[0]}, nil
		}
	}
	return replication.Trust{}, errors.New("its root CA is unknown")
}

// Verify checks a server's chain like libpq's sslmode verify-full, which also accepts a common name.
func Verify(chain []*x509.Certificate, roots *x509.CertPool, name string) error {
	if _, err := pathsTo(roots, chain); err != nil {
		return err
	}
	if !slices.Contains(hostNames(chain[0]), name) {
		return fmt.Errorf("the server's certificate is not for %s", name)
	}
	return nil
}

func pathsTo(roots *x509.CertPool, chain []*x509.Certificate) ([][]*x509.Certificate, error) {
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	return chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
}

// hostNames leaves out addresses, which libpq compares only since version 15.
func hostNames(c *x509.Certificate) []string {
	names := slices.Clone(c.DNSNames)
	if len(names) == 0 {
		names = []string{c.Subject.CommonName}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !hostName().MatchString(name) })
}

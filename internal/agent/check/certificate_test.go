package check

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestLevelsOfVerify(t *testing.T) {
	issue := func(name string, days int) *x509.Certificate {
		public, private, _ := ed25519.GenerateKey(nil)
		end := time.Now().AddDate(0, 0, days)
		c := &x509.Certificate{DNSNames: []string{name}, NotBefore: end.AddDate(0, 0, -90), NotAfter: end}
		der, err := x509.CreateCertificate(rand.Reader, c, c, public, private)
		must(t, err)
		c, err = x509.ParseCertificate(der)
		must(t, err)
		return c
	}
	bundle, trusted := filepath.Join(t.TempDir(), "ca.pem"), issue("a.test", 1)
	store := trustStore{bundles: []string{bundle}}
	for i, c := range []*x509.Certificate{issue("old.test", 1), trusted} { // the second is installed after the first use
		must(t, os.WriteFile(bundle, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}), 0o600), os.Chtimes(bundle, time.Time{}, time.Unix(int64(i), 0)))
		store.roots()
	}
	for c, passes := range map[*x509.Certificate]int{trusted: 4, issue("a.test", 1): 3, issue("b.test", 1): 2, issue("a.test", -1): 1, issue("a.test", 91): 1} {
		for i, level := range []string{"none", "dates", "name", "full"} {
			if err := VerifyCertificate([]*x509.Certificate{c}, "a.test", level, store.roots()); (err == nil) != (i < passes) {
				t.Errorf("%v until %v, at the level %s: %v", c.DNSNames, c.NotAfter, level, err)
			}
		}
	}
}

package faults_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"
)

// certificates returns PEM files by name: a CA, the site's key, and good and bad chains for it.
func certificates(t *testing.T) map[string]string {
	const year = 365 * 24 * time.Hour
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	keys := map[string]*ecdsa.PrivateKey{}
	for _, subject := range []string{"root", "intermediate", "site"} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		must(t, err)
		keys[subject] = key
	}
	issue := func(subject, issuer string, left time.Duration, names ...string) string {
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
			Subject: pkix.Name{CommonName: subject}, DNSNames: names,
			NotBefore: time.Now().Add(-year), NotAfter: time.Now().Add(left),
			BasicConstraintsValid: true, IsCA: len(names) == 0,
		}, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, keys[subject].Public(), keys[issuer])
		must(t, err)
		return encode("CERTIFICATE", der)
	}
	key, err := x509.MarshalPKCS8PrivateKey(keys["site"])
	must(t, err)
	intermediate, leaf := issue("intermediate", "root", year), issue("site", "intermediate", year, appHost, filesHost, shopHost, loginHost, mutualHost)
	return map[string]string{
		"ca.pem":         issue("root", "root", year),
		"key.pem":        encode("PRIVATE KEY", key),
		"good.pem":       leaf + intermediate,
		"leaf.pem":       leaf,
		"expired.pem":    issue("site", "intermediate", -time.Hour, appHost, filesHost, shopHost) + intermediate,
		"other-name.pem": issue("site", "intermediate", year, "staging.example.test") + intermediate,
	}
}

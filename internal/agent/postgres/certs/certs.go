// Package certs issues the certificates of a database's servers and of the clients that replicate
// or administer it. Every node derives the same certificate authority (CA) from a shared secret, so
// nothing needs to be distributed, and no certificate is valid for anything but that database.
package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"time"
)

// Certificates are valid whatever a host's clock shows. They end with the rotation of the secret.
var notBefore, notAfter = time.Unix(0, 0), time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// Authority signs with the CA of the first secret, and trusts the CAs of all.
type Authority struct {
	// Roots has the trusted CAs in PEM format.
	Roots []byte

	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// Derive returns the authority of the secrets.
func Derive(secrets [][32]byte) (*Authority, error) {
	if len(secrets) == 0 {
		return nil, errors.New("this node has no cluster key")
	}
	a := &Authority{}
	for _, secret := range secrets {
		// Ed25519 would be simpler, but SCRAM's channel binding needs a signature with a digest.
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:])
		for err != nil { // one value in four billion is too large
			secret = sha256.Sum256(secret[:])
			key, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), secret[:])
		}
		public, err := key.PublicKey.Bytes()
		if err != nil {
			return nil, err
		}
		root := template(fmt.Sprintf("ha database CA %.8x", sha256.Sum256(public)))
		root.IsCA, root.MaxPathLenZero, root.KeyUsage = true, true, x509.KeyUsageCertSign
		der, err := x509.CreateCertificate(rand.Reader, root, root, key.Public(), key)
		if err != nil {
			return nil, err
		}
		a.Roots = append(a.Roots, encode("CERTIFICATE", der)...)
		if a.key == nil {
			if a.certificate, err = x509.ParseCertificate(der); err != nil {
				return nil, err
			}
			a.key = key
		}
	}
	return a, nil
}

// Server returns a new certificate for a node's server, followed by its key, in PEM format.
func (a *Authority) Server(node string, addresses []netip.Addr) ([]byte, error) {
	c := template(node)
	c.ExtKeyUsage, c.DNSNames = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, []string{node}
	for _, address := range addresses {
		c.IPAddresses = append(c.IPAddresses, address.AsSlice())
	}
	return a.issue(c)
}

// Client returns a new certificate for a database role, followed by its key, in PEM format.
func (a *Authority) Client(role string) ([]byte, error) {
	c := template(role)
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	return a.issue(c)
}

func (a *Authority) issue(c *x509.Certificate) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.CreateCertificate(rand.Reader, c, a.certificate, key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append(encode("CERTIFICATE", certificate), encode("PRIVATE KEY", private)...), err
}

func template(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: notBefore, NotAfter: notAfter,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
	}
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

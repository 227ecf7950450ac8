package keys

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Set is the secrets that all members share. A rotation takes three steps: WithFresh,
// UsingNewest, OnlyUsed. Nodes that are one step apart understand each other.
type Set struct {
	Serial      uint64         `json:"serial"` // grows with each step; 0: as the node has joined
	Ring        *Ring          `json:"ring"`
	Authorities []AuthorityPEM `json:"authorities"` // all are believed, the first signs
	Holders     []string       `json:"holders"`     // Hash of each member's key when the step was taken
	// Previous signs the API's certificates after a rotation, until clients have been given the
	// new authority. Members never trust it. Cross-signing is not possible: authorities have
	// a path length of zero.
	Previous *AuthorityPEM `json:"previous,omitempty"`
}

// AuthorityPEM is the stored form of an Authority.
type AuthorityPEM struct {
	Certificate []byte `json:"certificate"`
	Key         []byte `json:"key"`
}

// maxKeys bounds what rotations that were never finished leave behind.
const maxKeys = 200

// WithFresh returns s with a new cluster key and a new authority, accepted and not yet used.
func (s Set) WithFresh() (Set, error) {
	if len(s.Ring.Keys) >= maxKeys {
		return s, fmt.Errorf("%d rotations were begun and none was finished", maxKeys)
	}
	old, err := ReadCertificate(s.Authorities[0].Certificate)
	if err != nil {
		return s, err
	}
	authority, err := NewAuthority(strings.TrimPrefix(old.Subject.CommonName, authorityPrefix))
	if err != nil {
		return s, err
	}
	var stored AuthorityPEM
	stored.Certificate, stored.Key, err = authority.PEM()
	key := Key{ID: s.Ring.Keys[len(s.Ring.Keys)-1].ID + 1}
	rand.Read(key.Secret[:]) // never fails
	s.Ring = &Ring{Active: s.Ring.Active, Keys: append(slices.Clone(s.Ring.Keys), key)}
	s.Authorities = append(slices.Clone(s.Authorities), stored)
	s.Previous = s.serverPEM()
	return s, err
}

// UsingNewest returns s with what WithFresh has added in use.
func (s Set) UsingNewest() Set {
	last := len(s.Authorities) - 1
	s.Authorities = slices.Concat(s.Authorities[last:], s.Authorities[:last])
	s.Ring = &Ring{Active: s.Ring.Keys[len(s.Ring.Keys)-1].ID, Keys: s.Ring.Keys}
	return s
}

// OnlyUsed returns s without the keys that are merely accepted.
func (s Set) OnlyUsed() Set {
	key, _ := s.Ring.Find(s.Ring.Active)
	s.Authorities, s.Ring = s.Authorities[:1], &Ring{Active: key.ID, Keys: []Key{key}}
	return s
}

// WithoutPrevious returns s with the API's certificates signed by the authority in use.
func (s Set) WithoutPrevious() Set {
	s.Previous = nil
	return s
}

func (s Set) serverPEM() *AuthorityPEM { return cmp.Or(s.Previous, &s.Authorities[0]) }

// ServerAuthority returns the authority that signs the API's certificates.
func (s Set) ServerAuthority() (*Authority, error) {
	stored := s.serverPEM()
	return ReadAuthority(stored.Certificate, stored.Key)
}

// Bundle returns the certificates that a client of the API needs, both now and once
// Previous is retired. The authority in use comes first.
func (s Set) Bundle() []byte {
	bundle := s.Authorities[0].Certificate
	if server := s.serverPEM().Certificate; !bytes.Equal(server, bundle) {
		return slices.Concat(bundle, server)
	}
	return bundle
}

// Open returns the authority in use, and the identity that a node has under s. The node keeps
// its own key, by which members know it whatever authority has signed it.
func (s Set) Open(node string, keyPEM []byte) (*Authority, *Identity, error) {
	if s.Ring == nil || len(s.Authorities) == 0 {
		return nil, nil, errors.New("the cluster key or the CA is missing")
	}
	authority, err := ReadAuthority(s.Authorities[0].Certificate, s.Authorities[0].Key)
	if err != nil {
		return nil, nil, err
	}
	key, err := readKey(keyPEM)
	if err != nil {
		return nil, nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, nil, err
	}
	certificate, err := authority.Issue(request, node, nil)
	if err != nil {
		return nil, nil, err
	}
	identity, err := NewIdentity(certificate, keyPEM, s.Authorities[0].Certificate)
	if err != nil {
		return nil, nil, err
	}
	for _, other := range s.Authorities[1:] {
		identity.roots.Load().AppendCertsFromPEM(other.Certificate)
	}
	return authority, identity, nil
}

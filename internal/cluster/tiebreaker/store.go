// Package tiebreaker decides which of two nodes may continue alone, by one record in an external
// store with compare-and-swap (SAFETY.md#tie-breaker). It has no clock and no I/O of its own.
package tiebreaker

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// DefaultTimeout limits one request to a store.
const DefaultTimeout = 1500 * time.Millisecond

// The defaults of S3.Region, and of the port in Witness.Address.
const (
	DefaultRegion = "us-east-1"
	WitnessPort   = 6941
)

// Store is where the record is kept: exactly one of Disks, S3 and Witness is set.
type Store struct {
	Disks   []string      `json:"disks,omitempty"` // one or three
	S3      *S3           `json:"s3,omitempty"`
	Witness *Witness      `json:"witness,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"` // 0: DefaultTimeout
}

// S3 is a bucket, or a prefix in one, with static keys.
type S3 struct {
	URL        string `json:"url"`
	Region     string `json:"region,omitempty"`
	Key        string `json:"key"`
	Secret     string `json:"secret,omitempty"`
	SecretFile string `json:"secret_file,omitempty"` // on each node; instead of Secret
	CAFile     string `json:"ca_file,omitempty"`     // on each node; "": the system's CAs
}

// Witness is a server that runs 'ha witness serve'.
type Witness struct {
	Address   string `json:"address"`
	Token     string `json:"token,omitempty"`
	TokenFile string `json:"token_file,omitempty"` // on each node; instead of Token
}

// URL is the address with the scheme and the port.
func (w *Witness) URL() string {
	if ip, err := netip.ParseAddr(w.Address); err == nil {
		return (&url.URL{Scheme: "https", Host: netip.AddrPortFrom(ip, WitnessPort).String()}).String()
	}
	if u, err := url.Parse("https://" + w.Address); err == nil && u.Port() == "" {
		return fmt.Sprintf("https://%s:%d", w.Address, WitnessPort)
	}
	return "https://" + w.Address
}

// Kind is disk, s3 or witness.
func (s *Store) Kind() string {
	switch {
	case s.S3 != nil:
		return "s3"
	case s.Witness != nil:
		return "witness"
	}
	return "disk"
}

// Address names the store without its credentials.
func (s *Store) Address() string {
	switch {
	case s.S3 != nil:
		return s.S3.URL
	case s.Witness != nil:
		return s.Witness.Address
	}
	return strings.Join(slices.Sorted(slices.Values(s.Disks)), ", ")
}

// Host is the name or IP address of the server; "" for disks.
func (s *Store) Host() string {
	address := ""
	switch {
	case s.S3 != nil:
		address = s.S3.URL
	case s.Witness != nil:
		address = s.Witness.URL()
	}
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// Secret returns the S3 secret or the witness token, or the file that has it. s may be nil.
func (s *Store) Secret() (secret, file string) {
	switch {
	case s != nil && s.S3 != nil:
		return s.S3.Secret, s.S3.SecretFile
	case s != nil && s.Witness != nil:
		return s.Witness.Token, s.Witness.TokenFile
	}
	return "", ""
}

// WithSecret returns a copy with another S3 secret or witness token.
func (s Store) WithSecret(secret string) *Store {
	if s.S3 != nil {
		s.S3 = new(*s.S3)
		s.S3.Secret = secret
	}
	if s.Witness != nil {
		s.Witness = new(*s.Witness)
		s.Witness.Token = secret
	}
	return &s
}

// SameAddress tells whether o is the same store, perhaps with other credentials or another timeout.
func (s *Store) SameAddress(o *Store) bool {
	return s != nil && o != nil && s.Kind() == o.Kind() && s.Address() == o.Address()
}

// SameRecord tells whether o leads to the same record. A witness keeps one for each token.
func (s *Store) SameRecord(o *Store) bool {
	return s.SameAddress(o) && (s.Witness == nil || *s.Witness == *o.Witness)
}

// RequestTimeout limits one request.
func (s *Store) RequestTimeout() time.Duration {
	if s.Timeout > 0 {
		return s.Timeout
	}
	return DefaultTimeout
}

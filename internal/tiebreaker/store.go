// Package tiebreaker decides which of two nodes may continue alone, by one record in an external
// store with compare-and-swap (SAFETY.md 16). It has no clock and no I/O of its own.
package tiebreaker

import (
	"slices"
	"strings"
	"time"
)

// DefaultTimeout limits one request to a store.
const DefaultTimeout = 1500 * time.Millisecond

// Store is where the record is kept: exactly one of Disks, S3 and Witness is set.
type Store struct {
	Disks   []string      `json:"disks,omitempty"` // one or three
	S3      *S3           `json:"s3,omitempty"`
	Witness *Witness      `json:"witness,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"` // 0: DefaultTimeout
}

// S3 is a bucket, or a prefix in one, with static keys.
type S3 struct {
	URL    string `json:"url"`
	Region string `json:"region,omitempty"`
	Key    string `json:"key"`
	Secret string `json:"secret"`
}

// Witness is a server that runs 'ha witness serve'.
type Witness struct {
	Address string `json:"address"`
	Token   string `json:"token"`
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

// SameAddress tells whether o is the same store, perhaps with other credentials or another timeout.
func (s *Store) SameAddress(o *Store) bool {
	return s != nil && o != nil && s.Kind() == o.Kind() && s.Address() == o.Address()
}

// RequestTimeout limits one request.
func (s *Store) RequestTimeout() time.Duration {
	if s.Timeout > 0 {
		return s.Timeout
	}
	return DefaultTimeout
}

package tiebreaker

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

const recordFormat = 1

// Record lists the nodes that may continue alone.
type Record struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"` // its first lineage
	ID      string `json:"id"`      // random; the cluster's log names the one that counts
	// Count grows with every write. That also keeps an ETag, which hashes the content, from recurring.
	Count uint64 `json:"count"`
	Index uint64 `json:"index"` // of the newest log entry that a writer had applied
	Term  uint64 `json:"term"`  // of that entry
	// Listed has Raft IDs and not names, which excludes removed hosts and old disk images.
	Listed []uint64  `json:"listed"`
	Since  time.Time `json:"since"` // when Listed last changed; for display only
}

var errNewerFormat = errors.New("the record was written by a newer version of ha")

// Decode reads a stored record.
func Decode(data []byte) (*Record, error) {
	var r Record
	err := json.Unmarshal(data, &r)
	switch {
	case r.Format > recordFormat:
		return nil, errNewerFormat
	case err != nil:
		return nil, fmt.Errorf("the record is damaged: %w", err)
	case r.Format != recordFormat || r.Cluster == "" || r.ID == "":
		return nil, errors.New("the record is damaged: it lacks its format, cluster or ID")
	}
	return &r, nil
}

// Encode returns the stored form.
func (r *Record) Encode() []byte {
	data, _ := json.Marshal(r) // fails only for a year beyond 9999
	return data
}

func (r *Record) lists(id uint64) bool { return slices.Contains(r.Listed, id) }

// next returns the record that a write puts in the place of r.
func (r *Record) next(listed []uint64, v *View) *Record {
	n := *r
	n.Index, n.Term = max(r.Index, v.Applied), max(r.Term, v.AppliedTerm)
	n.Count, n.Listed = r.Count+1, slices.Sorted(slices.Values(listed))
	if !slices.Equal(n.Listed, r.Listed) {
		n.Since = v.Wall.UTC().Truncate(time.Second)
	}
	return &n
}

// Memory is a node's newest successful write. It is kept on disk, so that a store that was
// restored from a backup is noticed.
type Memory struct {
	ID    string `json:"id"`
	Count uint64 `json:"count"`
}

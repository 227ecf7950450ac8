package witness

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"

	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/register"
)

// MaxRecords is how many records one cluster may have.
const MaxRecords = 16

// refusal is an error that the client has caused, and may read.
type refusal struct {
	status int
	text   string
}

func (r *refusal) Error() string { return r.text }

var (
	errToken    = &refusal{http.StatusUnauthorized, "the token is unknown or revoked; run 'ha witness add' on the witness server"}
	errMissing  = &refusal{http.StatusNotFound, "there is no such record"}
	errConflict = &refusal{http.StatusPreconditionFailed, "the record has another version"}
	errFull     = &refusal{http.StatusInsufficientStorage, fmt.Sprintf("the cluster has %d records already; run 'ha witness remove' and 'ha witness add'", MaxRecords)}
)

type record struct {
	Version string    `json:"version"` // random, so that none repeats after a restore of the file
	Written time.Time `json:"written"`
	Data    []byte    `json:"data"`
}

// records are those of one cluster, within a transaction.
type records struct{ bucket *bolt.Bucket }

// recordsOf is the only way from a request to records, so a token opens no other cluster's.
func recordsOf(tx *bolt.Tx, token keys.Token) (records, error) {
	name := tx.Bucket(clustersBucket).Get([]byte(token.Hash()))
	if name == nil {
		return records{}, errToken
	}
	return records{tx.Bucket(recordsBucket).Bucket(name)}, nil
}

// get returns the zero record if there is none, or if it is unreadable. That is safe: a missing
// record gives no node a vote, and the cluster replaces it.
func (rs records) get(name string) (r record) {
	if json.Unmarshal(rs.bucket.Get([]byte(name)), &r) != nil {
		return record{}
	}
	return r
}

func (rs records) all() iter.Seq2[string, record] {
	return func(yield func(string, record) bool) {
		c := rs.bucket.Cursor()
		for name, _ := c.First(); name != nil && yield(string(name), rs.get(string(name))); name, _ = c.Next() {
		}
	}
}

// swap writes the record if it has that version, or with "" if it does not exist.
func (rs records) swap(name, version string, data []byte) error {
	if rs.get(name).Version != version {
		return errConflict
	}
	if rs.bucket.Get([]byte(name)) == nil {
		if err := rs.makeRoom(); err != nil {
			return err
		}
	}
	value, err := json.Marshal(record{Version: rand.Text(), Written: time.Now().UTC(), Data: data})
	if err != nil {
		return err
	}
	return rs.bucket.Put([]byte(name), value)
}

// makeRoom deletes the oldest scratch record of a cluster at its limit. Interrupted checks leave them.
func (rs records) makeRoom() error {
	count, oldest := 0, ""
	for name, r := range rs.all() {
		if count++; isScratch(name) && (oldest == "" || r.Written.Before(rs.get(oldest).Written)) {
			oldest = name
		}
	}
	switch {
	case count < MaxRecords:
		return nil
	case oldest == "":
		return errFull
	}
	return rs.bucket.Delete([]byte(oldest))
}

func isScratch(name string) bool { return strings.Contains(name, register.ScratchMark) }

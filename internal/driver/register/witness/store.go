// Package witness is the witness server, which keeps the tie-breaker records of many clusters. It
// has no timers, and knows no cluster's keys or configuration.
package witness

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"linuxha/internal/driver/keys"
	"linuxha/internal/host/atomicfile"
)

// Directory is where a witness server keeps its file.
const Directory = "/var/lib/ha-witness"

// lockTime limits the wait for another process that has the file open.
const lockTime = 5 * time.Second

// The layout of the file.
var (
	serverBucket   = []byte("server")   // formatKey, certificateKey, privateKey and each rotationKey
	clustersBucket = []byte("clusters") // the name by the token's hash
	recordsBucket  = []byte("records")  // a bucket for each cluster, with its records as JSON

	formatKey, certificateKey, privateKey = []byte("format"), []byte("certificate"), []byte("key")
)

const format = "1"

// Store is the server's bbolt file. It is open only during a transaction, because bbolt locks
// it: this lets 'ha witness add' and 'ha witness remove' work beside a running server.
type Store struct {
	path string
	turn chan struct{} // held during a transaction

	certificate tls.Certificate // self-signed; every token pins it
}

// Open opens the store in dir. If there is none, the error is fs.ErrNotExist.
func Open(dir string) (*Store, error) {
	s := &Store{path: filepath.Join(dir, "witness.db"), turn: make(chan struct{}, 1)}
	return s, s.view(context.Background(), func(tx *bolt.Tx) (err error) {
		server := tx.Bucket(serverBucket)
		if server == nil {
			return fmt.Errorf("%s is not the file of a witness server", s.path)
		}
		if found := server.Get(formatKey); string(found) != format {
			return fmt.Errorf("%s has format %.20q; use the version of ha that wrote it", s.path, found)
		}
		if s.certificate, err = tls.X509KeyPair(server.Get(certificateKey), server.Get(privateKey)); err != nil {
			return s.damaged(err)
		}
		return nil
	})
}

// OpenOrCreate is Open, and creates the store with a new key if there is none.
func OpenOrCreate(dir string) (*Store, error) {
	s, err := Open(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return s, err
	}
	if err := create(s.path); err != nil {
		return nil, fmt.Errorf("create %s: %w", s.path, err)
	}
	return Open(dir)
}

// create makes the file appear complete or not at all. If another process is faster, its file stays.
func create(path string) error {
	authority, err := keys.NewAuthority("witness")
	if err != nil {
		return err
	}
	certificate, key, err := authority.PEM()
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(dir), 0o755), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	draft, err := os.CreateTemp(dir, "new-")
	if err != nil {
		return err
	}
	defer os.Remove(draft.Name())
	defer draft.Close()
	db, err := bolt.Open(draft.Name(), 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range [][]byte{serverBucket, clustersBucket, recordsBucket} {
			if _, err := tx.CreateBucket(name); err != nil {
				return err
			}
		}
		server := tx.Bucket(serverBucket)
		return errors.Join(server.Put(formatKey, []byte(format)), server.Put(certificateKey, certificate), server.Put(privateKey, key))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	if err := os.Link(draft.Name(), path); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return errors.Join(atomicfile.SyncDir(dir), atomicfile.SyncDir(filepath.Dir(dir)))
}

func (s *Store) view(ctx context.Context, f func(*bolt.Tx) error) error {
	return s.transact(ctx, true, func(db *bolt.DB) error { return db.View(f) })
}

// update returns when the change is on the disk.
func (s *Store) update(ctx context.Context, f func(*bolt.Tx) error) error {
	return s.transact(ctx, false, func(db *bolt.DB) error { return db.Update(f) })
}

func (s *Store) transact(ctx context.Context, readOnly bool, f func(*bolt.DB) error) (err error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	var file *os.File
	// bbolt panics on a damaged page, and faults on a truncated file.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if cause := recover(); cause != nil {
			_ = file.Close() // it may be closed already
			err = s.damaged(cause)
		}
	}()
	db, err := bolt.Open(s.path, 0, &bolt.Options{ReadOnly: readOnly, Timeout: lockTime,
		OpenFile: func(path string, flag int, _ fs.FileMode) (_ *os.File, err error) {
			file, err = os.OpenFile(path, flag&^os.O_CREATE, 0)
			return file, err
		}})
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("another process has locked %s for more than %v", s.path, lockTime)
	case err != nil && file != nil:
		return s.damaged(err)
	case err != nil:
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return f(db)
}

func (s *Store) damaged(cause any) error {
	return fmt.Errorf("%s is damaged (%v); stop the witness server, remove the file, and issue new tokens with 'ha witness add'", s.path, cause)
}

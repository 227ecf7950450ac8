// Package records keeps on file what the next daemon has to know: what is in flight,
// what is active, which process a service is. A file system in memory is enough,
// since all of that ends with the boot.
package records

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/host/atomicfile"
)

// Store is a directory with one JSON file for each record. It also remembers what it
// has written: files that vanish under a running daemon are written anew.
type Store[T any] struct {
	dir string

	mu      sync.Mutex
	records map[string]T // by name
	checked fs.FileInfo  // the directory when Repair last found every file in it; may be nil
}

const (
	suffix    = ".json"
	maxRecord = 4 << 20 // of a file, in bytes
)

// Open makes the directory where there is none and reads what it holds. Records that
// check refuses (they are of another boot, or make no sense) are removed, and so is
// what is half-written.
func Open[T any](dir string, check func(*T) error) (*Store[T], error) {
	s := &Store[T]{dir: dir, records: map[string]T{}}
	if err := s.makeDir(); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if strings.HasSuffix(entry.Name(), atomicfile.TemporarySuffix) {
			os.Remove(path)
			continue
		}
		base, ok := strings.CutSuffix(entry.Name(), suffix)
		if !ok {
			continue
		}
		data, err := readFile(path)
		if err != nil {
			return nil, err
		}
		var record T
		name, err := url.PathUnescape(base)
		if err := errors.Join(err, json.Unmarshal(data, &record)); err != nil || check(&record) != nil {
			os.Remove(path)
			continue
		}
		s.records[name] = record
	}
	return s, nil
}

// makeDir makes the directory for this user only, in one that others may look into.
func (s *Store[T]) makeDir() error {
	if err := os.MkdirAll(filepath.Dir(s.dir), 0o755); err != nil {
		return err
	}
	return os.MkdirAll(s.dir, 0o700)
}

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxRecord))
}

// Names returns the names of all records, in order.
func (s *Store[T]) Names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := make([]string, 0, len(s.records))
	for name := range s.records {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Get returns a record, and whether there is one.
func (s *Store[T]) Get(name string) (T, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	record, ok := s.records[name]
	return record, ok
}

// Put makes or replaces a record at once, never half.
func (s *Store[T]) Put(name string, record T) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.write(name, record)
	if errors.Is(err, fs.ErrNotExist) { // the directory has vanished
		if err = s.makeDir(); err == nil {
			err = s.write(name, record)
		}
	}
	if err != nil {
		return fmt.Errorf("record %s: %w", name, err)
	}
	s.records[name] = record
	return nil
}

func (s *Store[T]) write(name string, record T) error {
	data, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return atomicfile.WriteUnsynced(s.Path(name, suffix), data, 0o600)
}

// Remove removes a record. That its file has vanished already is no error.
func (s *Store[T]) Remove(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.Remove(s.Path(name, suffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the record of %s: %w", name, err)
	}
	delete(s.records, name)
	return nil
}

// Repair writes records anew whose files have vanished, and says how many there were.
func (s *Store[T]) Repair() (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	dir, err := os.Stat(s.dir)
	if err == nil && s.checked != nil && os.SameFile(dir, s.checked) && dir.ModTime().Equal(s.checked.ModTime()) {
		return 0, nil
	}
	// A change within the same tick of the kernel's clock would leave the time as it is.
	settled := err == nil && time.Since(dir.ModTime()) > time.Second
	entries, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = s.makeDir()
	}
	if err != nil {
		return 0, err
	}
	there := make(map[string]bool, len(entries))
	for _, entry := range entries {
		there[entry.Name()] = true
	}
	written := 0
	for name, record := range s.records {
		if there[filepath.Base(s.Path(name, suffix))] {
			continue
		}
		if err := s.write(name, record); err != nil {
			return written, fmt.Errorf("recreate the record of %s: %w", name, err)
		}
		written++
	}
	if settled {
		s.checked = dir
	}
	return written, nil
}

// Path returns where a file of the record's name and another suffix lies.
func (s *Store[T]) Path(name, suffix string) string {
	return filepath.Join(s.dir, url.PathEscape(name)+suffix)
}

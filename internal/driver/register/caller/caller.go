// Package caller carries out tie-breaker requests, each on the store that it names.
package caller

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
	"linuxha/internal/driver/register/disk"
	"linuxha/internal/driver/register/httpstore"
)

// Caller keeps the disks of the last request open, because their register remembers its writes.
// A server's client is made for each request, so changed credential files take effect at once.
type Caller struct {
	// By path, a channel that is held while the file is read. So a file that hangs blocks one
	// thread only, and no other file.
	reading sync.Map
	unsafe  sync.Map // the URLs of the S3 servers on which two writers have won

	mu    sync.Mutex
	disks *disk.Register // nil: none are open
	paths []string
	slot  int
}

// New returns a Caller that has no disks open.
func New() *Caller { return &Caller{} }

// Call returns within the request's time limit, or when ctx ends.
func (c *Caller) Call(ctx context.Context, q tiebreaker.Request) tiebreaker.Answer {
	ctx, cancel := context.WithTimeout(ctx, q.Limit())
	defer cancel()
	a := tiebreaker.Answer{ID: q.ID}
	r, err := c.open(ctx, &q.Store, q.Slot)
	switch {
	case err != nil:
	case q.Action == tiebreaker.Read:
		a.Data, a.Version, err = r.Read(ctx, q.Name)
	case q.Action == tiebreaker.Swap:
		if err = r.Swap(ctx, q.Name, q.Version, q.Data); errors.Is(err, register.ErrConflict) {
			a.Conflict, err = true, nil
		}
	case q.Action == tiebreaker.Check:
		err = c.check(ctx, r, &q)
	default:
		err = fmt.Errorf("unknown action %q", q.Action)
	}
	if err != nil {
		a.Error = err.Error()
	}
	a.Degraded = degraded(r)
	return a
}

// check remembers an unsafe server, because the core repeats a failed check until one passes.
func (c *Caller) check(ctx context.Context, r register.Register, q *tiebreaker.Request) error {
	if q.Store.S3 == nil {
		return r.Check(ctx, q.Name)
	}
	if _, known := c.unsafe.Load(q.Store.S3.URL); !known {
		if err := r.Check(ctx, q.Name); !errors.Is(err, httpstore.ErrTwoWinners) {
			return err
		}
		c.unsafe.Store(q.Store.S3.URL, true)
	}
	return fmt.Errorf("%w; after an upgrade, run 'systemctl reload ha'", httpstore.ErrTwoWinners)
}

func degraded(r register.Register) string {
	if redundant, ok := r.(register.Redundant); ok {
		return redundant.Degraded()
	}
	return ""
}

// Release closes the disks, if any are open. It does not wait. A later Call opens them again.
func (c *Caller) Release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.release()
}

func (c *Caller) release() {
	if c.disks != nil {
		_ = c.disks.Close() // it cannot fail
		c.disks = nil
	}
}

func (c *Caller) open(ctx context.Context, s *tiebreaker.Store, slot int) (register.Register, error) {
	if s.S3 == nil && s.Witness == nil {
		return c.openDisks(slices.Sorted(slices.Values(s.Disks)), slot)
	}
	c.Release()
	if _, file := s.Secret(); file != "" {
		secret, err := c.read(ctx, file)
		if err != nil {
			return nil, err
		}
		s = s.WithSecret(secret)
	}
	if s.Witness != nil {
		return httpstore.OpenWitness(*s.Witness, s.RequestTimeout())
	}
	var roots *x509.CertPool
	if file := s.S3.CAFile; file != "" {
		text, err := c.read(ctx, file)
		if err != nil {
			return nil, err
		}
		if roots = x509.NewCertPool(); !roots.AppendCertsFromPEM([]byte(text)) {
			return nil, fmt.Errorf("%s contains no PEM certificate", file)
		}
	}
	return httpstore.OpenS3(*s.S3, roots, s.RequestTimeout()), nil
}

func (c *Caller) openDisks(paths []string, slot int) (register.Register, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.disks == nil || c.slot != slot || !slices.Equal(c.paths, paths) {
		c.release()
		disks, err := disk.Open(paths, slot)
		if err != nil {
			return nil, err
		}
		c.disks, c.paths, c.slot = disks, paths, slot
	}
	return c.disks, nil
}

// read returns the text of a file, or gives up when ctx ends.
func (c *Caller) read(ctx context.Context, path string) (string, error) {
	var text string
	done := make(chan error, 1)
	entry, _ := c.reading.LoadOrStore(path, make(chan struct{}, 1))
	reading := entry.(chan struct{})
	select {
	case reading <- struct{}{}:
		go func() {
			defer func() { <-reading }()
			var err error
			text, err = readFile(path)
			done <- err
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return text, err
	case <-ctx.Done():
		return "", fmt.Errorf("reading %s takes too long", path)
	}
}

// maxFile has room for a distribution's whole CA bundle.
const maxFile = 1 << 20

// readFile returns a file's text without what editors add around it.
func readFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	text := strings.TrimSpace(strings.TrimPrefix(string(data), "\uFEFF"))
	switch {
	case err != nil:
		return "", err
	case len(data) > maxFile:
		return "", fmt.Errorf("%s is larger than 1 MiB", path)
	case text == "":
		return "", fmt.Errorf("%s is empty", path)
	case strings.ContainsRune(text, 0):
		return "", fmt.Errorf("%s is binary or UTF-16; save it as UTF-8 text", path)
	}
	return text, nil
}

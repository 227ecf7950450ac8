package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/driver/register"
	"linuxha/internal/driver/register/registertest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func blankFiles(t testing.TB, n int) (paths []string) {
	t.Helper()
	dir := t.TempDir()
	for i := range n {
		path := filepath.Join(dir, fmt.Sprint("disk", i+1))
		must(t, os.WriteFile(path, make([]byte, minSize), 0o600))
		paths = append(paths, path)
	}
	return paths
}

func initialise(t testing.TB, paths []string) []string {
	t.Helper()
	all, err := Inspect(paths)
	must(t, err)
	defer all.Close()
	must(t, all.Init())
	return paths
}

func newSet(t testing.TB, n int) []string { return initialise(t, blankFiles(t, n)) }

func opened(t testing.TB, paths []string, slot int) *Register {
	t.Helper()
	r, err := Open(paths, slot)
	must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func TestContract(t *testing.T) {
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n, " disks"), func(t *testing.T) {
			t.Parallel()
			// 20 races go around the rings.
			registertest.Run(t, 20, func(t *testing.T) (a, b register.Register) {
				paths := newSet(t, n)
				return opened(t, paths, 0), opened(t, paths, 1)
			})
		})
	}
}

func overwrite(t *testing.T, path string, at int64, data []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_SYNC, 0)
	must(t, err)
	_, err = f.WriteAt(data, at)
	must(t, errors.Join(err, f.Close()))
}

func TestFailedDisks(t *testing.T) {
	for want, fail := range map[string]func(t *testing.T, path string, empty []byte){
		"does not exist":     func(t *testing.T, path string, _ []byte) { must(t, os.Remove(path)) },
		"returns no data":    func(t *testing.T, path string, _ []byte) { must(t, os.Truncate(path, 0)) },
		"is not initialised": func(t *testing.T, path string, _ []byte) { overwrite(t, path, 0, make([]byte, minSize)) },
		"block 17 is invalid": func(t *testing.T, path string, _ []byte) { // a torn sector
			overwrite(t, path, 17*blockSize+256, []byte("rest of another write"))
		},
		"has lost data": func(t *testing.T, path string, empty []byte) { overwrite(t, path, 0, empty) },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			paths := newSet(t, 3)
			var empty [3][]byte
			for i, path := range paths {
				var err error
				empty[i], err = os.ReadFile(path)
				must(t, err)
			}
			r := opened(t, paths, 0)
			// A step does not wait for a slow third disk, so write until every disk has a value.
			version := ""
			for slices.ContainsFunc(paths, func(path string) bool { area, _ := os.ReadFile(path); return !bytes.Contains(area, []byte("first")) }) {
				must(t, r.Swap(t.Context(), "", version, []byte("first")))
				version = registertest.Expect(t, r, []byte("first"))
			}

			fail(t, paths[0], empty[0])
			must(t, r.Swap(t.Context(), "", version, []byte("second")))
			for deadline := time.Now().Add(time.Minute); !strings.Contains(r.Degraded(), want); {
				if version = registertest.Expect(t, r, []byte("second")); time.Now().After(deadline) {
					t.Fatalf("degraded: %q", r.Degraded())
				}
			}

			fail(t, paths[1], empty[1])
			if err := r.Swap(t.Context(), "", version, []byte("third")); err == nil || !strings.Contains(err.Error(), "fewer than 2") {
				t.Errorf("with two failed disks: %v", err)
			}
		})
	}
}

// hung is a disk whose reads return only when the test ends.
type hung struct {
	file
	until <-chan struct{}
}

func (h hung) ReadAt([]byte, int64) (int, error) { <-h.until; return 0, io.EOF }

func TestHungDisk(t *testing.T) {
	for _, n := range []int{1, 3} {
		paths := newSet(t, n)
		r, err := open(paths, 0, func(path string) file {
			f := &worker{path: path}
			if path == paths[0] {
				return hung{f, t.Context().Done()}
			}
			return f
		})
		must(t, err)
		defer r.Close()
		if n == 3 {
			must(t, r.Swap(t.Context(), "", "", []byte("one")))
			if must(t, r.Check(t.Context(), "")); !strings.Contains(r.Degraded(), paths[0]+" does not respond") {
				t.Errorf("a check reports %q", r.Degraded())
			}
			registertest.Expect(t, opened(t, paths, 1), []byte("one"))
			continue
		}
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if err := r.Swap(ctx, "", "", []byte("one")); err == nil || !strings.Contains(err.Error(), "does not respond") {
			t.Errorf("one hung disk: %v", err)
		}
	}
}

func TestOneDiskDoesNotCountThreeTimes(t *testing.T) {
	path := newSet(t, 3)[0]
	if _, _, err := opened(t, []string{path, path, path}, 0).Read(t.Context(), ""); err == nil || !strings.Contains(err.Error(), "is the same disk") {
		t.Errorf("got %v", err)
	}
}

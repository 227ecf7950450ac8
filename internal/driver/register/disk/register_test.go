package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"linuxha/internal/driver/register"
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

func TestSwap(t *testing.T) {
	for _, n := range []int{1, 3} {
		paths := newSet(t, n)
		a, b := opened(t, paths, 0), opened(t, paths, 1)
		ctx := context.Background()
		must(t, a.Check(ctx, ""))
		must(t, a.Swap(ctx, "", "", []byte("one")))
		if err := b.Swap(ctx, "", "", []byte("two")); !errors.Is(err, register.ErrConflict) {
			t.Fatal(err)
		}
		data, version, err := b.Read(ctx, "")
		if err != nil || string(data) != "one" {
			t.Fatal(data, err)
		}
		must(t, b.Swap(ctx, "", version, []byte("two")))
	}
}

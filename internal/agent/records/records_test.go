package records

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

type thing struct{ Boot string }

func open(t *testing.T, dir string) *Store[thing] {
	t.Helper()
	s, err := Open(dir, func(x *thing) error {
		if x.Boot != "now" {
			return errors.New("another boot")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestRecordsOutliveTheStore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	s := open(t, dir)
	for _, name := range []string{"web:0", "a/b", "gone"} {
		if err := s.Put(name, thing{"now"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Remove("gone"); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"old.json": `{"Boot":"before"}`, "broken.json": "{", "half.new": "{", "svc.log": "kept"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := open(t, dir).Names(); !slices.Equal(got, []string{"a/b", "web:0"}) {
		t.Errorf("the next store has %q", got)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 3 {
		t.Errorf("%d files are left, %v", len(entries), err)
	}
}

// TestVanished: records survive that their files, or the whole directory, are removed.
func TestVanished(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "run", "active")
	s := open(t, dir)
	put := func(name string) {
		t.Helper()
		if err := s.Put(name, thing{"now"}); err != nil {
			t.Fatal(err)
		}
	}
	put("one")
	put("two")
	if err := os.RemoveAll(filepath.Join(top, "run")); err != nil {
		t.Fatal(err)
	}
	put("three") // does not fail for lack of a directory
	if n, err := s.Repair(); n != 2 || err != nil {
		t.Errorf("%d records were written anew, %v", n, err)
	}
	if n, err := s.Repair(); n != 0 || err != nil {
		t.Errorf("%d records were written once more, %v", n, err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := s.Remove("two"); err != nil {
		t.Errorf("a record that has vanished cannot be removed: %v", err)
	}
	if n, err := s.Repair(); n != 2 || err != nil {
		t.Errorf("%d records were written anew, %v", n, err)
	}
	if got := open(t, dir).Names(); !slices.Equal(got, []string{"one", "three"}) {
		t.Errorf("the next store has %q", got)
	}
}

func TestARecordVanishesFromASettledDirectory(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	longAgo := time.Now().Add(-time.Hour)
	if err := errors.Join(s.Put("one", thing{"now"}), os.Chtimes(dir, longAgo, longAgo)); err != nil {
		t.Fatal(err)
	}
	if n, err := s.Repair(); n != 0 || err != nil || s.checked == nil {
		t.Fatalf("%d records were written, %v; the directory is known as %v", n, err, s.checked)
	}
	if err := os.Remove(s.Path("one", suffix)); err != nil {
		t.Fatal(err)
	}
	if n, err := s.Repair(); n != 1 || err != nil {
		t.Errorf("%d records were written again, %v", n, err)
	}
}

package files

import (
	"cmp"
	"fmt"
	"os"
	"strings"
)

// Reloaded is the result of a Service's reload.
type Reloaded struct {
	Any   bool
	Stale []string // the primitives that run, and have no reload
}

func (r Reloaded) note() string {
	switch {
	case len(r.Stale) > 0:
		return fmt.Sprintf("not reloaded (no reload for %s; run 'ha resource restart %s')", strings.Join(r.Stale, ", "), r.Stale[0])
	case r.Any:
		return "reloaded"
	}
	return ""
}

// setStale needs no sync: after a power cut, every primitive starts again.
func (s store) setStale(primitives []string) error {
	err := os.RemoveAll(s.path(staleDir))
	for _, id := range primitives {
		err = cmp.Or(err, os.MkdirAll(s.path(staleDir, id), 0o700))
	}
	return err
}

func (s store) stale() (primitives []string) {
	entries, _ := os.ReadDir(s.path(staleDir)) // it is usually missing
	for _, e := range entries {
		primitives = append(primitives, e.Name())
	}
	return primitives
}

// started ignores errors, because a warning that stays must not prevent a start.
func (s store) started(primitive string) { _ = os.Remove(s.path(staleDir, primitive)) }

package storage

import (
	"testing"
	"time"
)

func TestOnlyTheWritesOfAnUnobstructedUnmountAreProgress(t *testing.T) {
	now := time.Now()
	for name, tt := range map[string]struct {
		obstructedAt time.Time
		written      uint64
		want         bool
	}{
		"it writes":                       {time.Time{}, 2, true},
		"the disk hangs":                  {time.Time{}, 1, false},
		"another process writes":          {now.Add(-5 * time.Second), 2, false},
		"that process has ended long ago": {now.Add(-time.Minute), 2, true},
	} {
		watch := unmountWatch{calm: 30 * time.Second, disk: 7, written: 1}
		if got := watch.hasProgressed(now, writeOut{disk: 7, obstructedAt: tt.obstructedAt}, tt.written); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

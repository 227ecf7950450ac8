package postgres

import (
	"testing"
	"time"
)

func TestTheSilenceOfReplicas(t *testing.T) {
	at := func(n int64) time.Time { return time.Unix(100+n, 0) }
	const both = "ANY 1 (b, c)"
	var s silence
	for _, step := range []struct {
		what      string
		standbys  string
		replies   map[string]time.Time
		now, want time.Time
	}{
		{"no replica is needed", "", map[string]time.Time{"b": at(0)}, at(10), time.Time{}},
		{"the set is new", both, map[string]time.Time{"b": at(0)}, at(11), time.Time{}},
		{"the replica has closed its stream", both, nil, at(60), time.Time{}},
		{"one of two is silent", both, map[string]time.Time{"b": at(62), "c": at(70)}, at(71), time.Time{}},
		{"both are silent", both, map[string]time.Time{"b": at(62), "c": at(70)}, at(76), at(70)},
		{"their streams have timed out", both, nil, at(95), at(70)},
		{"one is back", both, map[string]time.Time{"b": at(99)}, at(99), time.Time{}},
	} {
		if got := s.follow(step.standbys, step.replies, step.now); !got.Equal(step.want) {
			t.Errorf("%s: got %v, want %v", step.what, got, step.want)
		}
	}
}

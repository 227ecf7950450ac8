package replication

import (
	"testing"
	"time"
)

func TestASilentReplicaStarvesThePrimary(t *testing.T) {
	b := Member{Node: "b", Copy: 2}
	r := Record{Epoch: 2, Copies: map[string]Copy{"b": {ID: 2}}, Sets: []Set{{K: 1, Members: []Member{b}}}}
	var d Driver
	for second, c := range []struct {
		written, flushed uint64
		starved          bool
	}{{10, 10, false}, {10, 10, false}, {10, 10, false}, {20, 10, false}, {30, 10, true}, {40, 20, false}} {
		now := time.Duration(second) * time.Second
		d.replicas.update(r, Report{Position: Position{Offset: c.written}, Streams: []Stream{{Name: b.Name(2), Flushed: c.flushed}}}, now)
		if d.Starved(r, Policy{SynchronousMin: 1}, now) != c.starved || d.Starved(r, Policy{}, now) {
			t.Errorf("second %d: want %t, and false without synchronous_min", second, c.starved)
		}
	}
}

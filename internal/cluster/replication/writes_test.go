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

func TestAStalledPrimaryIsInspectedOften(t *testing.T) {
	b := Member{Node: "b", Copy: 2}
	r := Record{
		System: "1", Epoch: 2, Phase: Serving, Primary: Member{Node: "a", Copy: 1}, History: History{{Timeline: 1}},
		Copies: map[string]Copy{"a": {ID: 1}, "b": {ID: 2, Flushed: Position{Timeline: 1, Offset: 10}}},
		Sets:   []Set{{Serial: 1, K: 1, Members: []Member{b}}},
	}
	ctx := Context{Policy: Policy{Nodes: []string{"a", "b"}, Synchronous: 1, SynchronousMin: 1}}
	d := Driver{Node: "a"}
	for second, c := range []struct {
		written, flushed uint64
		again            time.Duration
	}{{10, 10, idleInterval}, {20, 10, idleInterval}, {30, 10, waitInterval}, {30, 30, idleInterval}} {
		rep := Report{
			Data: Present, Role: Primary, Enforced: 1, Position: Position{Timeline: 1, Offset: c.written},
			Streams: []Stream{{Name: b.Name(2), Flushed: c.flushed}},
		}
		if step := d.Next(r, ctx, rep, time.Duration(second)*time.Second); step.Again != c.again {
			t.Errorf("second %d: the next inspection is in %v, want %v", second, step.Again, c.again)
		}
	}
}

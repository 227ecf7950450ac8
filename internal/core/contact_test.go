package core

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestADelayedAnswerBringsNoOldBulletin(t *testing.T) {
	w := newWorld(t, powered(), "a", "b", "c")
	w.until(10*time.Second, "formed", func() bool { return w.allOnline(3) })
	w.run(2 * time.Second)
	c := w.nodes["b"].core
	old := event.Bulletin{Silent: []cluster.Incarnation{{Node: "c", Counter: 1}}}
	c.contacted(&event.Message{For: c.self, Term: c.raft.Term(), Contact: &event.Contact{Answer: true, SentAt: c.contact.since - time.Second, Bulletin: old}})
	if silent := c.board.Current().Silent; len(silent) > 0 {
		t.Errorf("%v count as silent", silent)
	}
}

package core_test

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
)

func TestADelayedAnswerBringsNoOldBulletin(t *testing.T) {
	w := newWorld(t, powered(), "a", "b", "c")
	w.until(10*time.Second, "formed", func() bool { return w.allOnline(3) })
	var delayed event.Message
	w.sent = func(_ *node, m *event.Message) {
		if m.Lease != nil && m.Lease.Answer && delayed.Lease == nil {
			delayed = *m
		}
	}
	w.run(3 * time.Second)
	delayed.Lease.Bulletin.Failing = []event.FailedCall{{Node: "c", Device: "power"}}
	follower := w.nodes[delayed.To]
	follower.step(event.MessageReceived{Peer: delayed.From.Node, Message: delayed})
	for range 100 {
		if w.run(10 * time.Millisecond); len(follower.local.Failing) > 0 {
			t.Fatalf("%s shows the outdated %v", follower.name, follower.local.Failing)
		}
	}
}

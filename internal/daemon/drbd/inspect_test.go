package drbd

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestAStartEndsThePauseBetweenInspections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		daemon, mirror := newPair(t)
		pause := func() time.Duration {
			began := time.Now()
			New(daemon, slog.Default()).awaitNextInspection(t.Context(), []cluster.DRBDMirror{mirror}, nil)
			return time.Since(began)
		}
		if got := pause(); got != inspectionPause {
			t.Errorf("while the mirror is down, the pause lasts %s", got)
		}
		time.AfterFunc(time.Second, func() {
			start := cluster.HistoryEntry{Operation: "start", CallID: 1}
			daemon.Change(func(s *cluster.State, _ *event.Local) {
				s.Members = slices.Clone(s.Members)
				s.Members[0].History = []cluster.ResourceHistory{{ID: mirror.Resource, Operations: []cluster.HistoryEntry{start}}}
			})
		})
		if got := pause(); got != time.Second {
			t.Errorf("with a start after a second, the pause lasts %s", got)
		}
	})
}

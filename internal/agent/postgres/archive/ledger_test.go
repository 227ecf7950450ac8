package archive

import (
	"slices"
	"testing"

	"linuxha/internal/cluster/replication"
)

func TestTheLedgerFollowsRestores(t *testing.T) {
	l := ledger{Size: 16, History: replication.History{{Timeline: 1}}, Done: spans{{To: 160}}}
	for _, step := range []struct {
		timeline   uint32
		fork, done uint64
	}{{2, 40, 32}, {4, 100, 96}, {3, 20, 96}, {5, 200, 160}} {
		l.follow(replication.History{{Timeline: 1}, {Timeline: step.timeline, Start: step.fork}})
		if !slices.Equal(l.Done, spans{{To: step.done}}) {
			t.Errorf("after %+v: %v", step, l.Done)
		}
	}
	if got := l.describe(l.Done.gaps(l.inherited())); got != "00000001000000000000000A to 00000001000000000000000B" {
		t.Errorf("the gap is %s", got)
	}
}

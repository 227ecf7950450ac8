package core_test

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// TestWhatPeopleLearnOfTime: a node whose clock is wrong knows by how much, and when a
// cluster has quorum again it says for how long there was none.
func TestWhatPeopleLearnOfTime(t *testing.T) {
	w := newWorld(t, served(), "a", "b", "c")
	w.until(10*time.Second, "all online", func() bool { return w.allOnline(3) })
	w.nodes["b"].ahead = time.Hour
	w.until(5*time.Second, "b knows that its clock is wrong", func() bool { return w.nodes["b"].local.Apart.Round(time.Second) == -time.Hour })
	if apart := w.nodes["c"].local.Apart; apart.Abs() > time.Second {
		t.Errorf("c thinks that its clock is %v wrong", apart)
	}
	w.nodes["b"].ahead = 0
	for _, pair := range []string{"ab", "ac", "bc"} {
		w.isolate(pair[:1], pair[1:], true)
	}
	w.run(20 * time.Second)
	for _, pair := range []string{"ab", "ac", "bc"} {
		w.isolate(pair[:1], pair[1:], false)
	}
	w.until(10*time.Second, "it is said that there was no quorum", func() bool { return w.hasEvent("s without quorum") })
}

func TestAReturningNodeShowsQuorumOnlyWithTheCurrentState(t *testing.T) {
	w := newWorld(t, served(), "a", "b", "c")
	w.until(10*time.Second, "all online", func() bool { return w.allOnline(3) })
	cutOff := func(cut bool) {
		w.isolate("c", "a", cut)
		w.isolate("c", "b", cut)
	}
	cutOff(true)
	w.run(20 * time.Second)
	missed := w.nodes["a"].state.Index
	cutOff(false)
	c := w.nodes["c"]
	w.until(20*time.Second, "c has quorum", func() bool { return c.local.Quorate })
	if c.state.Index < missed {
		t.Errorf("c shows quorum at entry %d, and the others were at %d", c.state.Index, missed)
	}
}

func TestAQuickBootIsDatedFromTheLastHeartbeat(t *testing.T) {
	w := newWorld(t, served(), "a", "b", "c")
	w.until(10*time.Second, "all online", func() bool { return w.allOnline(3) })
	w.run(2 * time.Second)
	crashed := w.wall()
	w.nodes["c"].crash()
	w.run(600 * time.Millisecond)
	w.nodes["c"].start()
	w.run(3 * time.Second)
	spans := w.nodes["a"].state.Chronicle.Node("c").Spans
	i := slices.IndexFunc(spans, func(s cluster.Span) bool { return s.State == string(cluster.NodeLost) })
	if i < 0 || spans[i].From.Sub(crashed).Abs() > 200*time.Millisecond {
		t.Errorf("c crashed at %v, and its record is %+v", crashed, spans)
	}
}

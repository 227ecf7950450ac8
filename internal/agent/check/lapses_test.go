package check

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func TestALapseEnclosesTheFault(t *testing.T) {
	s := newSite(t, cluster.Check{OnFail: "withdraw"}, cluster.Finding{})
	s.do(t.Context(), "monitor", cluster.CodeOK)
	plugintest.Await(t, "it passes", func() bool { return s.asked.Load() > 1 })
	var whole Lapse
	await := func(what string, condition func() bool) {
		plugintest.Await(t, what, func() bool {
			for _, l := range s.Lapses("web") {
				if l.Site == "" {
					whole = l
				}
			}
			return condition()
		})
	}
	s.code.Store(http.StatusBadGateway)
	broken := time.Now()
	await("the failure is confirmed", func() bool { return whole.Confirmed && whole.IsOpen() })
	repaired := time.Now()
	s.code.Store(http.StatusOK)
	await("it has recovered", func() bool { return !whole.IsOpen() })
	encloses := !whole.Passed.After(broken) && !whole.Recovered.Before(repaired)
	if !encloses || !whole.Last.After(whole.First) || whole.Interrupted {
		t.Errorf("the fault lasted from %v to %v, and the lapse is %+v", broken, repaired, whole)
	}

	s.code.Store(http.StatusBadGateway)
	await("it fails again", func() bool { return whole.IsOpen() })
	s.do(t.Context(), "stop", cluster.CodeOK)
	await("the stop ends the lapse", func() bool { return whole.Interrupted && !whole.IsOpen() })
}

func TestARecoveryDoesNotWaitForTheInterval(t *testing.T) {
	s := newSite(t, cluster.Check{OnFail: "withdraw"}, cluster.Finding{})
	c := (*s.checks.Load())[0]
	c.Interval = 4 * time.Second
	s.checks.Store(&[]cluster.Check{c})
	s.code.Store(http.StatusBadGateway)
	s.do(t.Context(), "monitor", cluster.CodeOK)
	isFailing := func(l Lapse) bool { return l.Confirmed && l.IsOpen() }
	plugintest.Await(t, "the failure is confirmed", func() bool { return slices.ContainsFunc(s.Lapses("web"), isFailing) })

	s.code.Store(http.StatusOK)
	s.mu.Lock()
	i := slices.Collect(maps.Values(s.instances["web"]))[0]
	w := &watch{tracker: i.watches[c].tracker, lapse: new(*i.watches[c].lapse), failsCheaply: true}
	s.mu.Unlock()
	regular := time.Now().Add(time.Hour)
	if next := s.timeRecovery(t.Context(), i, w, regular); !next.Before(regular) {
		t.Error("a probe has passed, and the next regular one is not brought forward")
	}
}

func TestAStalledVolumeIsALapse(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.do(t.Context(), "monitor", cluster.CodeOK)
	s.frozen.Store(true)
	s.code.Store(http.StatusBadGateway)
	isStall := func(l Lapse) bool { return l.Confirmed && l.IsOpen() && strings.Contains(l.Reason, "other copy") }
	plugintest.Await(t, "the stall counts", func() bool { return slices.ContainsFunc(s.Lapses("web"), isStall) })
}

func TestASlowCheckProlongsNoLapse(t *testing.T) {
	at := func(seconds float64) time.Time {
		return time.Unix(100, 0).Add(time.Duration(seconds * float64(time.Second)))
	}
	w := &watch{tracker: newTracker(cluster.Check{Command: "slow"}, cluster.Finding{}), lapse: &Lapse{}}
	w.followLapse(at(0), at(1), outcome{verdict: passed})
	w.followLapse(at(2), at(5), outcome{verdict: failed})
	if !w.lapse.First.Equal(at(3)) {
		t.Errorf("a probe that needs 1 s has begun at 2 s, and proves a failure from %v", w.lapse.First.Sub(at(0)))
	}
	if !w.lapse.Last.Equal(at(4)) {
		t.Errorf("a probe that needs 1 s has timed out at 5 s, and proves a failure until %v", w.lapse.Last.Sub(at(0)))
	}
	w.followLapse(at(5), at(8), outcome{verdict: passed})
	if !w.lapse.Last.Equal(at(6.5)) {
		t.Errorf("it has passed at 8 s, and proves a failure until %v", w.lapse.Last.Sub(at(0)))
	}
}

func TestASlowPassBeforeAnOverloadWidensNoRange(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	w := &watch{tracker: newTracker(cluster.Check{Command: "true"}, cluster.Finding{}), lapse: &Lapse{}}
	w.followLapse(at(0), at(10), outcome{verdict: passed})
	w.followLapse(at(2000), at(4000), outcome{verdict: passed})
	w.followLapse(at(4000), at(7000), outcome{verdict: failed})
	if unproven := at(7000).Sub(w.lapse.Last); unproven > 100*time.Millisecond {
		t.Errorf("a probe that usually needs 10 ms has timed out, and proves nothing of its last %v", unproven)
	}
}

func TestAFaultMayBeginBeforeTheLastPassArrives(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	w := &watch{tracker: newTracker(cluster.Check{Command: "true", Interval: time.Second}, cluster.Finding{}), lapse: &Lapse{}}
	w.followLapse(at(0), at(200), outcome{verdict: passed})
	w.followLapse(at(1000), at(1010), outcome{verdict: failed})
	if !w.lapse.Passed.Equal(at(0)) {
		t.Errorf("a probe from 0 to 200 ms proves that it served until %v", w.lapse.Passed.Sub(at(0)))
	}
}

func TestAllPagesMustFailAtOnce(t *testing.T) {
	at := func(n int64) time.Time { return time.Unix(n, 0) }
	early := Lapse{Passed: at(1), First: at(2), Last: at(8), Recovered: at(9), Confirmed: true}
	overlapping := Lapse{Passed: at(4), First: at(5), Last: at(20), Confirmed: true}
	want := Lapse{Passed: at(4), First: at(5), Last: at(8), Recovered: at(9), Confirmed: true}
	if got, overlap := commonLapse([]Lapse{early, overlapping}); !overlap || got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for _, other := range []Lapse{{}, {Passed: at(10), First: at(11), Last: at(12)}} {
		if got, overlap := commonLapse([]Lapse{early, other}); overlap {
			t.Errorf("beside %+v, got %+v", other, got)
		}
	}
}

func TestPagesThatTakeTurnsDateTheirCommonLapse(t *testing.T) {
	at := func(n int64) time.Time { return time.Unix(n, 0) }
	var pages []Lapse
	for turn := range int64(3) {
		pages = append(pages, Lapse{Passed: at(1 + turn), First: at(4 + turn), Last: at(19 + turn), Recovered: at(22 + turn)})
	}
	want := Lapse{Passed: at(3), First: at(4), Last: at(21), Recovered: at(22)}
	if got, overlap := commonLapse(pages); !overlap || got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAHungMonitorIsALapseWithoutItsWords(t *testing.T) {
	s := newSite(t, cluster.Check{}, cluster.Finding{})
	s.do(t.Context(), "watch", cluster.CodeOK)
	op := operation("watch")
	op.Timeout = 10 * time.Millisecond
	s.Around(t.Context(), op, func(ctx context.Context) event.Result {
		ctx, cancel := context.WithTimeout(ctx, op.Timeout)
		defer cancel()
		<-ctx.Done()
		return event.Result{Code: cluster.CodeError, Reason: "no answer to the password hunter2"}
	})
	lapses := s.Lapses("web")
	if len(lapses) != 1 || lapses[0].Reason != cluster.MonitorHung || !lapses[0].Passed.Before(lapses[0].First) {
		t.Errorf("got %+v", lapses)
	}
}

func TestOneProbeProvesAnOutageDuringARestart(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	for _, isExpected := range []bool{false, true} {
		for name, second := range map[string]verdict{"a failure": failed, "a stall": passed} {
			w := &watch{tracker: newTracker(cluster.Check{Command: "true", Interval: time.Second}, cluster.Finding{}), lapse: &Lapse{}}
			w.followLapse(at(0), at(10), outcome{verdict: passed})
			w.followLapse(at(1000), at(3000), outcome{verdict: second, isExpected: isExpected})
			w.followLapse(at(3000), at(3010), outcome{verdict: passed, isExpected: isExpected})
			if w.lapse.Confirmed != isExpected || w.lapse.IsOpen() {
				t.Errorf("%s, expected: %t: got %+v", name, isExpected, w.lapse)
			}
			if isExpected && (!w.lapse.Passed.Equal(at(0)) || w.lapse.Recovered.Before(at(3000))) {
				t.Errorf("%s from 1 to 3 s is not within %+v", name, w.lapse)
			}
		}
	}
}

func TestALateErrorProvesNothingAboutLaterRequests(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	w := &watch{tracker: newTracker(cluster.Check{Command: "true"}, cluster.Finding{}), lapse: &Lapse{}}
	w.followLapse(at(0), at(10), outcome{verdict: passed})
	w.followLapse(at(1000), at(3000), outcome{verdict: failed, answered: true})
	if !w.lapse.Last.Equal(at(1000)) {
		t.Errorf("a request at 1 s has got its error at 3 s, and proves a failure until %v", w.lapse.Last.Sub(at(0)))
	}
}

func TestTwoRestartsOfAPartAreTwoLapses(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	w := &watch{tracker: newTracker(cluster.Check{Command: "true"}, cluster.Finding{State: cluster.CheckFailed}), lapse: &Lapse{}}
	w.followLapse(at(0), at(10), outcome{verdict: failed, isExpected: true})
	w.followLapse(at(1000), at(1010), outcome{verdict: passed, isExpected: true})
	if !w.lapse.Recovered.Equal(at(1010)) {
		t.Errorf("a pass at 1010 ms has not ended the lapse %+v", *w.lapse)
	}
	w.followLapse(at(2000), at(2010), outcome{verdict: failed, isExpected: true})
	if !w.lapse.First.Equal(at(2000)) || !w.lapse.Confirmed {
		t.Errorf("a failure at 2000 ms has not begun the lapse %+v", *w.lapse)
	}
}

func TestAProbeThatHangsAcrossARestartProvesNothingAfterIt(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(100_000 + ms) }
	w := &watch{tracker: newTracker(cluster.Check{Command: "true"}, cluster.Finding{}), lapse: &Lapse{}}
	w.followLapse(at(0), at(3000), outcome{verdict: failed, restarted: at(1500)})
	if !w.lapse.Last.Equal(at(1500)) {
		t.Errorf("a part was restarted at 1.5 s, and the probe proves a failure until %v", w.lapse.Last.Sub(at(0)))
	}
}

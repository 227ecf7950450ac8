package check

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// TestTracker gives one outcome a second: + passes, - fails, w warns, l is late, s stalls. After each, the
// instance is . healthy, w warned of, ? new, s starting, u unhealthy, or R to be recovered.
func TestTracker(t *testing.T) {
	unhealthy := cluster.Finding{State: cluster.CheckFailed, Reason: "earlier"}
	for _, c := range []struct {
		name, outcomes, want string
		check, beside        cluster.Check
		last                 cluster.Finding
		start                time.Duration
	}{
		{name: "fall and rise", outcomes: "--+---+-++", want: ".....Ruuu."},
		{name: "withdraw", check: cluster.Check{OnFail: "withdraw"}, outcomes: "----++", want: "..uuu."},
		{name: "a slow start", start: time.Minute, outcomes: "-----+--", want: "?ssss..."},
		{name: "a start that is given up on", start: 2 * time.Second, outcomes: "-----", want: "?suuR"},
		{name: "withdraw does not get the start's time", check: cluster.Check{OnFail: "withdraw"}, start: time.Minute, outcomes: "----", want: "?ssu"},
		{name: "a page beside a liveness check does", check: cluster.Check{HTTP: "/", OnFail: "withdraw"}, beside: cluster.Check{HTTP: "/", Status: "100-599"}, start: time.Minute, outcomes: "-----+", want: "?ssss."},
		{name: "a restart", last: unhealthy, start: time.Minute, outcomes: "----+", want: "uuuu."},
		{name: "a new daemon counts for itself", last: unhealthy, outcomes: "--++", want: "uuu."},
		{name: "a disk error", check: cluster.Check{Path: "/"}, outcomes: "w+-", want: "w.R"},
		{name: "slow errors", check: cluster.Check{Path: "/", Fall: 2}, outcomes: "l-l-", want: "wwwR"},
		{name: "a slow write ends no start", check: cluster.Check{Path: "/"}, start: time.Minute, outcomes: "ll+", want: "?s."},
		{name: "a stall", check: cluster.Check{Path: "/"}, outcomes: "wss-", want: "wuuR"},
	} {
		now, got := time.Unix(1, 0), ""
		x := newTracker(c.check, c.last)
		if c.start > 0 {
			x.start(now, startTime(c.check, []cluster.Check{c.check, c.beside}, c.start))
		}
		for _, o := range c.outcomes {
			x.add(now, outcome{verdict: map[rune]verdict{'w': warned, 'l': slow, 's': stalled, '-': failed}[o], reason: "why"})
			switch now = now.Add(time.Second); {
			case x.needsDecision():
				got += "R"
			case x.finding.State == "" && !x.healthy():
				got += "?"
			default:
				got += map[cluster.CheckState]string{"": ".", cluster.CheckWarns: "w", cluster.CheckStarting: "s", cluster.CheckFailed: "u"}[x.finding.State]
			}
		}
		if got != c.want {
			t.Errorf("%s: %s gives %s, want %s", c.name, c.outcomes, got, c.want)
		}
	}
}

func TestARestartThatHelpsOnlyBrieflyIsFutile(t *testing.T) {
	for passes, want := range map[int]bool{0: true, 2: true, 12: false} {
		now, x := time.Unix(1, 0), newTracker(cluster.Check{}, cluster.Finding{State: cluster.CheckFailed})
		x.start(now, time.Minute)
		for range passes {
			now = now.Add(time.Second)
			x.add(now, outcome{})
		}
		if got := x.isFutile(now); got != want {
			t.Errorf("after %d passes: %v", passes, got)
		}
	}
}

func TestOnlyACheckThatRestartsNothingFallsEarly(t *testing.T) {
	const outcomes = "+---++"
	for _, c := range []struct {
		check cluster.Check
		want  string
	}{
		{cluster.Check{HTTP: "/", OnFail: "withdraw"}, "[7s 500ms 7s 7s 500ms 7s]"},
		{cluster.Check{HTTP: "/", Rise: 6}, "[7s 7s 7s 7s 7s 7s]"},
		{cluster.Check{HTTP: "/"}, "[7s 7s 7s 7s 500ms 7s]"},
		{cluster.Check{Command: "true", OnFail: "withdraw"}, "[7s 7s 7s 7s 500ms 7s]"},
	} {
		c.check.Interval, c.check.Fall = 7*time.Second, 2
		now, x := time.Unix(1, 0), newTracker(c.check, cluster.Finding{})
		var pauses []time.Duration
		for _, o := range outcomes {
			x.add(now, outcome{verdict: map[rune]verdict{'-': failed}[o]})
			pauses = append(pauses, x.pause(now))
		}
		if got := fmt.Sprint(pauses); got != c.want {
			t.Errorf("%+v: %s, want %s", c.check, got, c.want)
		}
	}
}

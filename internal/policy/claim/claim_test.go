package claim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

// world has two nodes, and a provider whose calls take no time.
type world struct {
	now    time.Time
	a, b   *Schedule
	routed *Schedule
	down   bool // every call fails
	blind  bool // verify fails
	inert  bool // claims succeed without an effect
	claims []int64
}

func newWorld(verify string) *world {
	c := Config{Claim: "claim", Verify: verify, Timeout: 30 * time.Second, Interval: 10 * time.Second}
	return &world{now: time.Unix(0, 0), a: &Schedule{Config: c}, b: &Schedule{Config: c}}
}

func (w *world) pass(seconds int) {
	for range 10 * seconds {
		for _, s := range []*Schedule{w.a, w.b} {
			for c, at := s.Next(w.now); c != "" && !at.After(w.now); c, at = s.Next(w.now) {
				s.Done(c, w.now, w.now, w.call(s, c))
			}
		}
		w.now = w.now.Add(100 * time.Millisecond)
	}
}

func (w *world) call(s *Schedule, c Command) Result {
	if c == Claim {
		w.claims = append(w.claims, w.now.Unix())
	}
	switch {
	case w.down, w.blind && c == Verify:
		return Result{Error: "exited with 1"}
	case c == Claim && !w.inert:
		w.routed = s
	}
	return Result{Elsewhere: c == Verify && w.routed != s}
}

func (w *world) expect(t *testing.T, what string, holds bool) {
	t.Helper()
	if !holds {
		t.Fatalf("not true: %s\nclaims at %v\na: %+v\nb: %+v", what, w.claims, w.a.Memory, w.b.Memory)
	}
}

func TestALateClaimIsCorrected(t *testing.T) {
	for verify, want := range map[string]string{"": "[0 30]", "verify": "[0 6]"} {
		w := newWorld(verify)
		w.a.Take(w.now)
		w.pass(5)
		w.routed = w.b
		w.pass(300)
		w.expect(t, "claims at "+want, fmt.Sprint(w.claims) == want && w.routed == w.a && w.a.Delivered && w.a.Failure == "")
	}
}

func TestAnOutageLeavesAServingHolderAlone(t *testing.T) {
	for _, verify := range []string{"", "verify"} {
		w := newWorld(verify)
		w.a.Take(w.now)
		w.pass(1)
		w.down = true
		w.a.Doubt(w.now)
		w.pass(300)
		w.expect(t, "it is only reported", w.a.Delivered && !w.a.Unfit && w.a.Failure+w.a.Unverified != "")
		w.a.Release()
		w.a.Take(w.now)
		w.pass(300)
		w.expect(t, "a restart of the resource changes nothing", !w.a.Unfit && w.a.Failure != "")
		w.down = false
		w.pass(11)
		w.expect(t, "it recovers", w.a.Delivered && w.a.Failure+w.a.Unverified == "")
	}
}

func TestAFailedTakeoverGivesWay(t *testing.T) {
	for _, verify := range []string{"", "verify"} {
		w := newWorld(verify)
		w.down = true
		w.b.Superseded()
		w.a.Superseded()
		w.a.Take(w.now)
		w.pass(2)
		w.expect(t, "it tries again first", !w.a.Unfit && w.a.Failure != "")
		w.pass(2)
		w.a.Release()
		w.b.Take(w.now)
		w.pass(600)
		w.expect(t, "neither is better", w.a.Unfit && w.b.Unfit)
		w.down = false
		w.pass(11)
		w.expect(t, "the holder recovers first", w.b.Delivered && !w.b.Unfit && w.a.Unfit)
		w.pass(30)
		w.expect(t, "only verify shows the spare's recovery", w.a.Unfit == (verify == ""))
	}
}

func TestAClaimWithoutEffectFails(t *testing.T) {
	w := newWorld("verify")
	w.inert = true
	w.a.Take(w.now)
	w.pass(29)
	w.expect(t, "it may yet act", !w.a.Delivered && w.a.Failure == "")
	w.pass(3)
	w.expect(t, "it has failed", w.a.Unfit && strings.Contains(w.a.Failure, "elsewhere"))
}

func TestCompetingHoldersBackOff(t *testing.T) {
	for _, verify := range []string{"", "verify"} {
		w := newWorld(verify)
		w.a.Take(w.now)
		w.b.Take(w.now)
		for range 600 {
			w.a.Doubt(w.now) // advertisements pass in one direction
			w.pass(1)
		}
		w.expect(t, "about one claim a minute each", len(w.claims) < 35 && !w.a.Unfit && !w.b.Unfit)
		w.pass(10)
		w.routed = w.b
		w.b.Release()
		w.a.Doubt(w.now)
		w.pass(3)
		w.expect(t, "the winner claims at once", w.routed == w.a && w.a.Failure == "")
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"claim=a;verify=b;claim_timeout=1m": "", "verify=b": "verify", "claim=a 'b": "claim", "claim= ": "claim",
		"claim=a;claim_timeout=0": "claim_timeout", "claim=a;verify_interval=5": "verify_interval",
	} {
		var params []cluster.NVPair
		for pair := range strings.SplitSeq(text, ";") {
			name, value, _ := strings.Cut(pair, "=")
			params = append(params, cluster.NVPair{Name: name, Value: value})
		}
		if _, bad, err := Parse(params); bad != want {
			t.Errorf("%s: %q: %v", text, bad, err)
		}
	}
}

func TestAPartitionIsCorrectedWithoutAWorkingVerify(t *testing.T) {
	for _, verify := range []string{"", "verify"} {
		w := newWorld(verify)
		w.a.Take(w.now)
		w.pass(100)
		w.blind, w.routed = true, w.b
		w.a.Partitioned(w.now, true)
		w.pass(61)
		w.expect(t, "the rival need not return", w.routed == w.a)
		w.routed = w.b
		w.a.Partitioned(w.now, false)
		w.pass(1)
		w.expect(t, "it claims when the partition ends", w.routed == w.a)
	}
}

func TestAHolderStaysUnlessTheAddressIsKnownToBeElsewhere(t *testing.T) {
	w := newWorld("verify")
	w.down, w.routed = true, w.a
	w.a.Take(w.now)
	w.pass(100)
	w.expect(t, "a boot during an outage moves nothing", !w.a.Unfit && w.a.Failure != "")
}

func TestASpareAwaitsAnAnswerOfVerify(t *testing.T) {
	w := newWorld("verify")
	w.expect(t, "before the first run", w.b.AwaitsVerify() && !newWorld("").b.AwaitsVerify())
	w.down = true
	w.pass(1)
	w.expect(t, "after a single failure", w.b.AwaitsVerify())
	w.down = false
	w.pass(11)
	w.b.Release()
	w.expect(t, "not after an answer", !w.b.AwaitsVerify())
}

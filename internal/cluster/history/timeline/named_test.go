package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestOneInterruptionIsOneOutage(t *testing.T) {
	const withAddress = `
resource "vip" { agent = "ocf:heartbeat:IPaddr2" }
colocation "web-with-vip" {
  resource = "web"
  with     = "vip"
  score    = infinity
}`
	for name, c := range map[string]struct {
		play           func(*story)
		outages, moves string
	}{
		"a site fails on both nodes": {func(s *story) {
			s.checks(20, "b", cluster.CheckFailed)
			s.checks(21, "a", cluster.CheckFailed)
			s.checks(30, "a", "")
		}, "front unplanned 21+9", ""},
		"a VRRP address moves": {func(s *story) {
			s.holds(20, "a")
			s.holds(21, "b", "ip")
		}, "front unplanned 20+1", "front has moved from a to b"},
		"the new holder reports first": {func(s *story) {
			s.holds(20, "b", "ip")
			s.holds(21, "a")
		}, "", "front has moved from a to b"},
		"a server moves with its address": {func(s *story) {
			s.run(21, "stop web a")
			s.run(22, "stop vip a")
			s.run(24, "start vip b")
			s.run(26, "start web b")
		}, "web planned 20+6", "web has moved from a to b"},
		"a server restarts behind its address": {func(s *story) {
			s.run(21, "stop web a")
			s.run(23, "start web a")
		}, "web planned 20+3", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := beginSite(t)
			s.configure(10, services+site+withAddress)
			s.run(10, "start vip a")
			c.play(s)
			var outages, moves []string
			for _, o := range ReadNamed(s.state, epoch, second(100), second(100), time.Time{}).Outages {
				kind := map[bool]string{true: "planned", false: "unplanned"}[o.Planned]
				outages = append(outages, fmt.Sprintf("%s %s %.0f+%.0f", o.Service, kind, o.Began.Sub(epoch).Seconds(), o.Took.Seconds()))
			}
			if got := strings.Join(outages, ", "); got != c.outages {
				t.Errorf("the outages are %q, want %q", got, c.outages)
			}
			counted := 0
			for _, a := range NamedAvailabilities(s.state, epoch, second(100), time.Time{}) {
				counted += a.Planned.Count + a.Unplanned.Count
			}
			if counted != len(outages) {
				t.Errorf("the availability counts %d outages, want %d", counted, len(outages))
			}
			for _, e := range s.state.Events {
				if e.Kind == "service" {
					moves = append(moves, e.Text)
				}
			}
			if got := strings.Join(moves, ", "); got != c.moves {
				t.Errorf("the events are %q, want %q", got, c.moves)
			}
		})
	}
}

func TestTheTotalOfOutages(t *testing.T) {
	outage := func(from, to int, why string) EndedOutage {
		return EndedOutage{Outage: Outage{Began: second(from), Took: second(to).Sub(second(from)), Why: why}}
	}
	all := []EndedOutage{outage(0, 100, "known"), outage(110, 190, "a was lost"), outage(180, 192, "overlapping"), outage(200, 203, "moved")}
	if total, count := Total(all, second(100)); total.Took != 85*time.Second || total.Why != "a was lost" || count != 3 {
		t.Errorf("got %+v of %d outages", total, count)
	}
}

func TestATotalIncludesThePlannedBeginningOfAnOutage(t *testing.T) {
	all := []EndedOutage{
		{Outage{Began: second(1), Took: time.Second, Planned: true}},
		{Outage{Began: second(10), Took: 2 * time.Second, Planned: true}},
		{Outage{Began: second(12), Took: 10 * time.Second}},
	}
	if total, count := Total(all, second(12)); total.Took != 12*time.Second || count != 2 {
		t.Errorf("got %v in %d outages", total.Took, count)
	}
}

func TestATotalIncludesTheFailureBeforeAMove(t *testing.T) {
	all := []EndedOutage{
		{Outage{Began: second(1), Took: 7 * time.Second}},
		{Outage{Began: second(8), Took: 19 * time.Second, Planned: true}},
	}
	if total, count := Total(all, second(9)); total.Took != 26*time.Second || count != 2 {
		t.Errorf("got %v in %d outages", total.Took, count)
	}
}

package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/core/event"
)

// Faults that are common to all nodes must not be made worse by their recovery.

// siteStops returns the hosts that begin to stop the site from now on, in order.
func (s *stage) siteStops() *[]int {
	stops := new([]int)
	s.onOperation = func(h *Host, op *event.Operation) {
		if op.Name == siteName && op.Action == "stop" {
			*stops = append(*stops, h.index+1)
		}
	}
	return stops
}

func TestADeadBackendRestartsOneSpareOnce(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		play(t, site(nodes), func(s *stage) {
			stops := s.siteStops()
			s.beginCommon(Fault{Kind: deadBackend, For: time.Minute})
			s.pass(50)
			s.wantHealth(1, client.LevelFailing, "unhealthy")
			s.pass(30)
			if !slices.Equal(*stops, []int{2}) {
				s.t.Errorf("%v: stopped on %v, while n1 holds the address", s, *stops)
			}
		})
	}
}

func TestRestartsGoOnIfTheFirstOneHelps(t *testing.T) {
	play(t, site(3), func(s *stage) {
		stops := s.siteStops()
		s.beginCommon(Fault{Kind: siteHangs})
		s.await(60, "no instance hangs", func() bool {
			if len(s.truth.Owners(siteName)) < 2 {
				s.t.Fatalf("%v: two instances are stopped at once", s)
			}
			return len(*stops) == 3 && len(s.truth.Owners(siteName)) == 3
		})
		if !slices.Equal(*stops, []int{2, 3, 1}) {
			s.t.Errorf("%v: stopped on %v, while n1 holds the address", s, *stops)
		}
	})
}

func TestASiteReturnsAfterItsFileIsRepaired(t *testing.T) {
	play(t, site(2), func(s *stage) {
		ops := s.begun(1)
		s.beginCommon(Fault{Kind: badFile, For: 2 * time.Minute})
		s.pass(119)
		if starts := len(*ops) / 2; s.has(1, siteName) || starts < 8 || starts > 20 {
			s.t.Errorf("%v: %d attempts in two minutes", s, starts)
		}
		if n := strings.Count(fmt.Sprint(s.agreedState().Events), "failed on n1: did not come up"); n != 3 {
			s.t.Errorf("%v: %d events of failed starts", s, n)
		}
		s.await(15, "both serve again", func() bool { return s.servesSite(1)() && s.servesSite(2)() })
	})
}

func TestAMissingProgramOfASiteIsRetried(t *testing.T) {
	play(t, site(2), func(s *stage) {
		s.agent = append(s.agent, agentTrouble{host: 0, action: "start", fault: agentNotInstalled, until: s.now + time.Minute})
		s.host(1).agents.die(siteName)
		s.await(15, "the second start succeeds", func() bool { return len(s.agent) == 0 && s.has(1, siteName) })
	})
}

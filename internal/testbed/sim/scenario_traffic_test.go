package sim

import (
	"slices"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// The check "better" judges each move of a VRRP address in these scenarios.

// holderAndSpare returns the two hosts of a site.
func (s *stage) holderAndSpare() (holder, spare *Host) {
	if s.host(1).holdsAddress() {
		return s.host(1), s.host(2)
	}
	return s.host(2), s.host(1)
}

func (s *stage) staysOn(h *Host, seconds float64) {
	s.t.Helper()
	s.never(seconds, "the address leaves "+h.name, func() bool { return !h.holdsAddress() })
}

func (s *stage) breakBlogEverywhere() {
	holder, _ := s.holderAndSpare()
	s.World.begin(Fault{Kind: blogFailsEverywhere, For: time.Hour})
	s.staysOn(holder, 10)
}

func TestAPageThatFailsEverywhereHidesNoOther(t *testing.T) {
	playAdministered(t, func(s *stage) {
		s.breakBlogEverywhere()
		holder, spare := s.holderAndSpare()
		holder.siteFaults[shopFails] = 1
		s.await(8, "the address moves", spare.holdsAddress)
		s.pass(1)
		spare.siteFaults[shopFails] = 1
		s.staysOn(spare, 15)
	})
}

func TestSharedFaultsMoveNothing(t *testing.T) {
	playAdministered(t, func(s *stage) {
		holder, _ := s.holderAndSpare()
		for range 20 {
			s.World.begin(Fault{Kind: blogFailsEverywhere, For: s.between(time.Second, 6*time.Second)})
			s.staysOn(holder, 8.3)
		}
	})
}

func TestOverloadMovesOnceAndRestartsNothing(t *testing.T) {
	playAdministered(t, func(s *stage) {
		stops := s.siteStops()
		holder, spare := s.holderAndSpare()
		s.common.overloaded = true
		s.await(8, "the address moves", spare.holdsAddress)
		s.staysOn(spare, 300)
		state := s.agreedState()
		report := cluster.ReportedChecks(state, state.Member(spare.name), siteName)
		if len(*stops) > 0 || !report.Result(allPages[0].key).Load {
			s.t.Errorf("%v: stopped on %v, and reported as %+v", s, *stops, report)
		}
		spare.agents.active[siteName].check.hangs = true
		s.await(8, "the address leaves a server that hangs", holder.holdsAddress)
		s.await(45, "that is restarted", func() bool { return slices.Contains(*stops, spare.index+1) })
		s.common.overloaded = false
	})
}

// The blog is the one page that answers under load. Without it, no passing page prevents a restart.
func TestOverloadRestartsNothingWhenNoPagePasses(t *testing.T) {
	playAdministered(t, func(s *stage) {
		s.breakBlogEverywhere()
		stops := s.siteStops()
		_, spare := s.holderAndSpare()
		s.common.overloaded = true
		s.await(8, "the address moves", spare.holdsAddress)
		s.never(120, "the site is restarted", func() bool { return len(*stops) > 0 })
		s.common.overloaded = false
	})
}

func TestAFailedClaimRanksBelowAFailedPage(t *testing.T) {
	for _, fenced := range []bool{false, true} {
		world := shape(2)
		world.Resources, world.Group, world.Stateless, world.Admin = 0, 0, true, &Administered{Claimed: true, Fenced: fenced}
		play(t, world, func(s *stage) {
			s.pass(6)
			holder, spare := s.holderAndSpare()
			holder.siteFaults[blogFails] = 1
			s.await(8, "the address moves", spare.holdsAddress)
			spare.siteFaults[claimFails] = 1
			s.await(8, "the address returns", holder.holdsAddress)
			s.staysOn(holder, 20)
		})
	}
}

func TestAPageThatFailsEverywhereHaltsNoWorkflow(t *testing.T) {
	playAdministered(t, func(s *stage) {
		s.breakBlogEverywhere()
		s.request(askApply, "1", 1)
		s.awaitVersion(30, 1)
		s.pass(10)
		s.host(1).order(client.Order{Do: "reboot"})
		s.await(120, "both have rebooted", func() bool { return s.host(1).boots > 1 && s.host(2).boots > 1 })
	})
}

func TestAPlannedStopKeepsEachPage(t *testing.T) {
	playAdministered(t, func(s *stage) {
		s.host(1).siteFaults[blogFails], s.host(2).siteFaults[shopFails] = 1, 1
		s.pass(10)
		s.host(1).order(client.Order{Do: "standby", Node: "n1", IfSafe: true})
		s.never(5, "n1 stops the only shop", func() bool { return !s.has(1, siteName) })
		s.host(1).siteFaults[shopFails] = 1
		s.pass(10)
		s.host(1).order(client.Order{Do: "standby", Node: "n1", IfSafe: true})
		s.await(5, "the worse node leaves", func() bool { return !s.has(1, siteName) })
	})
}

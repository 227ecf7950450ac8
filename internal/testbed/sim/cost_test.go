package sim

import (
	"testing"
	"time"

	"linuxha/internal/core/event"
)

// cost is the work of all nodes together. The limits in this file are about a tenth above the counts.
type cost struct{ turns, messages, writes, plans int }

func (c *cost) add(_ *Host, r *event.Ready) {
	c.turns++ // each heartbeat causes one
	c.messages += len(r.Messages)
	if r.Persist != nil {
		c.writes++
	}
	if r.Schedule != nil {
		c.plans++
	}
	if r.Preview != nil {
		c.plans++
	}
}

func (s *stage) costsAtMost(limit cost, what string, play func()) {
	var used cost
	s.observe = used.add
	play()
	s.observe = nil
	s.t.Logf("%s: %+v", what, used)
	if used.turns > limit.turns || used.messages > limit.messages || used.writes > limit.writes || used.plans > limit.plans {
		s.t.Errorf("%s exceeds its limit of %+v", what, limit)
	}
}

// atRest returns a settled cluster whose service runs on the leader, or on another host.
func atRest(t *testing.T, hosts int, onLeader bool) (s *stage, serving int) {
	world := shape(hosts)
	world.Seed, world.Resources, world.Group, world.FenceTime = 1000, 1, 0, 20*time.Millisecond
	s = newStage(t, world)
	s.form()
	serving = s.leader()
	if !onLeader {
		serving = serving%hosts + 1
	}
	s.wish(s.leader(), moveTo(s.host(serving).name))
	s.await(60, "the service has moved", func() bool { return s.owns(serving) && !s.changing() })
	s.pass(30)
	return s, serving
}

func TestCostOfAnIdleMinute(t *testing.T) {
	s, _ := atRest(t, 3, false)
	s.costsAtMost(cost{turns: 11_000, messages: 1020, writes: 20}, "three nodes", func() { s.pass(60) })
	s, _ = atRest(t, 20, false)
	s.costsAtMost(cost{turns: 320_000, messages: 9900, writes: 132}, "twenty nodes", func() { s.pass(60) })
}

func TestCostOfAFailover(t *testing.T) {
	for _, c := range []struct {
		what     string
		onLeader bool
		limit    cost
	}{
		{"a follower's crash", false, cost{turns: 490, messages: 143, writes: 23, plans: 2}},
		{"the leader's crash", true, cost{turns: 490, messages: 128, writes: 24, plans: 2}},
	} {
		s, serving := atRest(t, 3, c.onLeader)
		s.costsAtMost(c.limit, c.what, func() {
			s.crash(serving)
			s.pass(5)
		})
		if !s.served() {
			t.Errorf("no host has taken over after %s", c.what)
		}
	}
}

package sim

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// While the speakers are stopped, the address has no backup. So they must not wait for other work.
func TestTheSpeakersOfAMovedAddressReturnBesideASlowStart(t *testing.T) {
	withSite := shape(3)
	withSite.Stateless = true
	play(t, withSite, func(s *stage) {
		owner := s.hosts[slices.IndexFunc(s.hosts, func(h *Host) bool { return h.agents.active["r1"] != nil })]
		s.agent = append(s.agent, agentTrouble{host: owner.index, action: "start", fault: agentHangs, until: s.now + seconds(10)})
		owner.agents.die("r1")
		s.pass(2)
		ops := s.begun(1)
		move := cluster.Move{Resource: addressName, Node: "n3"}
		if r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Move: &move}}}); r.Err != nil {
			t.Fatal(r.Err)
		}
		s.await(5, "the speakers have stopped, and run again", func() bool {
			return len(*ops) == 2 && len(s.truth.Owners(addressName)) == 3
		})
		s.wantBegun(ops, "stop vip", "start vip")
	})
}

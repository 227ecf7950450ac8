package sim

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Settings that safety rests on: the scheduler, the log and a node by itself must read the
// same in a configuration, wherever it says so.

// configure changes the configuration, as one that an earlier version has stored: nothing
// of it is refused.
func (s *stage) configure(change func(c *cluster.Config)) {
	s.t.Helper()
	s.await(20, "a format in which all is read", func() bool { return s.leader() > 0 && s.host(s.leader()).daemon.state.FormatInUse() >= 2 })
	c := s.host(s.leader()).daemon.state.Config
	change(&c)
	if r := s.wish(s.leader(), event.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: c}}}}); r.Err != nil {
		s.t.Fatalf("%v: %v", s, r.Err)
	}
}

// sometimes puts blocks of options under a condition that always holds.
func sometimes(sets []cluster.AttrSet) []cluster.AttrSet {
	for i := range sets {
		sets[i].Rule = &cluster.Rule{Conditions: []cluster.Condition{{Date: &cluster.DateExpr{Operation: "gt", Start: "2000-01-01"}}}}
	}
	return sets
}

// runs waits until an instance runs, and returns the number of its host.
func (s *stage) runs(instance string) (n int) {
	s.t.Helper()
	s.await(20, instance, func() bool {
		n = slices.IndexFunc(s.hosts, func(h *Host) bool { return h.agents.active[instance] != nil }) + 1
		return n > 0
	})
	return n
}

// TestUniqueInstanceOfALostNode: an instance that runs in one place only starts nowhere
// else while the node that has it is cut off and not fenced, whoever says that it is unique.
func TestUniqueInstanceOfALostNode(t *testing.T) {
	unique := func() []cluster.AttrSet { return attributes("unique", "globally-unique", "true") }
	for _, x := range []struct {
		name string
		say  func(c *cluster.Config, clone *cluster.Resource)
	}{
		{"the clone", func(_ *cluster.Config, clone *cluster.Resource) { clone.Meta = append(clone.Meta, unique()...) }},
		{"the defaults", func(c *cluster.Config, _ *cluster.Resource) { c.ResourceDefaults = unique() }},
		{"a condition", func(_ *cluster.Config, clone *cluster.Resource) {
			clone.Meta = append(clone.Meta, sometimes(unique())...)
		}},
	} {
		t.Run(x.name, func(t *testing.T) {
			play(t, noFencing(shape(3)), func(s *stage) {
				s.configure(func(c *cluster.Config) {
					clone := cluster.Resource{ID: "u", Kind: cluster.Clone, Meta: attributes("u-max", "clone-max", "1"), Children: []cluster.Resource{primitive("uniq")}}
					x.say(c, &clone)
					c.Resources = append(c.Resources[:len(c.Resources):len(c.Resources)], clone)
					c.Options = append(c.Options[:len(c.Options):len(c.Options)], attributes("policy", "no-quorum-policy", "freeze")...)
				})
				has := s.runs("uniq:0")
				s.isolate(has) // it keeps its power and, by the policy, what it runs
				s.pass(40)
				s.heal(has)
			})
		})
	}
}

// TestConditionalQuorumPolicy: what a node does without quorum depends on no condition. The
// safest policy holds, for the node and for those who plan for it.
func TestConditionalQuorumPolicy(t *testing.T) {
	play(t, noFencing(shape(3)), func(s *stage) {
		s.configure(func(c *cluster.Config) {
			c.Options = append(c.Options[:len(c.Options):len(c.Options)], sometimes(attributes("policy", "no-quorum-policy", "ignore"))...)
		})
		cut := s.runs("r1")
		s.isolate(cut)
		s.await(40, "its services to stop", func() bool { return s.host(cut).agents.active["r1"] == nil })
		s.heal(cut)
	})
}

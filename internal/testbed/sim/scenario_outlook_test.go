package sim

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func needsOneReplica() Shape { return sealing(3, cluster.SynchronousMinParam, "1") }

// keepsCommitting fails unless commits are acknowledged once the orders have had their effect.
func (s *stage) keepsCommitting() {
	s.t.Helper()
	s.pass(5)
	before := s.db.Commits()
	s.await(5, "commits are acknowledged", func() bool { return s.db.Commits() > before })
}

// The second order arrives before, during and after the switchover that the first one causes.
func TestTwoSafeStandbysLeaveTheDatabaseItsReplica(t *testing.T) {
	for _, delay := range []float64{0, 0.005, 0.02, 0.05, 0.1, 0.3, 1, 2} {
		play(t, needsOneReplica(), func(s *stage) {
			primary, _, third := s.dbHosts()
			s.host(primary).order(client.Order{Do: "standby", Node: s.host(primary).name, IfSafe: true})
			s.pass(delay)
			s.host(third).order(client.Order{Do: "standby", Node: s.host(third).name, IfSafe: true})
			s.keepsCommitting()
			if n := s.stats["committed: standby"]; n != 1 {
				t.Errorf("%v: %d standbys were committed %v s apart, want 1", s, n, delay)
			}
			s.host(1).endOverride()
		})
	}
}

// Each request is safe by the state that its node has, and a rebuild changes no revision.
func TestARebuildExcludesASimultaneousRequest(t *testing.T) {
	for _, other := range []client.Order{{Do: "rebuild", Resource: databaseName}, {Do: "standby", IfSafe: true}} {
		play(t, needsOneReplica(), func(s *stage) {
			_, second, third := s.dbHosts()
			leader := s.host(s.leader())
			other.Node = s.host(third).name
			leader.order(client.Order{Do: "rebuild", Resource: databaseName, Node: s.host(second).name})
			leader.order(other)
			s.keepsCommitting()
			if n := s.stats["committed: rebuild"] + s.stats["committed: standby"]; n != 1 {
				t.Errorf("%v: %d requests were committed beside a %s, want 1", s, n, other.Do)
			}
			leader.endOverride()
		})
	}
}

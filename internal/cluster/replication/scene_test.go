package replication_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/dbmodel"
)

// scene is a scripted run on the model database. The invariant is checked at every step.
type scene struct {
	*dbmodel.Cluster
	t *testing.T
}

func policy(nodes string) replication.Policy {
	return replication.Policy{Nodes: strings.Split(nodes, ""), Synchronous: 1}
}

func newScene(t *testing.T, p replication.Policy) scene {
	s := scene{dbmodel.NewCluster(p), t}
	t.Cleanup(func() {
		if err := s.Err(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// serving returns a healthy database whose primary is a.
func serving(t *testing.T, p replication.Policy) scene {
	t.Helper()
	s := newScene(t, p)
	s.settle("a")
	return s
}

func (s scene) rounds(n int) {
	for range n {
		s.Round()
	}
}

// settle waits until the database is healthy, and checks its primary.
func (s scene) settle(primary string) {
	s.t.Helper()
	s.must(s.Settle())
	if s.Record.Primary.Node != primary {
		s.t.Fatalf("the primary is %s, want %s", s.Record.Primary.Node, primary)
	}
}

func (s scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// fence crashes nodes and confirms them off.
func (s scene) fence(nodes string) {
	for _, node := range strings.Split(nodes, "") {
		s.Crash(node)
	}
	for _, node := range strings.Split(nodes, "") {
		s.Declare(node, replication.Off)
	}
}

// blocked checks that no node can be promoted, however long one waits, and why.
func (s scene) blocked(reason replication.Reason, needed string) {
	s.t.Helper()
	s.rounds(60)
	v := s.Record.Verdict(s.Context)
	if v.Reason != reason || strings.Join(v.Needed, "") != needed || v.Safe() {
		s.t.Fatalf("the verdict is %+v, want %s with %q needed", v, reason, needed)
	}
	for _, node := range s.Context.Nodes {
		if s.Open(node) == nil {
			s.t.Fatalf("%s was promoted although %s", node, v)
		}
	}
}

// commits reports whether clients get commits acknowledged during some rounds.
func (s scene) commits(rounds int) bool {
	before := s.Commits()
	s.rounds(rounds)
	return s.Commits() > before
}

func (s scene) wantSet(k int, nodes string) {
	s.t.Helper()
	if set := s.Record.Set(); len(s.Record.Sets) != 1 || set.K != k || strings.Join(set.Nodes(), "") != nodes {
		s.t.Fatalf("the sets are %+v, want %d of %q", s.Record.Sets, k, nodes)
	}
}

func (s scene) wantFitness(want ...replication.Fitness) {
	s.t.Helper()
	var got []replication.Fitness
	for _, node := range s.Context.Nodes {
		got = append(got, s.Record.Fitness(node, s.Context))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the nodes' fitness is %v, want %v", got, want)
	}
}

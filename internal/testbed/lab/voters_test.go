package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// awaitVoters waits until just these nodes vote and the service runs.
func awaitVoters(t *testing.T, l *lab.Lab, want ...string) *client.Status {
	t.Helper()
	return await(t, l, "the voters are as they should be", func(s *client.Status) bool {
		return slices.Equal(voters(s), want) && len(s.Fencings) == 0 && lab.ServedBy(s) != ""
	})
}

// A witness votes while the nodes are even in number, runs nothing, and is in
// nobody's way: with one node of two gone for good that one is enough.
func TestWitness(t *testing.T) {
	tier.CI(t)
	t.Parallel() // it waits most of the time
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2, Witness: true})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), clusterBlock(l, "  fencing_action = \"off\"\n")+"node \"host3\" { witness = true }\n"+powerOfEach(l.Nodes(), nil)+
		lab.ServiceConfig(lab.ProcessServer)))
	for _, first := range []string{"the service's node", "the witness"} {
		s := awaitVoters(t, l, "host1", "host2", "host3")
		active := lab.ServedBy(s)
		other := otherThan(l, active, "host3")
		t.Logf("%s goes first, the service is on %s", first, active)
		if active == "host3" {
			t.Fatal("the witness runs the service")
		}
		if first == "the witness" {
			must(t, l.Crash("host3"))
			awaitVoters(t, l, "host1", "host2")
			must(t, l.Crash(active)) // of two: fencing is the vote
			awaitVoters(t, l, other)
		} else {
			must(t, l.Crash(active))
			awaitVoters(t, l, other)
			must(t, l.Crash("host3"))
			await(t, l, "the witness is off", func(s *client.Status) bool {
				return slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.Name == "host3" && n.State == "offline" })
			})
		}
		if s := awaitVoters(t, l, other); lab.ServedBy(s) != other {
			t.Errorf("the service is on %s", lab.ServedBy(s))
		}
		must(t, l.Start(active))
		must(t, l.Start("host3"))
		await(t, l, "every node is online", l.AllOnline)
	}
}

// A cluster of one node needs nobody: it goes on by itself when it has booted.
func TestOneNode(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 1, "", "")
	for range 2 {
		must(t, l.Crash("host1"))
		must(t, l.Start("host1"))
		awaitVoters(t, l, "host1")
	}
}

// Of nine nodes seven vote, and others take the places of those that are lost.
func TestNineNodes(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 9, "  fencing_action = \"off\"\n", `
fence_device "power" {
  agent = "fence_lab"
}
`)
	seven := func(s *client.Status) bool {
		return len(voters(s)) == 7 && len(s.Fencings) == 0 && lab.ServedBy(s) != ""
	}
	s := await(t, l, "seven of nine vote", func(s *client.Status) bool { return l.AllOnline(s) && seven(s) })
	gone := voters(s)[:2]
	if !slices.Contains(gone, s.Leader) {
		gone[1] = s.Leader
	}
	for _, node := range gone {
		must(t, l.Crash(node))
	}
	await(t, l, "seven others vote", func(s *client.Status) bool {
		return seven(s) && !slices.ContainsFunc(voters(s), func(n string) bool { return slices.Contains(gone, n) })
	})
	for _, node := range gone {
		must(t, l.Start(node))
	}
	await(t, l, "all are back", func(s *client.Status) bool { return l.AllOnline(s) && seven(s) })
}

// Of four nodes three vote. The fourth runs services like any other, and votes in
// place of one that is lost.
func TestSatellite(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 4, "  fencing_action = \"off\"\n", powerOfEach([]string{"host1", "host2", "host3", "host4"}, nil))
	s := await(t, l, "three of four vote", func(s *client.Status) bool { return l.AllOnline(s) && len(voters(s)) == 3 })
	satellite := otherThan(l, voters(s)...)
	moveTo(t, l, satellite)
	must(t, l.Crash(satellite))
	awaitElsewhere(t, l, satellite)
	must(t, l.Start(satellite))
	s = await(t, l, "three of four vote", func(s *client.Status) bool { return l.AllOnline(s) && len(voters(s)) == 3 })
	satellite = otherThan(l, voters(s)...)
	moveTo(t, l, satellite)
	lost := s.Leader
	must(t, l.Crash(lost))
	s = await(t, l, "the satellite votes instead", func(s *client.Status) bool {
		return len(voters(s)) == 3 && slices.Contains(voters(s), satellite) && !slices.Contains(voters(s), lost)
	})
	if got := lab.ServedBy(s); got != satellite {
		t.Errorf("the service is on %q, not on %s", got, satellite)
	}
	must(t, l.Start(lost))
	awaitWhole(t, l)
}

// A node with vote = false gives up its vote and keeps running services, and the plan, the status
// and the readiness show what that means.
func TestNodeWithoutVote(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	base := clusterBlock(l, "") + powerOfEach(l.Nodes(), nil) + lab.ServiceConfig(lab.ProcessServer)
	must(t, l.Apply(t.Context(), base))
	active := lab.ServedBy(awaitVoters(t, l, "host1", "host2"))
	voter := otherThan(l, active)
	noVote := func(node string) string { return fmt.Sprintf("node %q { vote = false }\n", node) }
	shows := func(command string, want ...string) {
		t.Helper()
		out := labtest.Output(t, l, voter, "sh", "-c", command+" 2>&1; true")
		for _, text := range want {
			if !strings.Contains(out, text) {
				t.Errorf("%q lacks %q:\n%s", command, text, out)
			}
		}
	}
	plan := func(text string) string { return "ha plan /dev/stdin <<'END' 2>&1\n" + text + "\nEND\ntrue" }
	shows(plan(base+noVote(active)+noVote(voter)), "no voter would be left")
	shows(plan(base+noVote(active)), voter+" is the only voter: if it fails")

	must(t, l.Apply(t.Context(), base+noVote(active)))
	if s := awaitVoters(t, l, voter); lab.ServedBy(s) != active {
		t.Errorf("the service moved from %s to %s", active, lab.ServedBy(s))
	}
	shows("ha status", "satellite")
	shows("ha ready", voter+" is the only voter", "1 of 1 voters")
}

package lab_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// Among 17 nodes satellites do not hear each other. No command takes that for a fault, and
// they still object when people call one of them off.
func TestSeventeenNodes(t *testing.T) {
	tier.Release(t)
	l := labtest.Up(t, lab.Spec{Nodes: 17, Links: 1})
	must(t, l.Form(t.Context(), "patient"))
	must(t, l.Apply(t.Context(), strings.Replace(clusterBlock(l, ""), "normal", "patient", 1)+lab.ServiceConfig(lab.ProcessServer)))
	s := await(t, l, "seven vote", func(s *client.Status) bool { return l.AllOnline(s) && len(voters(s)) == 7 && lab.ServedBy(s) != "" })
	lost := otherThan(l, voters(s)...)
	asked := otherThan(l, append(voters(s), lost)...)
	ha := func(args ...string) string {
		out, said, _ := l.Output(t.Context(), asked, append([]string{"ha"}, args...)...)
		return out + said
	}
	labtest.Eventually(t, patience, "a satellite shows no link as down, and none to the nine others", func() bool {
		return strings.Count(ha("status"), "see a voter") == 9 && strings.Count(ha("link", "list", "--json"), `"state": "up"`) == 17
	})
	moveTo(t, l, lost)
	for _, voter := range voters(s) {
		must(t, l.Cut(lab.Cut{Host: lost, Peer: voter, Direction: lab.Both}))
	}
	await(t, l, "it is lost", func(s *client.Status) bool {
		return slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.Name == lost && n.State == "unclean" })
	})
	labtest.Eventually(t, patience, "a satellite objects", func() bool {
		said := ha("fence", "confirm", "--yes", lost)
		return strings.Contains(said, "still receives heartbeats from "+lost) && !slices.ContainsFunc(voters(s), func(v string) bool { return strings.Contains(said, v+" still") })
	})
	must(t, l.Crash(lost))
	labtest.Eventually(t, patience, "the word is taken", func() bool {
		_, _, err := l.Output(t.Context(), asked, "ha", "fence", "confirm", "--yes", lost)
		return err == nil
	})
	awaitElsewhere(t, l, lost)
}

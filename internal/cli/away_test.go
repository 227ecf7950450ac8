package cli_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// Monitoring learns that nodes are away, whether people or a crash took them.
func TestMonitoringOfNodesAway(t *testing.T) {
	tier.CI(t)
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 1})
	if err := l.Form(t.Context(), "normal"); err != nil {
		t.Fatal(err)
	}
	h := &host{t, l, "host1"}
	h.write("/tmp/off.hcl", strings.Replace(l.BaseConfig("normal"), "detection =", "fencing_action = \"off\"\n  detection =", 1))
	h.run("apply", "--yes", "/tmp/off.hcl")
	h.screen(0, "3 of 3", "status", "--exit-code")
	for _, on := range l.Nodes() {
		h.run("node", "standby", on)
	}
	h.screen(3, "no node may run services", "status", "--exit-code")
	for _, on := range l.Nodes() {
		h.run("node", "online", on)
	}
	for _, x := range []struct {
		on, words     string
		status, check int // exit codes
	}{
		{"host3", "host3 is off", 0, 1}, // a warning, because a spare is left
		{"host2", "host2 is off|host3 is off|only host1 may run services", 3, 2},
	} {
		h.await("all who are up vote", func(s *client.Status) bool {
			return !slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.State == "online" && !n.Voter })
		})
		if err := l.Crash(x.on); err != nil {
			t.Fatal(err)
		}
		h.await(x.on+" is off", func(s *client.Status) bool {
			return slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.Name == x.on && n.State == "offline" && !n.Voter })
		})
		h.screen(x.status, x.words, "status", "--exit-code")
		h.screen(x.check, x.on+" is off", "check")
	}
}

package ops

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// lostWorld has three voters, of which the idle c is lost. No device can fence it.
func lostWorld(t *testing.T, format int) *world {
	w := newWorld(t, format, "")
	w.addThirdNode()
	for i := range w.s.Members {
		w.s.Members[i].Voter = true
	}
	for _, id := range []string{"web", "db", "far", "power"} {
		w.result("c", id, "monitor", cluster.CodeNotRunning)
	}
	w.s.Member("c").State = cluster.NodeLost
	return w
}

func TestTheStandbyOfALostNodeNamesItsExclusiveServices(t *testing.T) {
	w := lostWorld(t, cluster.Format)
	if r := w.give(client.Order{Do: "standby", Node: "c"}); r.Problem != "" {
		t.Errorf("an idle node: %s", r.Problem)
	}
	w = lostWorld(t, cluster.Format)
	w.s.Grants = []cluster.Grant{{ID: 1, Resource: "far", Instance: "far", Holders: []cluster.Incarnation{w.s.Member("c").Incarnation}}}
	r := w.give(client.Order{Do: "standby", Node: "c"})
	if !strings.Contains(r.Problem, "may still run far") || !strings.Contains(r.Problem, "ha fence confirm c") {
		t.Errorf("a node with a grant: %q", r.Problem)
	}
}

func TestAServiceOfALostNodeIsNotMoved(t *testing.T) {
	w := lostWorld(t, cluster.Format)
	w.s.Grants = []cluster.Grant{{ID: 1, Resource: "far", Instance: "far", Holders: []cluster.Incarnation{w.s.Member("c").Incarnation}}}
	w.refused(client.Order{Do: "move", Resource: "far", Node: "b"}, cluster.RefusedConflict, "c is lost, and may still run far")
}

func TestAStandbySaysWhatAShutdownWouldStop(t *testing.T) {
	const warning = "without c, which is lost, a shutdown or reboot of b would end the quorum and stop web"
	w := lostWorld(t, cluster.Format)
	w.refused(client.Order{Do: "standby", Node: "b", IfSafe: true}, cluster.RefusedUnsafe, warning)
	if r := w.give(client.Order{Do: "standby", Node: "b"}); !strings.Contains(r.QuorumRisk, warning) {
		t.Errorf("a plain standby warns of %q", r.QuorumRisk)
	}

	w = lostWorld(t, cluster.Format)
	w.s.Members = append(w.s.Members, cluster.Member{Name: "d", RaftID: 4, State: cluster.NodeOnline, Reported: true})
	if r := w.give(client.Order{Do: "standby", Node: "b"}); r.QuorumRisk != "" {
		t.Errorf("with a node that can take the vote: %q", r.QuorumRisk)
	}
}

func TestAShutdownNamesAServiceWithoutItsAddress(t *testing.T) {
	w := newWorld(t, cluster.Format, `
		resource "web-ip" {
		  agent  = "ha:ip"
		  params = { address = "10.0.0.9/24" }
		}
		colocation "web-ip-with-web" {
		  resource = "web-ip"
		  with     = "web"
		  score    = infinity
		}`)
	w.result("a", "web-ip", "monitor", cluster.CodeOK)
	if got := stoppedWithoutQuorum(w.s); !slices.Equal(got, []string{"web", "dbs"}) {
		t.Errorf("the loss of quorum would stop %v", got)
	}
}

func TestAClusterStopIsRefusedBesideAnUnfenceableNode(t *testing.T) {
	w := lostWorld(t, cluster.Format)
	w.refused(client.Order{Do: "cluster-stop"}, cluster.RefusedConflict, "c is lost, and may still run services")
}

func TestARollingRebootLeavesOutALostNode(t *testing.T) {
	for format, want := range map[int][]string{cluster.FormatLostInstances: {"a", "b"}, cluster.FormatLostInstances - 1: {"a", "b", "c"}} {
		w := lostWorld(t, format)
		if nodes := cluster.NodesToReboot(w.s); !slices.Equal(nodes, want) {
			t.Errorf("format %d: %v, want %v", format, nodes, want)
		}
	}
	w := lostWorld(t, cluster.Format)
	w.s.Member("c").State = cluster.NodeFenced // as after 'ha fence confirm'
	w.s.Member("a").Incarnation.Boot = "first"
	w.must(cluster.Command{Reboot: &cluster.RebootChange{Begin: &cluster.RebootPlan{Nodes: []string{"b", "a"}, Limit: cluster.RebootLimit}}})
	w.rebootShows("checking b")
	w.must(cluster.Command{Node: &cluster.NodeChange{Incarnation: w.s.Member("a").Incarnation, State: cluster.NodeLost}})
	w.rebootShows("halted: a was lost")
}

func TestAResumedRollingRebootLeavesOutALostNode(t *testing.T) {
	for first, next := range map[string]string{"c": "checking b (1 of 2)", "a": "checking a (1 of 2)"} {
		w := lostWorld(t, cluster.Format)
		order := slices.DeleteFunc([]string{"b", "a", "c"}, func(node string) bool { return node == first })
		plan := cluster.RebootPlan{Nodes: append([]string{first}, order...), Limit: cluster.RebootLimit}
		w.s.Reboot = &cluster.Reboot{RebootPlan: plan, Node: first, Step: cluster.RebootChecking, Halted: "c was lost"}
		w.refused(client.Order{Do: "reboot-resume"}, cluster.RefusedUnsafe, "would end the quorum")
		w.s.Member("c").Voter = false
		if r := w.give(client.Order{Do: "reboot-resume"}); !slices.Equal(r.LeftOut, []string{"c"}) {
			t.Errorf("it leaves out %v", r.LeftOut)
		}
		w.rebootShows(next)
	}
}

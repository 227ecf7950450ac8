package health

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// obstacle is why a node is no spare.
type obstacle struct {
	node     string
	state    string // follows "beta is"
	remedy   string
	fix      *client.Mend
	causedBy string // as in a diagnosis
}

// absence returns why the cluster starts nothing on a node, or nil.
func (f *facts) absence(node *client.Node) *obstacle {
	o := &obstacle{node: node.Name, state: status.NodePhrase(&f.Status, node)}
	switch {
	case status.Usable(node) && !node.Leaving:
		return nil
	case f.outForReboot(node.Name):
		o.state = "being rebooted"
	case node.Leaving: // An administrator has asked for that, so it has no remedy.
	case node.State != "online" && !status.RestartsAsUsual(node):
		o.remedy = f.toBringBack(node)
		if m := f.State.Member(node.Name); node.State == "unclean" || f.unplannedOff(m) != "" {
			o.causedBy = nodeLost
		}
		if o.causedBy != "" && !f.Quorate { // A message names the same runbook as the status.
			o.causedBy = f.quorumCause()
		}
	case node.Standby:
		o.fix = f.standby(node.Name).fix
	default:
		o.fix = readiness.MendHold(cluster.Hold{Kind: cluster.HoldMaintenance, Node: node.Name})
	}
	return o
}

// bannedBy describes a temporary ban.
func bannedBy(l *cluster.Location, node string) *obstacle {
	if hold, isHold := l.Ban(); isHold {
		return &obstacle{node: node, state: "banned", fix: readiness.MendHold(hold)}
	}
	return &obstacle{node: node, state: "excluded until its DRBD copy is current", remedy: "repair the replication, or wait for the resync"}
}

// mostObstacles is how many different ones the reason of a risk names.
const mostObstacles = 3

// joinObstacles names the nodes in each state, and the first remedy.
func joinObstacles(all []obstacle) (joined diagnosis) {
	var states []string
	nodes := map[string][]string{}
	for _, o := range all {
		if !slices.Contains(states, o.state) {
			states = append(states, o.state)
		}
		nodes[o.state] = append(nodes[o.state], o.node)
		if joined.remedy == "" && joined.fix == nil {
			joined.remedy, joined.fix, joined.causedBy = o.remedy, o.fix, o.causedBy
		}
	}
	var clauses []string
	for _, state := range states[:min(len(states), mostObstacles)] {
		clauses = append(clauses, subject(nodes[state], "is", "are")+" "+state)
	}
	if len(states) > mostObstacles {
		clauses = append(clauses, "no other node is fit")
	}
	joined.reason = strings.Join(clauses, ", and ")
	return joined
}

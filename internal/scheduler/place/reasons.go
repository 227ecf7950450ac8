package place

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// snapshot is r's scores before a change that noteChange will be told of; nil if
// no reasons are wanted.
func (rn *Placement) snapshot(r *model.Resource) model.ScoreVector {
	if !rn.Opts.Reasons {
		return nil
	}
	return r.Allowed.Clone()
}

// noteChange remembers by how much cause changed r's scores since the snapshot.
func (rn *Placement) noteChange(r *model.Resource, before model.ScoreVector, cause string) {
	for i, old := range before {
		now := r.Allowed[i]
		if now == old || now == model.Absent {
			continue
		}
		change := model.ClampScore(int64(now) - int64(old))
		if now <= -model.Infinity || now >= model.Infinity {
			change = now
		}
		rn.Factors[r] = append(rn.Factors[r], model.Factor{Node: rn.Nodes[i], Cause: cause, Score: change})
	}
}

// WriteReasons says of every primitive why it is where it will be: the causes
// without which it would be elsewhere, and the other contributions after them.
func (rn *Placement) WriteReasons() {
	if !rn.Opts.Reasons {
		return
	}
	for _, r := range rn.All {
		if r.IsPrimitive() {
			rn.Plan.Reasons = append(rn.Plan.Reasons, rn.reasonFor(r))
		}
	}
	sort.SliceStable(rn.Plan.Reasons, func(i, j int) bool {
		return rn.Plan.Reasons[i].Instance < rn.Plan.Reasons[j].Instance
	})
}

func (rn *Placement) reasonFor(r *model.Resource) cluster.Reason {
	out := cluster.Reason{Instance: r.ID}
	if r.Assigned != nil {
		out.Node = r.Assigned.Name
	}
	if !r.Managed || r.Blocked {
		out.Decision, out.Why = cluster.DecisionLeftAlone, unmanagedWhy(rn, r)
		out.Summary = cluster.LeftAloneSummary + out.Why
		return out
	}
	stopped := func(why string) { out.Decision, out.Why, out.Summary = cluster.DecisionStopped, why, "stopped: "+why }
	if rn.Options.StopAll {
		stopped("stop-all-resources is set")
		return out
	}
	out.Promotion = rn.promotionReason(r)
	rn.Factors[r] = sumUp(rn.Factors[r])
	causes := rn.decisive(r)
	for _, c := range causes {
		out.Because = append(out.Because, rn.describe(r, c)...)
	}
	decided := len(out.Because)
	out.Because = append(out.Because, rn.otherFactors(r, causes)...)
	switch {
	case r.Assigned == nil && r.Removed && !r.RemovedInstance:
		stopped("it is not configured any more")
	case r.Assigned == nil && r.Target == settings.RoleStopped:
		stopped("its target role is Stopped")
	case r.Assigned == nil:
		out.Decision, out.Summary = cluster.DecisionUnplaced, "cannot run anywhere"+rn.obstacles(r)
	case decided > 0:
		out.Summary = "on " + r.Assigned.Name + ": placement decided by " + strings.Join(causes, ", ")
	default:
		out.Summary = "on " + r.Assigned.Name + ": " + rn.tieBreak(r)
	}
	return out
}

// sumUp makes one contribution of those of one cause on one node: a person wants to
// know once that a ticket is missing which two constraints ask for.
func sumUp(factors []model.Factor) []model.Factor {
	type key struct {
		node  *model.Node
		cause string
	}
	var out []model.Factor
	at := make(map[key]int, len(factors))
	for _, f := range factors {
		if i, found := at[key{f.Node, f.Cause}]; found {
			out[i].Score = out[i].Score.Add(f.Score)
			continue
		}
		at[key{f.Node, f.Cause}] = len(out)
		out = append(out, f)
	}
	return out
}

func unmanagedWhy(rn *Placement, r *model.Resource) string {
	switch {
	case r.Blocked:
		return "blocked after a failure that cannot be recovered from safely"
	case rn.Options.Maintenance:
		return "the cluster is in maintenance mode"
	case r.Maintenance:
		return "it, or its node, is in maintenance"
	case rn.Options.Fencing && !rn.FencingReady:
		return "fencing is enabled but no fence device is configured"
	}
	return "it is not managed"
}

// mostObstacles is how many obstacles a summary names; the reasons have all of them.
const mostObstacles = 3

// obstacles says, node by node, what keeps r, which has no place, from there: ": ...", or
// "" if nothing was noted. What forbids it on every node is said once.
func (rn *Placement) obstacles(r *model.Resource) string {
	var out []string
	add := func(text string) {
		if !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	for i, n := range rn.Nodes {
		why := n.Unavailable()
		f, forbidden := rn.forbiddenBy(r, n)
		switch {
		case why != "" && r.Allowed[i] != model.Absent:
			add(n.Name + " " + why)
		case forbidden && f.Cause == cluster.InstancesPerNode:
			add(n.Name + " has an instance already")
		case forbidden && f.Node == nil:
			add(forbids(f.Cause))
		case forbidden:
			add(forbids(f.Cause) + " on " + n.Name)
		}
	}
	if len(out) == 0 {
		return ""
	}
	if more := len(out) - mostObstacles; more > 0 {
		out = append(out[:mostObstacles], fmt.Sprintf("and %d more", more))
	}
	return ": " + strings.Join(out, ", ")
}

// subjects put the causes that are no constraint into a sentence.
var subjects = map[string]string{
	"failures": "its fail count", "failed": "a failure", "failed here": "a failure", "stop failed": "a failed stop", "probe failed": "a failed probe",
	"hard error": "a hard error", "fatal error": "a fatal error", "agent not installed": "a missing agent",
	cluster.BanCrashLoop: "a crash loop", cluster.BanUnprepared: "the problem cannot-start", cluster.BanNoImage: "a missing image", cluster.BanDeclined: "a declined migration",
	cluster.BanDuplicateGuest: "the problem guest-duplicate", cluster.BanUnrecordedDisks: "the problem guest-disks", cluster.BanFormerName: "an absent node that may run it under its former name",
	cluster.BanUnfit: "being unfit (see 'ha ready')", "restart backoff": "the restart backoff", "active on several nodes": "being active on several nodes", "removed": "its removal",
	"utilization": "a lack of capacity", cluster.InstancesPerNode: "the limit of instances per node",
}

func forbids(cause string) string { return cmp.Or(subjects[cause], cause) + " forbids it" }

// forbiddenBy finds the first contribution that forbids r on n.
func (rn *Placement) forbiddenBy(r *model.Resource, n *model.Node) (model.Factor, bool) {
	for _, f := range rn.Factors[r] {
		if f.Score <= -model.Infinity && (f.Node == nil || f.Node == n) {
			return f, true
		}
	}
	return model.Factor{}, false
}

// decisive returns the causes without which r would have been placed elsewhere:
// each is left out in turn, and the best node looked for again among the
// contributions that were noted.
func (rn *Placement) decisive(r *model.Resource) []string {
	var out []string
	for _, cause := range rn.causesOf(r) {
		if best := rn.bestWithout(r, cause); best != r.Assigned {
			out = append(out, cause)
		}
	}
	return out
}

// causesOf lists what contributed to r's scores, and the nodes that cannot run
// anything, in the order in which they came up.
func (rn *Placement) causesOf(r *model.Resource) []string {
	seen := map[string]bool{}
	var out []string
	for _, f := range rn.Factors[r] {
		if !seen[f.Cause] {
			seen[f.Cause] = true
			out = append(out, f.Cause)
		}
	}
	for i, n := range rn.Nodes {
		if why := n.Unavailable(); why != "" && r.Allowed[i] != model.Absent {
			out = append(out, nodeCause(n))
		}
	}
	return out
}

// nodeCause names the state of a node as a cause.
func nodeCause(n *model.Node) string { return "node " + n.Name + " " + n.Unavailable() }

// bestWithout is the node that r would go to if one cause did not exist, as far
// as the noted contributions tell; nil if none.
func (rn *Placement) bestWithout(r *model.Resource, cause string) *model.Node {
	scores := make(model.ScoreVector, len(rn.Nodes))
	for i, n := range rn.Nodes {
		switch {
		case r.Allowed[i] == model.Absent:
			scores[i] = model.Absent
		case n.Available():
			scores[i] = n.Score
		default:
			scores[i] = 0 // its score stands for what makes it unavailable
		}
	}
	for _, f := range rn.Factors[r] {
		if f.Cause == cause {
			continue
		}
		for i, n := range rn.Nodes {
			if scores[i] != model.Absent && (f.Node == nil || f.Node == n) {
				scores[i] = scores[i].Add(f.Score)
			}
		}
	}
	var best *model.Node
	var bestScore model.Score
	for i, n := range rn.Nodes {
		s := scores[i]
		if s == model.Absent || s < 0 || (!n.Available() && cause != nodeCause(n)) {
			continue
		}
		if best == nil || s > bestScore || (s == bestScore && n == r.Assigned) {
			best, bestScore = n, s
		}
	}
	return best
}

// describe gives the contributions of one cause to r.
func (rn *Placement) describe(r *model.Resource, cause string) []cluster.Factor {
	var out []cluster.Factor
	for _, f := range rn.Factors[r] {
		if f.Cause == cause {
			out = append(out, factorOf(f))
		}
	}
	if len(out) > 0 {
		return out
	}
	for _, n := range rn.Nodes {
		if n.Unavailable() != "" && nodeCause(n) == cause {
			return []cluster.Factor{{Node: n.Name, Constraint: n.State(), Score: (-model.Infinity).String(),
				Text: n.Name + " is " + n.Unavailable()}}
		}
	}
	return nil
}

func factorOf(f model.Factor) cluster.Factor {
	out := cluster.Factor{Constraint: f.Cause, Score: f.Score.String(), Text: f.Cause + " gives " + f.Score.String()}
	if f.Score <= -model.Infinity {
		out.Text = forbids(f.Cause)
	}
	if f.Node != nil {
		out.Node = f.Node.Name
		out.Text += " on " + f.Node.Name
	} else {
		out.Text += " on every node"
	}
	return out
}

// otherFactors gives the contributions that did not decide.
func (rn *Placement) otherFactors(r *model.Resource, decisive []string) []cluster.Factor {
	decided := map[string]bool{}
	for _, c := range decisive {
		decided[c] = true
	}
	var out []cluster.Factor
	for _, f := range rn.Factors[r] {
		if !decided[f.Cause] {
			out = append(out, factorOf(f))
		}
	}
	for i, n := range rn.Nodes {
		if n.Unavailable() != "" && r.Allowed[i] != model.Absent && !decided[nodeCause(n)] {
			out = append(out, rn.describe(r, nodeCause(n))...)
		}
	}
	return out
}

// tieBreak says what decided among nodes of equal score.
func (rn *Placement) tieBreak(r *model.Resource) string {
	equal, possible := 0, 0
	for i, n := range rn.Nodes {
		if !n.Available() || r.Allowed[i] == model.Absent || r.Allowed[i] < 0 {
			continue
		}
		if n != r.Assigned && avoids(n, r.Allowed[i]) && r.Allowed[i] >= r.AssignedScore && !r.Assigned.Avoided {
			return n.Name + " is avoided, since " + n.Attrs[cluster.AvoidAttribute]
		}
		possible++
		if r.Allowed[i] == r.AssignedScore {
			equal++
		}
	}
	switch {
	case possible <= 1:
		return "groups, constraints or node states exclude the other nodes"
	case equal <= 1:
		return "this node has the highest score"
	case r.ActiveOn(r.Assigned):
		return "it already runs there, and no node has a higher score"
	}
	return "equal scores; chosen by fewest resources, then by node name"
}

package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// obstacle is what keeps a service from a node.
type obstacle struct {
	node string
	// predicate completes a sentence that begins with the node. It is empty if there is no obstacle.
	// It begins with "is" or a modal verb, so that several nodes can share it.
	predicate string
}

func (o obstacle) isNone() bool { return o.predicate == "" }

// sayOthers writes one sentence for each distinct obstacle. able is the predicate of the nodes without one.
func (e *explainer) sayOthers(obstacles []obstacle, able string) {
	var predicates []string
	nodes := map[string][]string{}
	for _, o := range obstacles {
		predicate := cmp.Or(o.predicate, able)
		if nodes[predicate] == nil {
			predicates = append(predicates, predicate)
		}
		nodes[predicate] = append(nodes[predicate], o.node)
	}
	for _, predicate := range predicates {
		names := nodes[predicate]
		if rest, singular := strings.CutPrefix(predicate, "is "); singular && len(names) > 1 {
			predicate = "are " + rest
		}
		e.account.OtherNodes = append(e.account.OtherNodes, readiness.List(names)+" "+predicate+".")
	}
}

// obstacles returns what keeps r from each node but those that are skipped.
func (e *explainer) obstacles(r *client.Resource, skipped []string) []obstacle {
	var all []obstacle
	for _, node := range without(e.nodes(), skipped) {
		why := e.obstacleOn(r, node)
		for _, address := range e.addresses {
			why = cmp.Or(why, e.excluded(address, node))
		}
		if why == "" && e.bannedEverywhere(r) != "" {
			continue // the sentence on the placement has said it
		}
		all = append(all, obstacle{node, why})
	}
	return all
}

// obstacleOn returns the predicate of what keeps r from a node, or "". The causes that an
// administrator can act on come first, because the scheduler's bans often only follow from them.
func (e *explainer) obstacleOn(r *client.Resource, node string) string {
	why := cmp.Or(e.nodeState(node), e.excluded(r, node))
	for _, part := range e.storage {
		why = cmp.Or(why, e.excluded(part, node))
	}
	return cmp.Or(why, e.forbidden(r, node))
}

// excluded returns the predicate of a ban, a failure or a fault of r on a node, or "".
func (e *explainer) excluded(r *client.Resource, node string) string {
	for _, h := range e.bans(r, node) {
		if !e.bansOnlyPromotion(h) {
			return fmt.Sprintf("is excluded by a ban ('%s' ends it)", h.Undo())
		}
	}
	for _, f := range e.status.Failures {
		if id := cluster.ConfiguredID(f.Resource); f.Node == node && f.Bars && contains(r, id) {
			return fmt.Sprintf("is excluded, because the %s of %s failed there: %s ('ha resource cleanup %[2]s' tries again)", f.Operation, id, f.Outcome)
		}
	}
	if why := e.fitness.Faults(e.state.Agreed().ServiceOf(r.ID), node).Reason(); why != "" {
		return "is unfit: " + why
	}
	return ""
}

// nodeState returns the predicate of a node that takes no service, or "".
func (e *explainer) nodeState(node string) string {
	n := &e.status.Nodes[slices.Index(e.nodes(), node)]
	is := "is " + status.NodePhrase(e.status, n)
	switch {
	case n.Witness:
		return "is only voting, as a witness"
	case n.State != "online" || n.Leaving:
		return is
	case n.Standby:
		return fmt.Sprintf("%s ('%s' ends that)", is, cluster.Hold{Kind: cluster.HoldStandby, Node: node}.Undo())
	case n.Maintenance:
		return fmt.Sprintf("%s ('%s' ends that)", is, cluster.Hold{Kind: cluster.HoldMaintenance, Node: node}.Undo())
	}
	return ""
}

// bans returns the bans from a node of r, of its parts, and of what contains it.
func (e *explainer) bans(r *client.Resource, node string) []cluster.Hold {
	var bans []cluster.Hold
	for _, h := range e.status.Holds {
		if h.Kind != cluster.HoldBan || h.Node != node {
			continue
		}
		if banned := status.Find(e.status.Resources, h.Resource); contains(r, h.Resource) || banned != nil && contains(banned, r.ID) {
			bans = append(bans, h.Hold)
		}
	}
	return bans
}

func (e *explainer) bansOnlyPromotion(h cluster.Hold) bool {
	l := e.location(h.Constraint())
	return l != nil && l.Role == settings.RolePromoted.String()
}

// bannedFromPromotion returns the predicate of a node that may run main only as a replica, or "".
func (e *explainer) bannedFromPromotion(node string) string {
	for _, h := range e.bans(e.main, node) {
		if e.bansOnlyPromotion(h) {
			return fmt.Sprintf("is banned from promotion ('%s' ends that)", h.Undo())
		}
	}
	return ""
}

// forbidden returns the predicate of a node that the plan's scores exclude for r, or "".
func (e *explainer) forbidden(r *client.Resource, node string) string {
	var discouraged string
	for _, f := range e.factors(r) {
		switch score := settings.ScoreOr(f.Score, 0); {
		case f.Node != node || score >= 0 || e.followsFromOwnPlacement(r, f):
		case f.Score == "-"+cluster.Infinity:
			return "cannot run it, because " + e.wordBan(r, f)
		case e.location(f.Constraint) != nil:
			discouraged = f.Constraint
		}
	}
	score, allowed := e.score(r, node)
	switch {
	case !allowed:
		return "cannot run it, because no location allows it there"
	case score < 0 && discouraged != "":
		return fmt.Sprintf("cannot run it, because the location %q makes its score negative", discouraged)
	}
	return ""
}

// score returns that of the first primitive of r on a node. allowed is false if the plan has scores
// for it only on other nodes, as with symmetric_cluster = false.
func (e *explainer) score(r *client.Resource, node string) (score int, allowed bool) {
	for len(r.Members) > 0 {
		r = &r.Members[0]
	}
	hasScores := false
	for _, x := range e.plan.Scores {
		if x.Kind != "placement" || cluster.ConfiguredID(x.Resource) != r.ID {
			continue
		}
		if hasScores = true; x.Node == node {
			return settings.ScoreOr(x.Score, 0), true
		}
	}
	return 0, !hasScores
}

// followsFromOwnPlacement reports whether a factor only keeps the parts of one service together, or
// the instances of a clone apart. It would not keep the whole service from the node.
func (e *explainer) followsFromOwnPlacement(r *client.Resource, f cluster.Factor) bool {
	if f.Constraint == cluster.InstancesPerNode || strings.HasPrefix(f.Constraint, "group ") {
		return true
	}
	if c := e.colocation(f.Constraint); c != nil && e.tiesToStorage(c) {
		return e.couldHaveStorage(f.Node)
	}
	if len(e.addresses) == 0 { // r may be an address that stands apart
		return false
	}
	own := cluster.NamedServiceOf(e.state, r.ID)
	if c := e.colocation(f.Constraint); c != nil {
		return cluster.NamedServiceOf(e.state, c.Resource) == own && cluster.NamedServiceOf(e.state, c.With) == own
	}
	return strings.HasPrefix(f.Constraint, r.ID+"-serves-")
}

// couldHaveStorage reports whether no constraint keeps the service's volumes from a node.
func (e *explainer) couldHaveStorage(node string) bool {
	keepsAway := func(f cluster.Factor) bool {
		return f.Node == node && f.Score == "-"+cluster.Infinity && e.location(f.Constraint) != nil
	}
	isKeptAway := func(part *client.Resource) bool { return slices.ContainsFunc(e.factors(part), keepsAway) }
	return node != "" && len(e.plannedOn(e.main)) > 0 && !slices.ContainsFunc(e.storage, isKeptAway)
}

// wordBan says why a factor of -INFINITY excludes a node. It continues "because".
func (e *explainer) wordBan(r *client.Resource, f cluster.Factor) string {
	if c := e.colocation(f.Constraint); c != nil && c.With != "" {
		if strings.HasPrefix(c.Score, "-") {
			return fmt.Sprintf("it must stay apart from %s (colocation %q)", e.partner(r, c), c.ID)
		}
		return fmt.Sprintf("it must run with %s (colocation %q)", e.partner(r, c), c.ID)
	}
	if served, _ := e.state.Behind(r.ID); served != nil && strings.HasPrefix(f.Constraint, r.ID+"-serves-") {
		return "it follows " + cluster.ServiceName(e.state, served.ID)
	}
	if e.location(f.Constraint) != nil {
		return fmt.Sprintf("the location %q forbids it", f.Constraint)
	}
	// The locations that the cluster adds itself have no name that an administrator knows.
	switch kind, _, _ := strings.Cut(f.Constraint, "-"); kind {
	case "restart":
		return "it is being restarted"
	case "revoked":
		return "its former instance there has yet to stop"
	case "drill", "move":
		return "a " + kind + " is taking it to another node"
	}
	return strings.TrimSuffix(strings.TrimSuffix(f.Text, " on "+f.Node), " on every node")
}

// bannedEverywhere says what excludes all nodes for r, or returns "". It continues "because".
func (e *explainer) bannedEverywhere(r *client.Resource) string {
	if len(e.plannedOn(r)) > 0 {
		return ""
	}
	for _, f := range e.factors(r) {
		if f.Node == "" && f.Score == "-"+cluster.Infinity {
			return e.wordBan(r, f)
		}
	}
	if previous := e.stoppedPredecessor(r); previous != "" {
		return previous + ", which precedes it in its group, does not run"
	}
	return ""
}

// stoppedPredecessor returns the first member before r in its group that does not run, or "".
func (e *explainer) stoppedPredecessor(r *client.Resource) string {
	path := cluster.PathTo(e.state.Config.Resources, r.ID)
	if len(path) < 2 || path[len(path)-2].Kind != cluster.Group {
		return ""
	}
	for _, member := range path[len(path)-2].Children {
		if member.ID == r.ID {
			break
		}
		if previous := status.Find(e.status.Resources, member.ID); previous != nil && len(activeOn(previous)) == 0 {
			return member.ID
		}
	}
	return ""
}

// preference names the configured constraint that favours a node most for r, or returns "". It
// continues "because".
func (e *explainer) preference(r *client.Resource, node string) string {
	factors := e.factors(r)
	why, best := "", 0
	for _, f := range factors {
		if c := e.colocation(f.Constraint); c != nil && e.tiesToStorage(c) {
			continue
		}
		if c := e.colocation(f.Constraint); c != nil && c.With != "" && !e.followsFromOwnPlacement(r, f) {
			isDependent := e.state.Agreed().ServiceOf(c.Resource) == e.state.Agreed().ServiceOf(r.ID)
			if isDependent && c.Score == cluster.Infinity {
				return e.wordBan(r, f)
			}
		}
		score := settings.ScoreOr(f.Score, 0)
		if f.Node != node || score <= best {
			continue
		}
		isMatched := func(other cluster.Factor) bool {
			return other.Node != node && other.Constraint == f.Constraint && settings.ScoreOr(other.Score, 0) >= score
		}
		switch c := e.colocation(f.Constraint); {
		case slices.ContainsFunc(factors, isMatched):
		case e.location(f.Constraint) != nil:
			why, best = fmt.Sprintf("the location %q prefers that node", f.Constraint), score
		case c != nil && c.With != "" && e.partner(r, c) != e.name:
			why, best = fmt.Sprintf("it prefers the node of %s (colocation %q)", e.partner(r, c), c.ID), score
		}
	}
	return why
}

// partner names the service at the other end of a colocation of r.
func (e *explainer) partner(r *client.Resource, c *cluster.Colocation) string {
	if e.state.Agreed().ServiceOf(c.With) == e.state.Agreed().ServiceOf(r.ID) {
		return e.nameOf(c.Resource)
	}
	return e.nameOf(c.With)
}

// nameOf returns the name of a resource's service, or its own if it is a part of the explained storage.
func (e *explainer) nameOf(id string) string {
	if e.isStorage(id) {
		return id
	}
	return cluster.ServiceName(e.state, id)
}

func (e *explainer) isStorage(id string) bool {
	return slices.ContainsFunc(e.storage, func(part *client.Resource) bool { return contains(part, id) })
}

// tiesToStorage reports whether a colocation only keeps the service with its own volume, which moves with it.
func (e *explainer) tiesToStorage(c *cluster.Colocation) bool { return e.isStorage(c.With) }

// factors returns the contributions to the scores of all primitives of r.
func (e *explainer) factors(r *client.Resource) []cluster.Factor {
	var all []cluster.Factor
	for _, reason := range e.reasons(r) {
		all = append(all, reason.Because...)
	}
	return all
}

// location returns the configured location of that name, or nil for one that the cluster adds itself.
func (e *explainer) location(id string) *cluster.Location {
	all := e.state.Config.Locations
	if i := slices.IndexFunc(all, func(l cluster.Location) bool { return l.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (e *explainer) colocation(id string) *cluster.Colocation {
	all := e.state.Config.Colocations
	if i := slices.IndexFunc(all, func(c cluster.Colocation) bool { return c.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

// contains reports whether id is r or one of its parts.
func contains(r *client.Resource, id string) bool {
	return status.Find([]client.Resource{*r}, id) != nil
}

package replication

import (
	"fmt"
	"slices"
	"strings"
)

// Reason says why a database has a primary, can get one, or cannot.
type Reason string

const (
	HasPrimary Reason = "has-primary" // the epoch is open
	Promotable Reason = "promotable"  // the nodes in Ready can be promoted now
	CatchingUp Reason = "catching-up" // the nodes in Behind can be promoted once they have fetched

	Unheard     Reason = "unheard"       // the nodes in Needed may hold acknowledged commits
	BelowFloor  Reason = "below-floor"   // no copy that answered has reached Target; those in Needed may have
	RecordIsOld Reason = "record-is-old" // the record is doubted, and the nodes in Needed have not answered
	NoCandidate Reason = "no-candidate"  // no node that may be the primary can reach Target
	CopiesLost  Reason = "copies-lost"   // the copies that may hold acknowledged commits no longer exist

	ChangedByHand Reason = "changed-by-hand" // the nodes in Needed may have taken commits during a maintenance
	ForeignServer Reason = "foreign-server"  // the nodes in Needed still do, on a server that was started by hand
	Diverged      Reason = "diverged"        // the nodes in Needed were promoted by hand, and lack WAL that another has

	Founding       Reason = "founding"         // the node in Needed is creating or adopting the database
	Unsurveyed     Reason = "unsurveyed"       // that waits for the nodes in Needed to report
	UnexpectedData Reason = "unexpected-data"  // the nodes in Needed have data, and none is to be adopted
	NothingToAdopt Reason = "nothing-to-adopt" // the node in Needed has no database
)

// Verdict says which nodes can be promoted without losing an acknowledged commit, or what is missing.
type Verdict struct {
	Reason Reason   `json:"reason"`
	Ready  []string `json:"ready,omitempty"`
	Behind []string `json:"behind,omitempty"`
	// Needed names the nodes that the reason is about. With Unheard and BelowFloor, some of them may
	// be enough; the last primary comes first.
	Needed []string `json:"needed,omitempty"`
	// Target is the position that the next primary must hold, as far as it is known.
	Target Position `json:"target,omitzero"`
}

// Safe reports whether the database has a primary or gets one without outside help.
func (v Verdict) Safe() bool {
	return v.Reason == HasPrimary || v.Reason == Promotable || v.Reason == CatchingUp || v.Reason == Founding
}

func (v Verdict) String() string {
	needed := strings.Join(v.Needed, ", ")
	switch v.Reason {
	case HasPrimary:
		return "the database has a primary"
	case Promotable:
		return strings.Join(v.Ready, ", ") + " can be promoted"
	case CatchingUp:
		return "waiting for " + strings.Join(v.Behind, ", ") + " to catch up"
	case Unheard:
		return "waiting for " + needed + ", which may have acknowledged commits that the other nodes lack"
	case BelowFloor:
		return fmt.Sprintf("waiting for %s, because no available copy has reached %s", needed, v.Target)
	case RecordIsOld:
		return "waiting for " + needed + ", because the cluster's log may lack a later failover"
	case ChangedByHand:
		return "waiting for " + needed + ", where commits may have been made during the maintenance"
	case ForeignServer:
		return "a writable server that the cluster did not start is running on " + needed
	case Diverged:
		return "a promotion by hand on " + needed + " has made the copies diverge; each may have commits that another lacks"
	case NoCandidate:
		return "no node that may be the primary has a usable copy"
	case CopiesLost:
		return "the copies that may have had the last acknowledged commits were lost or replaced"
	case Founding:
		return needed + " is setting up the database"
	case Unsurveyed:
		return "waiting for " + needed + " to report existing data before the database is set up"
	case UnexpectedData:
		return "the data directory on " + needed + " is not empty; adopt the data or move it away"
	case NothingToAdopt:
		return needed + " has no database to adopt"
	}
	return string(v.Reason)
}

// Verdict applies R4 to the answers.
func (r Record) Verdict(ctx Context) Verdict {
	switch {
	case r.System == "":
		return r.foundingVerdict(ctx)
	case r.IsOpen():
		return Verdict{Reason: HasPrimary}
	}
	v := Verdict{Target: r.target(ctx)}
	if r.Accepted == "" {
		if v.Reason, v.Needed = r.missing(v.Target, ctx); v.Reason != "" {
			return v
		}
	}
	for _, node := range sortedNodes(r.Answers) {
		switch {
		case !r.eligible(node, ctx):
		case r.Answers[node].holds(v.Target):
			v.Ready = append(v.Ready, node)
		case r.supplier(node, v.Target) != "":
			v.Behind = append(v.Behind, node)
		}
	}
	switch {
	case len(v.Ready) > 0:
		v.Reason = Promotable
	case len(v.Behind) > 0:
		v.Reason = CatchingUp
	default:
		v.Reason = NoCandidate
	}
	return v
}

// eligible reports whether a node may be promoted if it has the data. A copy that was to be rebuilt
// may be damaged, so only an administrator can choose it.
func (r Record) eligible(node string, ctx Context) bool {
	if r.Accepted != "" {
		return node == r.Accepted && ctx.promotable(node)
	}
	return ctx.promotable(node) && !r.Copies[node].Rebuild
}

// target returns the position that the next primary must hold: the floor, and all that any answer
// holds of the last epoch's timeline. A higher offset on another timeline is an abandoned tail.
func (r Record) target(ctx Context) Position {
	if r.Accepted != "" {
		return r.furthest(r.Accepted)
	}
	target := r.Floor
	covered := !r.Doubted && r.covered(r.heard)
	for node, a := range r.Answers {
		// What only a bystander has was never acknowledged, and a failed fetch would block the failover.
		if m := r.Member(node); covered && !r.eligible(node, ctx) && m != r.Primary && !r.inSets(m) {
			continue
		}
		p := a.Position
		counts := p.Timeline == r.History.Timeline() || r.Doubted && p.Timeline > r.History.Timeline()
		isFurther := p.Timeline > target.Timeline || p.Timeline == target.Timeline && p.Offset > target.Offset
		if counts && isFurther {
			target = p
		}
	}
	if r.Unattended {
		return r.extendedByHand(target)
	}
	return target
}

// supplier returns a node from which another can fetch up to the target, or "".
func (r Record) supplier(node string, target Position) string {
	for _, other := range sortedNodes(r.Answers) {
		if other != node && r.Answers[other].holds(target) && r.mayFetch(node, other) {
			return other
		}
	}
	return ""
}

// mayFetch reports whether the WAL of a node's copy is known to be a prefix of a source's history.
func (r Record) mayFetch(node, source string) bool {
	own, a := r.Answers[node], r.Answers[source]
	return a.History.continues(own.History, own.Position) && !r.disputed(a.Position)
}

// missing returns why the answers do not show where the acknowledged commits end, or "".
func (r Record) missing(target Position, ctx Context) (Reason, []string) {
	if silent := r.doubtful(ctx); len(silent) > 0 {
		return RecordIsOld, silent
	}
	if reason, nodes := r.missingAfterMaintenance(ctx); reason != "" {
		return reason, nodes
	}
	// A doubt adds to R4, unless the answers show that the recorded sets belong to a past epoch.
	if superseded := r.Doubted && target.Timeline > r.History.Timeline(); !superseded && !r.covered(r.heard) && !r.primaryVouches(ctx) {
		return r.await(Unheard, func(m Member) bool { return m == r.Primary || r.inSets(m) })
	}
	if r.disputed(target) {
		return Diverged, r.promotedByHand()
	}
	if nodes := r.divergedByHand(target); len(nodes) > 0 {
		return Diverged, nodes
	}
	for _, a := range r.Answers {
		if a.holds(target) && a.holds(r.Floor) {
			return "", nil
		}
	}
	return r.await(BelowFloor, func(m Member) bool { return r.Copies[m.Node].established() })
}

// doubtful returns the nodes that may have been a primary unknown to a doubted record, removed ones
// included. A partial copy cannot be the last one, since it was marked while another served.
func (r Record) doubtful(ctx Context) []string {
	if !r.Doubted {
		return nil
	}
	nodes := slices.Compact(slices.Sorted(slices.Values(append(sortedNodes(r.Copies), ctx.Nodes...))))
	return slices.DeleteFunc(nodes, func(node string) bool {
		a, answered := r.Answers[node]
		if !answered {
			return false
		}
		return a.Copy != 0 || a.Data == Partial || !r.Copies[node].established()
	})
}

// heard reports whether this very copy has answered (R8).
func (r Record) heard(m Member) bool { return m.Copy != 0 && r.Answers[m.Node].Copy == m.Copy }

// primaryVouches reports whether the last primary's answer stands in for those of the members. After
// a boot its disk may have been set back, so then it does only for members that cannot answer (R9).
func (r Record) primaryVouches(ctx Context) bool {
	if !r.heard(r.Primary) {
		return false
	}
	for node := range r.Copies {
		_, answered := r.Answers[node]
		absent := ctx.Presence[node] == Off || ctx.Presence[node] == Excluded || !slices.Contains(ctx.Nodes, node)
		awaited := !answered && !absent && !r.givenUp(node, ctx)
		if r.Interrupted && r.inSets(r.Member(node)) && awaited {
			return false
		}
	}
	return true
}

// await names the nodes whose copies could help and have not answered, the last primary first.
func (r Record) await(reason Reason, helps func(Member) bool) (Reason, []string) {
	var nodes []string
	for _, node := range sortedNodes(r.Copies) {
		switch m := r.Member(node); {
		case r.heard(m) || !helps(m):
		case m == r.Primary:
			nodes = slices.Insert(nodes, 0, node)
		default:
			nodes = append(nodes, node)
		}
	}
	if len(nodes) == 0 {
		return CopiesLost, nil
	}
	return reason, nodes
}

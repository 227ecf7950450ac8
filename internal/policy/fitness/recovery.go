package fitness

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// A failed health check stops an instance only if that can help. Each node decides that for its own
// instances, from the replicated state.

// Failure is a check that has failed often enough to count as a failed monitor.
type Failure struct {
	Resource string
	Check    string // its key
	// Futile: the instance was started less than RetryAfter ago, and has not been cured since.
	Futile bool
	// Insists: the check itself sets on_fail = "restart".
	Insists bool
	// Answers: the instance still passes another page check.
	Answers bool
	// Relieved: a resync of its volume has only just yielded to it, and may have been the cause.
	Relieved bool
	// Starting: the start has timed out, and fails unless the instance is left running.
	Starting bool
}

// RetryAfter is how long after a restart that did not help it is tried again, if no instance works.
const RetryAfter = 5 * time.Minute

// Situation is what a node knows when it decides.
type Situation struct {
	Failure
	State    *cluster.State
	Now      time.Time
	Node     string
	Quorate  bool // otherwise State says nothing of the other nodes
	Invalid  bool // validate fails on this node
	DiskFull bool // the storage that would follow it to another node
	Episodes Episodes
	Reprieve string // see traffic.Comparison.Reprieve
	// Unwritable: failed disks block commits, so the other nodes decide without sharing their results.
	Unwritable bool
	// Holders returns the nodes that hold a VRRP address.
	Holders func(address string) []string
}

// Decision is what to do about a Failure. The zero value is to recover at once.
type Decision struct {
	// Leave says why the instance is left running. It gets no traffic while another one is healthy.
	Leave string
	// Tentative: other instances may be about to report the same failure. See Confirmation.
	Tentative bool
}

// recovery has what the rules of DecideRecovery need to know about the service and its other nodes.
type recovery struct {
	Situation
	table   *Table
	service *cluster.Service

	// failing and passing are the other nodes on which the cluster would recover the resource, by their
	// result of the check. A node that does not run the resource may be either.
	failing, passing []*cluster.Member
}

func newRecovery(x Situation) recovery {
	r := recovery{Situation: x, table: In(x.State), service: x.State.Agreed().ServiceOf(x.Resource)}
	for _, m := range x.otherNodes() {
		if cluster.CheckFinding(x.State, m, x.Resource, x.Check).Withdrawn() {
			r.failing = append(r.failing, m)
		} else {
			r.passing = append(r.passing, m)
		}
	}
	return r
}

// DecideRecovery applies the rules of docs/reference/checks.md.
func DecideRecovery(x Situation) Decision {
	r := newRecovery(x)
	if r.DiskFull && !r.Insists && !r.isPathCheck() {
		return Decision{Leave: "its disk is full"}
	}
	// A start that has timed out must fail, or the dependents of the resource would start.
	if r.Starting && !r.State.Agreed().RetriesStart(r.Resource) {
		return Decision{}
	}
	if r.Relieved {
		return Decision{Leave: "a resync may have slowed it"}
	}
	if r.Answers && r.keepsOtherPages() {
		return Decision{Leave: "it still passes other page checks"}
	}
	if r.Invalid && !r.mustStopForTakeover() {
		return Decision{Leave: "validate fails, so it would not start again"}
	}
	if !r.isCoordinated() {
		return Decision{}
	}
	if why := r.whyWait(); why != "" {
		return Decision{Leave: why}
	}
	othersMayFail := r.Unwritable || r.worksElsewhere() || len(r.failing) > 0
	return Decision{Tentative: othersMayFail}
}

// isCoordinated reports whether the instances take turns to restart. They do in a plain clone, unless
// the configuration specifies how to recover it.
func (r recovery) isCoordinated() bool {
	return r.service.IsPlainClone() && !r.Insists && r.State.Config.At(r.Now).RecoversByDefault(r.Resource)
}

// keepsOtherPages reports whether the pages that still work count for more than a restart.
func (r recovery) keepsOtherPages() bool {
	if r.Insists || r.hasFollowers() {
		return false
	}
	return r.State.Agreed().Stateless(r.Resource) || r.isCoordinated()
}

// mustStopForTakeover reports whether another node could take over, but only after a stop on this one.
func (r recovery) mustStopForTakeover() bool {
	trafficMovesByItself := r.isCoordinated() && r.worksElsewhere() && !r.hasFollowers()
	if trafficMovesByItself {
		return false
	}
	return slices.ContainsFunc(slices.Concat(r.passing, r.failing), r.mayTakeOver)
}

// whyWait returns why a coordinated instance is not restarted now, or "".
func (r recovery) whyWait() string {
	if r.Reprieve != "" && !r.hasFollowers() {
		return r.Reprieve
	}
	if r.Futile && !r.worksElsewhere() {
		return "a restart has not helped"
	}
	// The other nodes cannot report their results, but the address would have left for a healthy instance.
	if r.Unwritable && r.holdsAddress(r.Node) {
		return "it still holds the address, so the cause is probably shared"
	}
	for _, m := range r.passing {
		if r.Episodes.open(r.Failure, m.Name, r.Now) && r.mayShareCause(m) {
			return fmt.Sprintf("it has only just recovered on %s", m.Name)
		}
	}
	for _, m := range r.failing {
		// An instance that would not start again is not restarted, so it is no use to wait for it.
		wouldStart := m.Validation(r.Resource).State != cluster.ValidationFailed
		if wouldStart && r.mayShareCause(m) && r.goesFirst(m) {
			return fmt.Sprintf("it fails on %s too, so the cause is probably shared", m.Name)
		}
	}
	return ""
}

func (r recovery) mayShareCause(m *cluster.Member) bool {
	return r.Episodes.alike(r.Failure, m.Name, r.Node, r.Now)
}

// worksElsewhere reports whether another instance passes the check, and stays up. Its other checks may fail.
func (r recovery) worksElsewhere() bool {
	return slices.ContainsFunc(r.passing, func(m *cluster.Member) bool {
		if !r.table.staysUp(m, r.Resource) {
			return false
		}
		return r.State.ServesAll(m, []string{r.Resource}) || cluster.InstanceOn(r.State, m, r.Resource).FailsChecks()
	})
}

// mayTakeOver reports whether the cluster would try m, and nothing shows now that it would fail there.
func (r recovery) mayTakeOver(m *cluster.Member) bool {
	isExcluded := m.Validation(r.Resource).State == cluster.ValidationExcluded
	isBanned := m.FailCount(cluster.Counter{Instance: r.Resource, Operation: "start"}) == cluster.Infinity
	if isExcluded || isBanned || r.State.StopIsPlanned(m.Name, r.Resource) {
		return false
	}
	// A failed start that has not led to a ban does not count, because the cluster would try again.
	for _, id := range r.table.parts(r.service) {
		if r.table.instanceFaults(m, id).only(Prepare, Validate, Check).Unfit() {
			return false
		}
	}
	return true
}

// hasFollowers reports whether resources are colocated with the service. They leave only an instance that stops.
func (r recovery) hasFollowers() bool {
	isOwn := func(id string) bool { return r.State.Agreed().ServiceOf(id) == r.service }
	hasOwn := func(set cluster.ResourceSet) bool { return slices.ContainsFunc(set.Resources, isOwn) }
	return slices.ContainsFunc(r.State.Config.Colocations, func(c cluster.Colocation) bool {
		return isOwn(c.With) || slices.ContainsFunc(c.Sets, hasOwn)
	})
}

// otherNodes returns the other nodes on which the cluster would recover the resource.
func (x Situation) otherNodes() []*cluster.Member {
	// Without quorum, or while no disk accepts a commit, the state's view of other nodes is stale.
	if !x.Quorate || x.Unwritable {
		return nil
	}
	s := x.State
	var others []*cluster.Member
	for i := range s.Members {
		m := &s.Members[i]
		isOther := m.Name != x.Node && m.State == cluster.NodeOnline && !s.IsWitness(m)
		if isOther && !s.Vacates(m.Name, x.Resource) && !s.InMaintenance(m.Incarnation) {
			others = append(others, m)
		}
	}
	return others
}

// goesFirst reports whether the failing instance on m is restarted before this node's: one that is
// being restarted already, then one that holds no address, then by name.
func (r recovery) goesFirst(m *cluster.Member) bool {
	self := r.State.Member(r.Node)
	runsHere := self == nil || cluster.InstanceOn(r.State, self, r.Resource).Runs()
	runsThere := cluster.InstanceOn(r.State, m, r.Resource).Runs()
	if runsHere != runsThere {
		return runsHere
	}
	holdsHere, holdsThere := r.holdsAddress(r.Node), r.holdsAddress(m.Name)
	if holdsHere != holdsThere {
		return holdsHere
	}
	return m.Name < r.Node
}

// holdsAddress reports whether a node has a virtual IP that serves the service.
func (r recovery) holdsAddress(node string) bool {
	s := r.State
	return slices.ContainsFunc(s.Config.VirtualIPs(), func(ip cluster.VirtualIP) bool {
		// An address that names no service may still be colocated with this one.
		servesAnother := ip.Serves != "" && s.Agreed().ServiceOf(ip.Serves) != r.service
		if servesAnother {
			return false
		}
		if ip.VRRP {
			return slices.Contains(r.Holders(ip.ID), node)
		}
		return slices.Contains(s.ActiveOn(s.Config.FindResource(ip.ID)), node)
	})
}

// IsLastResort reports whether a node is the only one left for a primitive that runs on one node at a time.
// At a first attempt, a node that it was told to leave still counts, because a failure may withdraw that request.
func (t *Table) IsLastResort(id, node string) bool {
	v, self := t.s.Agreed().ServiceOf(id), t.s.Member(node)
	if v == nil || v.Kind == cluster.Clone || self == nil {
		return false
	}
	isRetry := cluster.FailedInOutage(t.s, self, id)
	return !slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool {
		isOther := m.Name != node && m.State == cluster.NodeOnline && !t.s.IsWitness(&m)
		excluded := t.s.InMaintenance(m.Incarnation) || isRetry && t.s.Vacates(m.Name, id)
		return isOther && !excluded && t.isWorthATry(v, &m)
	})
}

// isWorthATry reports whether m is fit, apart from starts that failed before this outage and ban it no more.
func (t *Table) isWorthATry(v *cluster.Service, m *cluster.Member) bool {
	hasExpired := func(e Evidence) bool {
		isCounted := cluster.HasFailCount(m, cluster.Counter{Instance: e.Resource, Operation: "start"})
		return e.Source == Start && !isCounted && !cluster.FailedInOutage(t.s, m, e.Resource)
	}
	return !slices.DeleteFunc(t.Faults(v, m.Name), hasExpired).Unfit()
}

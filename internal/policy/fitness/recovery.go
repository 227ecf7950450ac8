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

// DecideRecovery applies the rules of docs/concepts/checks.md.
func DecideRecovery(x Situation) Decision {
	v, table, others := x.State.Agreed().ServiceOf(x.Resource), In(x.State), x.otherNodes()
	coordinated := v.IsPlainClone() && !x.Insists && x.State.Config.At(x.Now).RecoversByDefault(x.Resource)
	var failing []*cluster.Member
	healthy, spare := false, false
	for _, m := range others {
		if cluster.CheckFinding(x.State, m, x.Resource, x.Check).Withdrawn() {
			failing = append(failing, m)
		} else if x.couldServe(table, m) {
			healthy = true
		}
		spare = spare || x.mayTakeOver(m, table.Faults(v, m.Name))
	}
	withdrawalSuffices := coordinated && healthy && !x.hasFollowers(v)
	switch {
	case x.DiskFull && !x.Insists && !x.isPathCheck():
		return Decision{Leave: "its disk is full"}
	case x.Starting && !x.State.Agreed().RetriesStart(x.Resource): // its dependents must not start
		return Decision{}
	case x.Answers && (v.Stateless || coordinated) && !x.Insists && !x.hasFollowers(v):
		return Decision{Leave: "it still passes other page checks"}
	case x.Invalid && (!spare || withdrawalSuffices):
		return Decision{Leave: "validate fails, so it would not start again"}
	case !coordinated:
		return Decision{}
	case x.Reprieve != "" && !x.hasFollowers(v):
		return Decision{Leave: x.Reprieve}
	case x.Futile && !healthy:
		return Decision{Leave: "a restart has not helped"}
	case x.Unwritable && x.holds(x.Node, v): // the address would have left for a healthy instance
		return Decision{Leave: "it still holds the address, so the cause is probably shared"}
	}
	for _, m := range others {
		if !slices.Contains(failing, m) && x.Episodes.open(x.Failure, m.Name, x.Now) && x.Episodes.alike(x.Failure, m.Name, x.Node, x.Now) {
			return Decision{Leave: fmt.Sprintf("it has only just recovered on %s", m.Name)}
		}
	}
	for _, m := range failing {
		if x.Episodes.alike(x.Failure, m.Name, x.Node, x.Now) && m.Validation(x.Resource).State != cluster.ValidationFailed && x.goesFirst(m, v) {
			return Decision{Leave: fmt.Sprintf("it fails on %s too, so the cause is probably shared", m.Name)}
		}
	}
	return Decision{Tentative: x.Unwritable || healthy || failing != nil}
}

// couldServe reports whether the instance on m, which passes the check in question, could have the
// clients instead. Its other checks may fail.
func (x Situation) couldServe(table *Table, m *cluster.Member) bool {
	if !table.staysUp(m, x.Resource) {
		return false
	}
	return x.State.ServesAll(m, []string{x.Resource}) || cluster.InstanceOn(x.State, m, x.Resource).FailsChecks()
}

// mayTakeOver reports whether the cluster would try m, and nothing shows now that it would fail there.
func (x Situation) mayTakeOver(m *cluster.Member, faults Fitness) bool {
	if x.State.StopIsPlanned(m.Name, x.Resource) {
		return false
	}
	return !faults.only(Prepare, Validate, Check).Unfit() && m.Validation(x.Resource).State != cluster.ValidationExcluded &&
		m.FailCount(cluster.Counter{Instance: x.Resource, Operation: "start"}) != cluster.Infinity
}

// hasFollowers reports whether resources are colocated with v. They leave only an instance that stops.
func (x Situation) hasFollowers(v *cluster.Service) bool {
	names := func(id string) bool { return x.State.Agreed().ServiceOf(id) == v }
	return slices.ContainsFunc(x.State.Config.Colocations, func(c cluster.Colocation) bool {
		return names(c.With) || slices.ContainsFunc(c.Sets, func(set cluster.ResourceSet) bool { return slices.ContainsFunc(set.Resources, names) })
	})
}

// otherNodes returns the other nodes on which the cluster would recover the resource.
func (x Situation) otherNodes() (others []*cluster.Member) {
	s := x.State
	for i := range s.Members {
		m := &s.Members[i]
		if x.Quorate && !x.Unwritable && m.Name != x.Node && m.State == cluster.NodeOnline && !s.IsWitness(m) && !s.Vacates(m.Name, x.Resource) && !s.InMaintenance(m.Incarnation) {
			others = append(others, m)
		}
	}
	return others
}

// goesFirst reports whether the failing instance on m is restarted before this node's: one that is
// being restarted already, then one that holds no address, then by name.
func (x Situation) goesFirst(m *cluster.Member, v *cluster.Service) bool {
	isRestarting := func(m *cluster.Member) bool { return m != nil && !cluster.InstanceOn(x.State, m, x.Resource).Runs() }
	if mine, its := isRestarting(x.State.Member(x.Node)), isRestarting(m); mine != its {
		return its
	}
	if mine, its := x.holds(x.Node, v), x.holds(m.Name, v); mine != its {
		return mine
	}
	return m.Name < x.Node
}

// holds reports whether a node has a virtual IP that serves v.
func (x Situation) holds(node string, v *cluster.Service) bool {
	s := x.State
	return slices.ContainsFunc(s.Config.VirtualIPs(), func(ip cluster.VirtualIP) bool {
		switch {
		case ip.Serves != "" && s.Agreed().ServiceOf(ip.Serves) != v: // one without serves may be colocated with it
			return false
		case ip.VRRP:
			return slices.Contains(x.Holders(ip.ID), node)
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

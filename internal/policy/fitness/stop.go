package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Stop is a planned stop of instances on one node.
type Stop struct {
	Purpose Purpose
	Node    string
	// Service is the one that is restarted, if any.
	Service *cluster.Service
	// Before and After are the scheduler's plans without and with the stop.
	Before, After *cluster.Plan
	// Expected are the nodes that are meant to have an instance of Service. The plans leave out one
	// that cannot start it yet, as during the pull of an image.
	Expected []string
	// CanWait: the question will be repeated, so probes that are under way get their time.
	CanWait bool
}

// Purpose is what a stop is for.
type Purpose int

const (
	ToLeave     Purpose = iota // a move, ban, drill or safe standby
	ToReboot                   // the drain of a rolling reboot
	ToRoll                     // a turn of a rolling restart, for which another instance must serve
	ToRestart                  // the restart of the only running instance, unless there should be another
	ToInterrupt                // a restart whose downtime is expected
)

func (p Purpose) restarts() bool { return p == ToRoll || p == ToRestart || p == ToInterrupt }

// Objection is one reason against a stop.
type Objection struct {
	Ground   Ground
	Resource string // a primitive
	Text     string
}

// Ground is the kind of an objection.
type Ground int

const (
	DataStaysBehind Ground = iota // no other node has the data that it has written
	DiskHeld                      // a foreign process would keep its disk from being released
	Busy                          // another workflow has the service
	WouldNotStart                 // the restarted instance would stay down
	SpareFailed                   // the other instance has failed, and does not return by itself
	NoReplacement                 // no other instance is ready
	UnfitSuccessor                // only unfit nodes would be left
)

// Objections are all reasons against a stop, in the order of their grounds.
type Objections []Objection

// Reason returns the first one, or "".
func (all Objections) Reason() string {
	if len(all) == 0 {
		return ""
	}
	return all[0].Text
}

// On returns those on one ground.
func (all Objections) On(ground Ground) Objections {
	return slices.DeleteFunc(slices.Clone(all), func(o Objection) bool { return o.Ground != ground })
}

// add appends an objection, unless its text is empty.
func (all *Objections) add(ground Ground, id, text string) {
	if text != "" {
		*all = append(*all, Objection{ground, id, text})
	}
}

// MayStop decides every planned stop, when it is due. It returns no objection if the stop is safe.
// Failovers, recoveries, shutdowns, 'ha resource stop' and plain standbys never wait for it.
func (t *Table) MayStop(x Stop) Objections {
	d := newDeparture(t, x)
	var all Objections
	for _, v := range t.s.Agreed().Services() {
		for _, id := range v.Parts {
			if d.leaves(id) {
				all = append(all, d.objectionsTo(v, id)...)
			}
		}
	}
	// A restart with expected downtime also takes the service behind its addresses down.
	if x.Purpose != ToInterrupt {
		for _, ip := range t.s.Config.VirtualIPs() {
			all.add(NoReplacement, ip.ID, cmp.Or(d.unservedAddress(ip), d.unclaimableAddress(ip)))
		}
	}
	slices.SortStableFunc(all, func(a, b Objection) int { return cmp.Compare(a.Ground, b.Ground) })
	return all
}

// objectionsTo returns the reasons against the stop of one primitive that leaves the node.
func (d departure) objectionsTo(v *cluster.Service, id string) Objections {
	var all Objections
	if d.Purpose.restarts() {
		all.add(WouldNotStart, id, d.Invalid(id, d.Node))
	}
	all.add(UnfitSuccessor, id, d.unfitSuccessor(v, id))

	// The other rules protect clients. They must not delay the stop of an instance without any,
	// because that stop may be its repair.
	if !d.hasClients(id, d.Node) {
		return all
	}
	all.add(DataStaysBehind, id, d.dataStaysBehind(id))
	all.add(DiskHeld, id, d.diskIsHeld(id))
	all.add(Busy, id, d.otherWorkflow(v))
	all.add(SpareFailed, id, d.failedSpare(v, id))
	all.add(NoReplacement, id, cmp.Or(d.incompleteMirror(id), d.lastInstance(v, id)))
	return all
}

// otherWorkflow names the one that has a service. One that waits or has halted holds nothing.
func (d departure) otherWorkflow(v *cluster.Service) string {
	if d.s.Reboot.Active() && d.Purpose != ToReboot {
		return "a rolling reboot is under way"
	}
	if x := d.s.OpenDrill(); x != nil && (x.Concerns(v.ID) || d.shareClients(v, x.Service)) {
		return "a drill of " + x.Service + " is under way"
	}
	for _, x := range d.s.Restarts {
		if x.Step != cluster.RestartWaiting && d.shareClients(v, x.Resource) {
			return "a restart of " + x.Resource + " is under way"
		}
	}
	return ""
}

// failedSpare keeps a restart that has halted from being repeated on the last instance: the cause of
// the halt would take the service down.
func (d departure) failedSpare(v *cluster.Service, id string) string {
	if d.Purpose != ToRestart || v != d.Service {
		return ""
	}
	for i := range d.s.Members {
		m := &d.s.Members[i]
		if m.Name != d.Node && hasFailures(m, id) {
			return fmt.Sprintf("%s has the only instance of %s that serves clients; "+
				"repair the one on %s first, and run 'ha resource cleanup %[2]s'", d.Node, v.ID, m.Name)
		}
	}
	return ""
}

// lastInstance finds a clone that loses its only working instance. One that has no second instance
// moves like a primitive, with the downtime that users expect of that.
func (d departure) lastInstance(v *cluster.Service, id string) string {
	hasInstances := v.Kind == cluster.Clone || v.VRRP
	isReplica := v.Promotable && !d.isPrimary(id) // clients use the primary
	if !hasInstances || isReplica || d.Purpose == ToInterrupt {
		return ""
	}
	peers := d.peers(id)
	if d.replacedOnOneOf(peers, id) {
		return ""
	}
	if len(peers) > 0 {
		return fmt.Sprintf("%s works only on %s, and is not ready on %s", id, d.Node, strings.Join(peers, ", "))
	}
	// A rolling restart has promised to cause no downtime, even if its other instances are gone by now.
	if d.rolls(id) {
		return fmt.Sprintf("%s works only on %s", id, d.Node)
	}
	return ""
}

// unfitSuccessor finds a primitive that leaves a fit node for unfit ones.
func (d departure) unfitSuccessor(v *cluster.Service, id string) string {
	successors := d.after.placed[id]
	if d.isPrimary(id) {
		successors = d.after.promoted[id]
	}
	fit := func(node string) bool { return !d.Faults(v, node).Unfit() }
	if len(successors) == 0 || !fit(d.Node) || slices.ContainsFunc(successors, fit) {
		return ""
	}
	return fmt.Sprintf("%s would be left on %s, which is unfit: %s", id, successors[0], d.Faults(v, successors[0]).Reason())
}

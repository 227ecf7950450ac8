package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

// Faults returns only the evidence against a node. That is all that a decision needs, and it is
// cheap enough for every service and node in each plan.
func (t *Table) Faults(v *cluster.Service, node string) (f Fitness) {
	m := t.s.Member(node)
	if v == nil || m == nil {
		return nil
	}
	for _, id := range t.parts(v) {
		f = append(f, t.instanceFaults(m, id)...)
		if t.FilesBehind(id, node) {
			f = append(f, t.filesFault(id, node))
		}
		if t.s.Reboot.UnfitNode() == node && id == v.Parts[0] {
			e := fault(Update, id, "its update is unfinished; see 'ha status'")
			e.Advisory = true // the checks judge what already runs there
			f = append(f, e)
		}
		if why := t.copyFault(m, id); why != "" {
			e := fault(Copy, id, "its copy of %s %s", id, why)
			e.Advisory = true // the rules of replication decide where the primary is
			f = append(f, e)
		}
	}
	for _, id := range t.addresses[v] {
		if t.s.LostItsClients(m, id) {
			f = append(f, fault(Gateway, id, "it has lost the clients' network"))
		}
		if m.CannotClaim(id) {
			f = append(f, fault(Claim, id, "it could not claim %s: %s", id, m.Claim(id).Failure))
		}
		if why := m.Claim(id).RouteFailure; why != "" {
			f = append(f, fault(Claim, id, "it %s", why))
		}
	}
	if t.hasPorts(v) {
		if r := portprobe.Node(t.s, v, node); r.Verdict == portprobe.Closed {
			f = append(f, Evidence{Source: Probe, Resource: t.front(v), Verdict: Unfit, Text: r.Text, Advisory: !r.Diverts})
		}
	}
	return f
}

func fault(source Source, id, format string, args ...any) Evidence {
	return Evidence{Source: source, Resource: id, Verdict: Unfit, Text: fmt.Sprintf(format, args...)}
}

// instanceFaults returns why a primitive would not start on m, or does not pass its checks there.
func (t *Table) instanceFaults(m *cluster.Member, id string) Fitness {
	// All these faults are attributes, and most nodes have none.
	if len(m.Attributes) == 0 {
		return nil
	}
	f := t.startFaults(m, id)
	if x := cluster.OwnFinding(t.s, m, id); x.Withdrawn() && t.findingStands(m, id) {
		e := fault(Check, id, "%s fails its health check: %s", id, x.Reason)
		e.Advisory = cluster.ReportedChecks(t.s, m, id).Keeps
		f = append(f, e)
	}
	return f
}

// copyFault returns what is wrong with m's copy of a primitive, if that is replicated.
func (t *Table) copyFault(m *cluster.Member, id string) string {
	if cluster.IsVolume(t.s, id) {
		return t.volumeFault(id, m.Name)
	}
	if !t.s.Agreed().IsReplicated(id) {
		return cmp.Or(t.UnusableCopy(m, id), t.handlerFault(m, id))
	}
	if why := t.s.OwnCopyFault(m, id); why != "" {
		return "could not serve: " + why
	}
	if why := m.CopyLag(id); why != "" {
		return "is not current: " + why
	}
	if !t.s.HasData(m.Name, id) {
		return "is not in sync"
	}
	return ""
}

// startFaults returns why a primitive would not start on m.
func (t *Table) startFaults(m *cluster.Member, id string) (f Fitness) {
	if m.IsUnprepared(id) {
		f = append(f, fault(Prepare, id, "it could not start %s: %s", id, t.s.WhyUnprepared(m.Name, id)))
	}
	if t.validations[id] != "" && m.Validation(id).State == cluster.ValidationFailed {
		f = append(f, fault(Validate, id, "validate fails for %s: %s", id, m.Validation(id).Reason))
	}
	if at, failed := t.failedStart(m, id); failed {
		e := fault(Start, id, "the start of %s has failed there; after a repair, run 'ha resource cleanup %[1]s'", id)
		if e.Failed = at; t.s.Agreed().RetriesStart(id) {
			e.Text = "the start of " + id + " has failed there"
		}
		f = append(f, e)
	}
	for i := range f {
		f[i].Latent = cluster.InstanceOn(t.s, m, id).Serves()
	}
	return f
}

// failedStart reports whether a start has failed on m, and the service has not worked there since.
// For clones, and in older formats, only the fail count shows that.
func (t *Table) failedStart(m *cluster.Member, id string) (at time.Time, failed bool) {
	if at, failed := cluster.FailedStart(m, id); failed {
		return at, !cluster.InstanceOn(t.s, m, id).Serves()
	}
	counter := cluster.Counter{Instance: id, Operation: "start"}
	if !cluster.HasFailCount(m, counter) || cluster.InstanceOn(t.s, m, id).Serves() {
		return at, false
	}
	at = m.LastFailure(counter)
	served := t.s.Facts.Service(t.s.Agreed().ServiceOf(id)).Served[m.Name]
	return at, served.Before(at.Add(time.Second)) // a failure's time is in whole seconds
}

// findingStands reports whether the last result of the checks still counts. Only a start renews it
// on a spare, so there it ends with the fail counts. A clone's instance may be between two starts.
func (t *Table) findingStands(m *cluster.Member, id string) bool {
	for c := range m.FailCounts() {
		if c.Instance == id {
			return true
		}
	}
	return m.MayRun(id) || t.s.Agreed().ServiceOf(id).Kind == cluster.Clone ||
		slices.ContainsFunc(t.s.Grants, func(g cluster.Grant) bool { return g.Resource == id && g.HeldBy(m.Name) })
}

// Spare is the evidence against a node that does not run the primitive.
type Spare struct {
	Evidence
	Node string
}

// UnfitSpares returns the nodes on which no forecast or guard may count to take over a primitive
// from a node without that fault. A new start supersedes the checks and the data of a stopped instance.
func (t *Table) UnfitSpares() (spares []Spare) {
	for _, v := range t.s.Agreed().Services() {
		for i := range t.s.Members {
			node := t.s.Members[i].Name
			for _, e := range t.Faults(v, node) {
				if e.Source == Check || e.Source == Copy || !slices.Contains(v.Parts, e.Resource) {
					continue
				}
				better := func(holder string) bool { return !t.Faults(v, holder).Refutes(e) }
				if on := t.s.ActiveOn(t.s.Config.FindResource(e.Resource)); !slices.Contains(on, node) && slices.ContainsFunc(on, better) {
					spares = append(spares, Spare{e, node})
				}
			}
		}
	}
	return spares
}

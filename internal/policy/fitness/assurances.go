package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

// assurances returns what each source that applies has verified on m, unless it has found a fault.
func (t *Table) assurances(v *cluster.Service, m *cluster.Member) (f Fitness) {
	add := func(source Source, id, doubt string) {
		e := Evidence{Source: source, Resource: id, Verdict: Fit, Text: doubt}
		if doubt != "" {
			e.Verdict = Unverified
		}
		f = append(f, e)
	}
	for _, id := range t.parts(v) {
		r, runs := t.s.Config.FindResource(id), t.runs(m, id)
		agent, _ := t.s.Config.FenceParams(r)
		switch {
		case agent == cluster.VirtualIPAgent && len(t.parts(v)) > 1: // it says nothing of the service
		case runs:
			add(Start, id, "")
		case t.s.Agreed().ServiceOf(id).Kind == cluster.Clone:
			add(Start, id, id+" does not run there yet")
		case agent.IsBuiltin() || agent.MayBeUnit():
			add(Prepare, id, "")
		}
		switch x := m.Validation(id); {
		case t.validations[id] != "" && x.State == cluster.ValidationPassed:
			add(Validate, id, "")
		case t.validations[id] != "":
			add(Validate, id, fmt.Sprintf("the configuration of %s (%s)", id, cmp.Or(x.Reason, "validate has not run yet")))
		case !runs && agent != cluster.VirtualIPAgent && !cluster.IsMountAgent(agent):
			add(Validate, id, fmt.Sprintf("the configuration of %s (it has no validate)", id))
		}
		if runs && len(t.s.Config.ChecksOf(r)) > 0 {
			add(Check, id, t.sharedFailures(m, id))
		}
		if doubt, hasStorage := t.storageDoubt(m, id, agent); hasStorage {
			add(Copy, id, doubt)
		}
		if t.s.Agreed().IsReplicated(id) {
			add(Copy, id, "")
		}
	}
	for _, id := range t.addresses[v] {
		switch r := m.Claim(id); {
		case !slices.Contains(t.s.Agreed().ClaimedAddresses(), id):
		case r.Took > 0 && r.Unverified == "":
			f = append(f, Evidence{Source: Claim, Resource: id, Verdict: Fit, Proven: r.Claimed})
		default:
			add(Claim, id, fmt.Sprintf("the claim of %s (%s)", id, cmp.Or(r.Unverified, "only a takeover or drill tests it")))
		}
	}
	if t.hasPorts(v) {
		switch r := portprobe.Node(t.s, v, m.Name); r.Verdict {
		case portprobe.Open:
			add(Probe, t.front(v), "")
		default:
			add(Probe, t.front(v), fmt.Sprintf("its ports (%s)", cmp.Or(r.Text, "no peer has probed them")))
		}
	}
	// A directory is no better verified than the disk below it.
	doubted := f.only(Copy).Verdict() != Fit
	return slices.DeleteFunc(f, func(e Evidence) bool { return doubted && e.Source == Copy && e.Verdict == Fit })
}

// sharedFailures names the checks that fail on m although they are no fault of it, or returns "".
func (t *Table) sharedFailures(m *cluster.Member, id string) string {
	var names []string
	for _, r := range cluster.ReportedChecks(t.s, m, id).Results {
		if r.Fails() {
			names = append(names, r.Name)
		}
	}
	if names == nil {
		return ""
	}
	return strings.Join(names, ", ") + " (failing on all nodes)"
}

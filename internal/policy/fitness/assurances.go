package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/portprobe"
)

// assurances returns what each source that applies has verified on m, unless it has found a fault.
func (t *Table) assurances(v *cluster.Service, m *cluster.Member) (f Fitness) {
	for _, id := range t.parts(v) {
		agent, _ := t.s.Config.ParamsOf(t.s.Config.FindResource(id))
		isSideAddress := agent == cluster.VirtualIPAgent && len(t.parts(v)) > 1 // its start says nothing of the service
		if !isSideAddress {
			f = append(f, t.startAssurances(m, id, agent)...)
		}
		f = append(f, t.validateAssurances(m, id, agent)...)
		f = append(f, t.checkAssurances(m, id)...)
		f = append(f, t.dataAssurances(m, id, agent)...)
	}
	for _, id := range t.addresses[v] {
		switch r := m.Claim(id); {
		case !slices.Contains(t.s.Agreed().ClaimedAddresses(), id):
		case r.Took > 0 && r.Unverified == "":
			f = append(f, Evidence{Source: Claim, Resource: id, Verdict: Fit, Proven: r.Claimed})
		default:
			f = append(f, doubt(Claim, id, t.drill(id), "the claim of %s (%s)", id, cmp.Or(r.Unverified, "only a takeover or drill tests it")))
		}
	}
	if t.hasPorts(v) {
		f = append(f, t.portAssurances(v, m)...)
	}
	// A directory is no better verified than the disk below it.
	doubted := f.only(Copy).Verdict() != Fit
	return slices.DeleteFunc(f, func(e Evidence) bool { return doubted && e.Source == Copy && e.Verdict == Fit })
}

// portAssurances has nothing for addresses without a service, such as a router's, because they have no ports.
func (t *Table) portAssurances(v *cluster.Service, m *cluster.Member) Fitness {
	const text = "the ports of %s (%s)"
	isAddress := func(id string) bool {
		agent, _ := t.s.Config.ParamsOf(t.s.Config.FindResource(id))
		return cluster.IsAddressAgent(agent)
	}
	switch r, id := portprobe.Node(t.s, v, m.Name), t.front(v); {
	case r.Verdict == portprobe.Open:
		return Fitness{passed(Probe, id)}
	case r.Verdict != portprobe.Unprobed:
		return Fitness{doubt(Probe, id, "let another node reach them, and repeat 'ha ready'", text, id, r.Text)}
	case len(slices.DeleteFunc(slices.Clone(t.parts(v)), isAddress)) == 0:
		return nil
	default:
		const remedy = "add a check of each port with 'ha config edit', unless peer_probes is off"
		e := doubt(Probe, id, remedy, text, id, "no peer probes them")
		e.Rank = report.RankRare
		return Fitness{e}
	}
}

// ranks has the rank of each source's doubts.
var ranks = map[Source]report.Rank{
	Check: report.RankFailing, Copy: report.RankData, Start: report.RankUntried, Claim: report.RankUntried,
	Probe: report.RankPorts, Validate: report.RankConfiguration,
}

func passed(source Source, id string) Evidence {
	return Evidence{Source: source, Resource: id, Verdict: Fit}
}

func doubt(source Source, id, remedy, format string, args ...any) Evidence {
	text := fmt.Sprintf(format, args...)
	return Evidence{Source: source, Resource: id, Verdict: Unverified, Text: text, Remedy: remedy, Rank: ranks[source]}
}

// drill returns the command that moves the service of a primitive to another node.
func (t *Table) drill(id string) string { return "ha drill " + t.name(id) }

// name returns the name of a primitive's service. A separate address keeps its own, because it can move alone.
func (t *Table) name(id string) string {
	v := t.s.Agreed().ServiceOf(id)
	if n := cluster.NamedServiceOf(t.s, id); n != nil && n.Main == v {
		return n.Name
	}
	return v.ID
}

func (t *Table) startAssurances(m *cluster.Member, id string, agent cluster.Agent) (f Fitness) {
	v := t.s.Agreed().ServiceOf(id)
	if cluster.InstanceOn(t.s, m, id).Serves() {
		return Fitness{passed(Start, id)}
	}
	if v.Kind == cluster.Clone {
		return Fitness{doubt(Start, id, "ha explain "+v.ID, "whether %s works (it does not run there yet)", id)}
	}
	if agent.IsBuiltin() || agent.MayBeUnit() {
		f = append(f, passed(Prepare, id))
	}
	hasServed := !t.s.Facts.Service(v).Served[m.Name].IsZero()
	if !hasServed && agent != cluster.VirtualIPAgent {
		f = append(f, doubt(Start, id, t.drill(id), "whether %s works (it has never run there)", t.name(id)))
	}
	return f
}

func (t *Table) validateAssurances(m *cluster.Member, id string, agent cluster.Agent) Fitness {
	const text = "the configuration of %s (%s)"
	switch x := m.Validation(id); {
	case t.validations[id] != "" && x.State == cluster.ValidationPassed:
		return Fitness{passed(Validate, id)}
	case t.validations[id] != "":
		return Fitness{doubt(Validate, id, t.drill(id), text, id, cmp.Or(x.Reason, "validate has not run yet"))}
	case agent == cluster.ComposeAgent: // The inspection of a spare has Compose read the project.
	case !cluster.InstanceOn(t.s, m, id).Serves() && agent != cluster.VirtualIPAgent && !cluster.IsMountAgent(agent):
		return Fitness{doubt(Validate, id, "add a validate command with 'ha config edit'", text, id, "it has no validate")}
	}
	return nil
}

func (t *Table) checkAssurances(m *cluster.Member, id string) (f Fitness) {
	if !cluster.InstanceOn(t.s, m, id).Serves() {
		return nil
	}
	e := passed(Check, id)
	for _, c := range cluster.VerifyingChecks(t.s, m, id) {
		if settings.IsFrontPageOnly(c) {
			e.FrontPages = append(e.FrontPages, cluster.CheckName(c))
		} else {
			e.Requests = append(e.Requests, cluster.CheckName(c))
		}
	}
	if e.Requests != nil || e.FrontPages != nil {
		f = append(f, e)
	}
	if names := t.sharedFailures(m, id); names != "" {
		f = append(f, doubt(Check, id, "repair it; see 'ha status'", "%s", names))
	}
	return f
}

func (t *Table) dataAssurances(m *cluster.Member, id string, agent cluster.Agent) Fitness {
	if t.s.Agreed().IsReplicated(id) {
		return Fitness{passed(Copy, id)}
	}
	text, hasStorage := t.storageDoubt(m, id, agent)
	remedy := t.drill(id)
	if agent.Class == "systemd" {
		remedy = "ha protect " + settings.QuoteIfNeeded(agent.Type) + " --data DIRECTORY"
	}
	switch doubts := t.holderDoubts(id); {
	case text != "":
		return append(doubts, doubt(Copy, id, remedy, "%s", text))
	case !cluster.InspectsStorage(t.s, id), cluster.InstanceOn(t.s, m, id).Serves():
		return nil
	case doubts != nil || !hasStorage:
		return doubts
	}
	return Fitness{passed(Copy, id)}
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

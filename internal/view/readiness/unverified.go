package readiness

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/policy/fitness"
)

// This file has the entries of a service's list of what is not verified that follow from the state.
// Package coverage has those that need a survey of the hosts.

// unverified returns them for a service, and for the one behind its address.
func (m *Model) unverified(s *report.Service) (all []report.Unverified) {
	if s.State == report.Stopped {
		return nil
	}
	v := m.agreed.ServiceOf(s.ID)
	parts := v.Parts
	if served := m.served(v); served != nil && served != v {
		parts = slices.Concat(served.Parts, parts)
	}
	for _, id := range parts {
		all = append(all, m.unverifiedPart(id)...)
	}
	all = append(all, m.unverifiedWatchdogs(v)...)
	if m.isLarge() {
		return all
	}
	return append(all, m.unverifiedNodes(v)...)
}

// unverifiedWatchdogs returns an entry for each node that runs a service, and whose watchdog may not reset it.
func (m *Model) unverifiedWatchdogs(v *cluster.Service) (all []report.Unverified) {
	for _, node := range m.State.Facts.Service(v).On {
		if n := m.State.Member(node); n != nil && cluster.HasUnverifiedWatchdog(n) {
			all = append(all, report.Unverified{
				Text:   fmt.Sprintf("whether the watchdog of %s resets it (the options of its softdog are unknown)", node),
				Remedy: "reboot " + node + ", as 'ha cluster reboot' does",
				Rank:   report.RankData,
			})
		}
	}
	return all
}

// unverifiedPart returns the entries of a primitive that apply to all nodes.
func (m *Model) unverifiedPart(id string) (all []report.Unverified) {
	add := func(rank report.Rank, remedy, format string) {
		all = append(all, report.Unverified{Text: fmt.Sprintf(format, id), Remedy: remedy, Rank: rank})
	}
	cfg := &m.State.Config
	agent, _ := cfg.ParamsOf(cfg.FindResource(id))
	addCheck := "add a check with 'ha config edit'"
	if agent.Class == "systemd" {
		addCheck = CheckCommand(agent.Type, "URL_OR_COMMAND")
	}
	switch {
	case Unchecked(cfg, []string{id}) != nil:
		add(report.RankRequest, addCheck, "whether %s works, and not only runs (no check sends it a request)")
	case m.verifiesOnlyPorts(id):
		add(report.RankRequest, addCheck, "whether %s works (no check gets a page with status 2xx)")
	}
	all = append(all, frontPagesOnly(agent, cfg.ChecksOf(cfg.FindResource(id)))...)
	if agent.Class == "systemd" && m.hasUncomparedConfiguration(id) {
		add(report.RankConfiguration, "add a files block for its configuration with 'ha config edit'",
			"whether the spares have the same configuration of %s (no files block compares it)")
	}
	if cluster.IsDRBDAgent(agent) {
		add(report.RankLimit, "monitor the latency of that disk", "a hang of the disk below %s (it causes no failover)")
	}
	if agent == cluster.VolumeAgent {
		all = append(all, m.untestedUtilities(id)...)
	}
	if m.agreed.IsReplicated(id) && m.copyReport(id, m.State.Replicated(id).Primary.Node).Archive != nil {
		add(report.RankLimit, "test the archive command on each replica",
			"whether the replicas of %s can archive WAL (only a primary tests that)")
	}
	return all
}

// frontPagesOnly returns an entry for the sites whose only pages may pass without the application. A command
// counts for all sites, because it is unknown what that tests.
func frontPagesOnly(agent cluster.Agent, checks []cluster.Check) []report.Unverified {
	var origins []string
	for _, c := range checks {
		if !settings.IsFrontPageOnly(c) {
			continue
		}
		origin := settings.Origin(c)
		provesMore := func(other cluster.Check) bool {
			isNamedPage := settings.RequestsPage(other) && !settings.IsFrontPageOnly(other)
			return settings.RunsCommand(other) || isNamedPage && settings.Origin(other) == origin
		}
		if !slices.ContainsFunc(checks, provesMore) && !slices.Contains(origins, origin) {
			origins = append(origins, origin)
		}
	}
	if origins == nil {
		return nil
	}
	remedy := `check a page that needs it, or set proves = "application", with 'ha config edit'`
	if agent.Class == "systemd" {
		remedy = CheckCommand(agent.Type, settings.QuoteIfNeeded(origins[0]+"/PAGE")) + " (for a static site, omit PAGE)"
	}
	const mostNamed = 3
	if more := len(origins) - mostNamed; more > 1 {
		origins = append(origins[:mostNamed], fmt.Sprint(more, " more"))
	}
	text := "the application behind " + List(origins) + " (front page only)"
	return []report.Unverified{{Text: text, Remedy: remedy, Rank: report.RankFrontPage}}
}

// untestedUtilities returns an entry for each release of drbd-utils below a volume, except the tested one.
func (m *Model) untestedUtilities(id string) (all []report.Unverified) {
	for _, c := range cluster.VolumeRecord(m.State, id).Copies {
		version := cluster.VolumeReportOn(m.State.Member(c.Node), id).Utilities
		if version != "" && !volume.UtilitiesAreTested(version) {
			text := fmt.Sprintf("%s with drbd-utils %s (volumes are tested with %s)", id, version, volume.TestedUtilities)
			all = append(all, report.Unverified{Text: text, Remedy: "install that release", Rank: report.RankRare})
		}
	}
	return all
}

// hasUncomparedConfiguration reports whether a unit's data follows it to a node that may configure it
// differently, and so may open other data.
func (m *Model) hasUncomparedConfiguration(id string) bool {
	data := cluster.DataDirectories(m.State, id)
	isConfiguration := func(directory string) bool { return cluster.PathWithin(directory, "/etc") }
	isOfUnit := func(set cluster.FileSet) bool { return m.agreed.ServiceOf(set.Resource) == m.agreed.ServiceOf(id) }
	isShared := slices.ContainsFunc(data, isConfiguration)
	isCompared := slices.ContainsFunc(m.State.Config.Files, isOfUnit)
	return data != nil && !isShared && !isCompared
}

// CheckCommand returns the command that gives a unit a further check.
func CheckCommand(unit, check string) string {
	return "ha protect " + settings.QuoteIfNeeded(strings.TrimSuffix(unit, ".service")) + " --check " + check
}

// verifiesOnlyPorts reports whether the HTTP checks of a primitive pass somewhere, but none with a page.
func (m *Model) verifiesOnlyPorts(id string) bool {
	s := m.State
	passes := false
	for _, node := range m.present {
		n := s.Member(node)
		if cluster.VerifyingChecks(s, n, id) != nil {
			return false
		}
		passes = passes || cluster.HasObservations(n, id) && !s.Finding(n, id).Withdrawn()
	}
	return passes
}

// unverifiedNodes returns the doubts of package fitness, each with the nodes that have it.
func (m *Model) unverifiedNodes(v *cluster.Service) (all []report.Unverified) {
	nodes := m.candidates(v)
	for _, node := range nodes {
		for _, e := range m.fitness.Of(v, node) {
			if e.Verdict != fitness.Unverified || m.isCoveredByMirror(v, e) {
				continue
			}
			i := slices.IndexFunc(all, func(u report.Unverified) bool { return u.Text == e.Text })
			if i < 0 {
				i, all = len(all), append(all, report.Unverified{Text: e.Text, Remedy: e.Remedy, Rank: e.Rank})
			}
			if !slices.Contains(all[i].Nodes, node) {
				all[i].Nodes = append(all[i].Nodes, node)
			}
		}
	}
	for i := range all {
		if len(all[i].Nodes) == len(nodes) {
			all[i].Nodes = nil
		}
	}
	return all
}

// HandBackFirewall returns the steps that leave a stateless unit to systemd. The address is detached
// first, because 'ha unprotect' would remove one that 'ha protect' has added.
func HandBackFirewall(unit string) string {
	return "if it is a firewall, first use 'ha config edit' to move its check to its virtual IP and to delete the parameter serves there; " +
		"then run 'ha unprotect " + settings.QuoteIfNeeded(unit) + "', and enable it on every node"
}

package readiness

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
)

// NoticesHangs is false for a TCP check, because the kernel also accepts connections for a hung process.
func NoticesHangs(c cluster.Check) bool { return c.TCP == "" }

// Reservation returns the sentences that follow a good verdict, each with a space before it.
func Reservation(services []report.Service) string {
	return uncheckedSites(services) + lostSlots(services)
}

func lostSlots(services []report.Service) string {
	var slots []string
	for _, s := range services {
		for _, spare := range s.Spares {
			for _, name := range spare.LacksSlots {
				slots = append(slots, "slot "+name+" of "+s.ID)
			}
		}
	}
	if slots == nil {
		return ""
	}
	slices.Sort(slots)
	return " A failover can lose " + List(slices.Compact(slots)) + "."
}

func uncheckedSites(services []report.Service) string {
	var sites []string
	for _, s := range services {
		sites = append(sites, s.UncheckedSites...)
		if s.SitesUnknown != "" {
			sites = append(sites, "any further sites of "+s.ID)
		}
	}
	if sites == nil {
		return ""
	}
	return " Not checked: " + List(sites) + "."
}

// Unchecked returns the primitives that have no check for hangs, and whose monitor is known to pass
// as long as the process exists or the file system is mounted.
func Unchecked(cfg *cluster.Config, primitives []string) (out []string) {
	for _, id := range primitives {
		r := cfg.FindResource(id)
		if r == nil || slices.ContainsFunc(cfg.ChecksOf(r), NoticesHangs) {
			continue
		}
		agent, _ := cfg.FenceParams(r)
		hasType := func(suffix string) bool { return strings.HasSuffix(agent.Type, suffix) }
		deep := func(op cluster.Operation) bool { return cluster.Value(op.Params, "OCF_CHECK_LEVEL") > "0" }
		switch {
		case agent.MayBeUnit() && slices.ContainsFunc([]string{".socket", ".timer", ".path"}, hasType): // it has no process
		case agent.MayBeUnit(), agent.Class == "lsb", agent == builtin.Web.Agent,
			agent == builtin.Process.Agent && cfg.Param(r, "ready_command") == "",
			agent.Class == "ocf" && agent.Type == "Filesystem" && !slices.ContainsFunc(r.Operations, deep):
			out = append(out, id)
		}
	}
	return out
}

package readiness

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
)

// NoticesHangs is false for a TCP check, because the kernel also accepts connections for a hung process.
func NoticesHangs(c cluster.Check) bool { return c.TCP == "" }

// Reservation returns the sentence that follows a good verdict, with a space before it, or "".
func Reservation(services []report.Service) string {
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

// CheckEffects returns how long the slowest check of some primitives can take to begin a recovery, and the
// names of the checks that begin none.
func CheckEffects(s *cluster.State, primitives []string) (longest time.Duration, onlyReported []string) {
	for _, id := range primitives {
		r, v := s.Config.FindResource(id), s.Agreed().ServiceOf(id)
		if r == nil || v == nil {
			continue
		}
		trafficCanLeave := v.Kind == cluster.Clone || v.VRRP
		for _, c := range s.Config.ChecksOf(r) {
			switch {
			case settings.IsLiveness(c): // it notices no fault that the pages miss
			case c.Restarts() || trafficCanLeave:
				longest = max(longest, settings.DetectionTime(c))
			default:
				onlyReported = append(onlyReported, cluster.CheckName(c))
			}
		}
	}
	return longest, onlyReported
}

// Unchecked returns the primitives that have no check for hangs, and whose monitor is known to pass
// as long as the process exists or the file system is mounted.
func Unchecked(cfg *cluster.Config, primitives []string) (out []string) {
	for _, id := range primitives {
		r := cfg.FindResource(id)
		if r == nil || slices.ContainsFunc(cfg.ChecksOf(r), NoticesHangs) || bindsCheckedPath(cfg, r) {
			continue
		}
		agent, _ := cfg.ParamsOf(r)
		hasType := func(suffix string) bool { return strings.HasSuffix(agent.Type, suffix) }
		deep := func(op cluster.Operation) bool { return cluster.Value(op.Params, "OCF_CHECK_LEVEL") > "0" }
		switch {
		case agent.MayBeUnit() && slices.ContainsFunc([]string{".socket", ".timer", ".path"}, hasType): // it has no process
		case agent.MayBeUnit(), agent.Class == "lsb", agent == builtin.Web.Agent,
			agent == builtin.Process.Agent && cfg.Param(r, "ready_command") == "",
			agent == cluster.MountAgent, cluster.MountsDirectly(agent) && !slices.ContainsFunc(r.Operations, deep):
			out = append(out, id)
		}
	}
	return out
}

// bindsCheckedPath reports whether r is a bind mount of a directory that another member of its group checks.
func bindsCheckedPath(cfg *cluster.Config, r *cluster.Resource) bool {
	if r.Agent != cluster.MountAgent || !cluster.HasMountOption(cfg.Param(r, "options"), "bind") {
		return false
	}
	checksSource := func(c cluster.Check) bool { return c.Path != "" && cluster.PathWithin(cfg.Param(r, "device"), c.Path) }
	top := cluster.PathTo(cfg.Resources, r.ID)[0]
	return slices.ContainsFunc(top.Children, func(member cluster.Resource) bool { return slices.ContainsFunc(member.Checks, checksSource) })
}

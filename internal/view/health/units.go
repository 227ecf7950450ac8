package health

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// findFailedStarts reports those that have outlasted their fail count, which is a problem of its own.
func findFailedStarts(f *facts) (out []problem) {
	for i := range f.State.Members {
		m := &f.State.Members[i]
		for _, id := range cluster.FailedStarts(m) {
			if m.MayRun(id) || slices.Contains(cluster.FailingOn(m), id) {
				continue
			}
			out = append(out, problem{
				object: id + "@" + m.Name, resource: id, fix: cleanup(id),
				text: fmt.Sprintf("the last start of %s on %s failed, so it goes there only if no other node can run it", id, m.Name),
				hint: "'ha events' shows why; fix that, then run: ha resource cleanup " + id,
			})
		}
	}
	return out
}

func findMissingAgents(f *facts) (out []problem) {
	f.eachCondition(func(id, node string, c cluster.ResourceCondition) {
		if c.AgentMissing != "" {
			out = append(out, problem{
				object: id + "@" + node, resource: id,
				text: fmt.Sprintf("%s cannot be monitored or stopped on %s: %s", id, node, c.AgentMissing),
				hint: "install the missing package there again",
			})
		}
	})
	return append(out, f.removedWithoutAgent()...)
}

// removedWithoutAgent finds the resources that have left the configuration, and could not be stopped.
func (f *facts) removedWithoutAgent() (out []problem) {
	for _, m := range f.State.Members {
		for _, h := range m.History {
			if id := cluster.ConfiguredID(h.ID); cluster.FailedWithoutAgent(&h) && f.State.Config.FindResource(id) == nil {
				out = append(out, problem{
					object: id + "@" + m.Name, resource: id,
					text: fmt.Sprintf("%s was removed, but may still run on %s, where its agent %s was missing", id, m.Name, h.Agent),
					hint: "install the agent there again, then run: ha resource cleanup " + id,
				})
			}
		}
	}
	return out
}

func findPackageUpgrades(f *facts) (out []problem) {
	f.eachCondition(func(id, node string, c cluster.ResourceCondition) {
		if c.Upgrading {
			out = append(out, problem{
				object: id + "@" + node, resource: id,
				text: fmt.Sprintf("%s is stopped on %s while the package manager runs", id, node),
				hint: "the cluster starts it afterwards, or after five minutes; to allow more time, run: ha resource maintenance " + id,
			})
		}
	})
	return out
}

// findUnitsWithoutProcess reports the units that 'ha protect' would refuse as stateless services.
func findUnitsWithoutProcess(f *facts) (out []problem) {
	f.eachCondition(func(id, _ string, c cluster.ResourceCondition) {
		isReported := slices.ContainsFunc(out, func(p problem) bool { return p.object == id })
		if c.NoProcess && !isReported {
			out = append(out, problem{
				object: id, resource: id, text: id + " is a stateless service without a process: if it is a firewall, a standby removes its rules",
				hint: readiness.HandBackFirewall(id) + "; if it only starts a server, protect that server's unit instead",
			})
		}
	})
	return out
}

func findUnguardedUnits(h *Host) []problem {
	return when(h.GuardError != "", problem{
		text: fmt.Sprintf("%s cannot update the drop-ins of its exclusive units: %s", h.Node, h.GuardError),
		hint: "check systemd and /etc/systemd/system there; the daemon tries again every minute",
	})
}

package migrate

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// unsupported returns the parts of a CIB that cannot change their manager while they run.
func unsupported(s *snapshot) (out []string) {
	cfg := &s.Config
	if s.Status.HaveWatchdog || cfg.At(time.Now()).Cluster().HaveWatchdog {
		out = append(out, "the cluster uses sbd, which holds the watchdog")
	}
	for _, t := range s.Status.Tickets {
		if slices.ContainsFunc(t.Extra, func(p cluster.NVPair) bool { return p.Name == "expires" || p.Name == "booth-cfg-name" }) {
			out = append(out, "ticket "+t.ID+": booth manages it")
		}
	}
	agreed := cluster.Agree(cfg)
	var walk func([]cluster.Resource)
	walk = func(resources []cluster.Resource) {
		for i := range resources {
			if why := unsupportedResource(cfg, agreed, &resources[i]); why != "" {
				out = append(out, resources[i].ID+": "+why)
			}
			walk(resources[i].Children)
		}
	}
	walk(cfg.Resources)
	return out
}

func unsupportedResource(cfg *cluster.Config, agreed *cluster.Agreed, r *cluster.Resource) string {
	switch agent, _ := cfg.ParamsOf(r); {
	case r.Kind == cluster.Bundle:
		return "the containers of a bundle have to be recreated"
	case agent.IsConnection(), r.IsGuest():
		return "a remote or guest node needs Pacemaker"
	case agent.Type == "fence_sbd", agent.Type == "external/sbd", agent.Type == "fence_watchdog":
		return "sbd needs Corosync and Pacemaker"
	case agent.IsFence() && (agreed.Unfences(r.ID) || agent.Type == "fence_scsi" || agent.Type == "fence_mpath"):
		return "unfencing nodes while their services run is untested"
	case config.NeedsCorosync(cfg, r):
		return "it needs Corosync or DLM, and does not work under ha"
	case strings.HasPrefix(agent.Type, "booth"):
		return "booth calls Pacemaker's own tools"
	case strings.HasPrefix(agent.Type, "drbd"):
		return "DRBD's fence handlers call Pacemaker's own tools"
	case strings.HasPrefix(agent.Type, "SAPHana"):
		return "HANA's hooks call Pacemaker's own tools"
	}
	return ""
}

package config

import "linuxha/internal/cluster"

// NeedsCorosync reports whether a resource's agent or storage cannot work under ha.
func NeedsCorosync(cfg *cluster.Config, r *cluster.Resource) bool {
	agent, _ := cfg.ParamsOf(r)
	return needsCorosync(agent) || corosyncStorage(cfg, r) != ""
}

package config

import (
	"slices"

	"linuxha/internal/cluster"
)

// corosyncAgents are the OCF agents that need Corosync or Pacemaker's daemons, by type. Their
// provider differs between distributions.
var corosyncAgents = []string{"clvm", "controld", "corosync-qnetd", "lvmlockd", "o2cb", "pingd"}

// needsCorosync reports whether an agent cannot work under ha.
func needsCorosync(a cluster.Agent) bool {
	return a.Class == "ocf" && slices.Contains(corosyncAgents, a.Type)
}

// corosyncFilesystem returns the type of the cluster file system that r mounts, if any.
func corosyncFilesystem(cfg *cluster.Config, r *cluster.Resource) string {
	agent, _ := cfg.FenceParams(r)
	if fs := cfg.Param(r, "fstype"); agent.Type == "Filesystem" && (fs == "gfs2" || fs == "ocfs2") {
		return fs
	}
	return ""
}

package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// corosyncAgents are the OCF agents that need Corosync or Pacemaker's daemons, by type. Their
// provider differs between distributions.
var corosyncAgents = []string{"clvm", "clvmd", "cmirrord", "controld", "corosync-qnetd", "lvmlockd", "o2cb", "pingd"}

// corosyncServices are the systemd units and init scripts that need Corosync.
var corosyncServices = []string{"clvmd", "cmirrord", "corosync", "corosync-notifyd", "corosync-qdevice", "dlm", "hawk", "lvmlockd", "pacemaker", "pcsd", "sbd"}

// needsCorosync reports whether an agent cannot work under ha.
func needsCorosync(a cluster.Agent) bool {
	if a.Class == "ocf" {
		return slices.Contains(corosyncAgents, a.Type)
	}
	return slices.Contains(corosyncServices, strings.TrimSuffix(a.Type, ".service"))
}

// corosyncStorage names the cluster file system or shared volume group that r uses, if any.
func corosyncStorage(cfg *cluster.Config, r *cluster.Resource) string {
	agent, _ := cfg.ParamsOf(r)
	if fs := cfg.Param(r, "fstype"); agent.Type == "Filesystem" && (fs == "gfs2" || fs == "ocfs2") {
		return "the file system " + fs
	}
	if mode := cfg.Param(r, "vg_access_mode"); agent.Type == "LVM-activate" && (mode == "lvmlockd" || mode == "clvmd") {
		return "a volume group with " + mode
	}
	return ""
}

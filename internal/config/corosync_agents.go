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

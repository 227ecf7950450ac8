package fencesafety

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// LeavesRunning reports whether a device's definition shows that its target can still be running
// after the action (off or reboot) has succeeded. For other devices, the agent's metadata decides.
func LeavesRunning(agent string, params []cluster.NVPair, action string) bool {
	device, _ := cluster.ParseFenceDevice(params) // validation reports bad parameters
	return slices.Contains(fabricAgents, agent) || strings.HasPrefix(agent, "fence_heuristics_") ||
		slices.Contains(powerlessActions, strings.ToLower(device.Alias(action))) ||
		slices.ContainsFunc(params, enablesNetworkFencing)
}

// fabricAgents cut storage or network, or only notify another system. Some list a reboot action all
// the same. fence_aws_vpc_net can also request a power-off, but does not wait for it.
var fabricAgents = []string{
	"fence_scsi", "fence_mpath", "fence_sanbox2", "fence_brocade", "fence_ifmib", "fence_cisco_mds", "fence_hds_cb", "fence_compute", "fence_evacuate",
	"fence_aws_vpc_net",
}

// powerlessActions are the standard actions that cut no power. diag sends an NMI, which a host may ignore.
var powerlessActions = []string{"on", "status", "monitor", "list", "list-status", "metadata", "manpage", "validate-all", "diag"}

// enablesNetworkFencing recognises the mode in which fence_azure_arm reports a machine as off once
// its network is cut. The agent tests only whether the parameter is there, so "false" enables it too.
func enablesNetworkFencing(p cluster.NVPair) bool {
	return paramName(p.Name) == "network_fencing" && (p.File != "" || p.Value != "")
}

// paramName normalises a parameter's name as the fence-agents library does.
func paramName(name string) string { return strings.ReplaceAll(name, "-", "_") }

package config

import (
	"fmt"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
)

// fenceAgents are those of Linux-HA's old stonith plug-ins ("external/ipmi") that do
// the same today.
var fenceAgents = map[string]string{
	"apcmaster": "fence_apc", "apcmastersnmp": "fence_apc_snmp", "external/drac5": "fence_drac5", "external/ec2": "fence_aws",
	"external/hetzner": "fence_hetzner_cloud", "external/ibmrsa-telnet": "fence_rsa", "external/ipmi": "fence_ipmilan", "external/kdumpcheck": "fence_kdump",
	"external/libvirt": "fence_virsh", "external/rackpdu": "fence_apc_snmp", "external/riloe": "fence_ilo",
	"external/vcenter": "fence_vmware_rest", "external/vmware": "fence_vmware_soap", "external/xen0": "fence_xenapi", "ipmilan": "fence_ipmilan", "wti_nps": "fence_wti",
}

// agentError says what is wrong with the name of an agent, and what to write instead.
func agentError(s string) error {
	if plugin, ok := strings.CutPrefix(s, "stonith:"); ok {
		switch modern := fenceAgents[plugin]; {
		case plugin == "external/sbd":
			return fmt.Errorf("%q is not supported, because sbd runs only with Corosync; %s", s, fencesafety.WithoutSBD)
		case modern != "":
			return fmt.Errorf("%q is an old stonith plug-in; %s does the same, with parameters of its own ('%s -o metadata' lists them)", s, modern, modern)
		case strings.Contains(plugin, "/"):
			return fmt.Errorf("%q is an old stonith plug-in; use the fence_* agent for the same hardware", s)
		}
	}
	return fmt.Errorf("%q is not an agent such as ocf:heartbeat:IPaddr2, systemd:nginx, lsb:foo, ha:ip or (for a fence device) fence_ipmilan", s)
}

var (
	noUpstart = unacted{"agents `upstart:...`", "it will not be started: Upstart is not supported", "use the service's systemd unit: systemd:NAME"}
	noNagios  = unacted{"agents `nagios:...`", "it will fail to start: Nagios plug-ins are not supported as agents", "run the plug-in as the command of a check block"}
	noWatch   = unacted{"the agent `fence_watchdog`", "it cannot fence: this agent works only inside Pacemaker",
		`remove the device, and write watchdog = { device = "/dev/watchdog" } in the cluster block; two nodes also need a tie-breaker`}
)

// obsolete tells whether an agent cannot run here, whatever is installed.
func obsolete(a cluster.Agent) (unacted, bool) {
	switch {
	case a.Class == "upstart":
		return noUpstart, true
	case a.Class == "nagios":
		return noNagios, true
	case a.IsFence() && a.Type == "fence_watchdog":
		return noWatch, true
	}
	return unacted{}, false
}

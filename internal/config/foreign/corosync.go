package foreign

import (
	"cmp"
	"fmt"
	"strings"

	"linuxha/internal/tiebreaker"
)

// corosyncInstead gives the commands that form a cluster of the same nodes and links,
// neither of which is part of a configuration here, and what replaces a quorum device.
func corosyncInstead(text string) string {
	root, err := parseBlocks(text, "#")
	if err != nil {
		return fmt.Sprintf("%s; the rest cannot be read: %v", noNodes, err)
	}
	name := "cluster"
	for _, totem := range root.all("totem") {
		if n := totem.value("cluster_name"); n != "" {
			name = n
		}
	}
	return formCluster(root, name) + qdeviceInstead(root, name)
}

const noNodes = "nodes and links are not imported: 'ha init' and 'ha join' on each host set them"

func formCluster(root *statement, name string) string {
	first := ""
	var b strings.Builder
	for _, list := range root.all("nodelist") {
		for _, node := range list.all("node") {
			links := ""
			for i := range 8 {
				if a := node.value(fmt.Sprintf("ring%d_addr", i)); a != "" {
					links += " --link " + a
				}
			}
			host := node.value("name")
			if host == "" {
				host = node.value("ring0_addr")
			}
			if first == "" {
				first = node.value("ring0_addr")
				fmt.Fprintf(&b, "\n  on %s:  ha init --name %s%s --node %s", host, name, links, host)
			} else {
				fmt.Fprintf(&b, "\n  on %s:  ha join %s --token TOKEN%s --node %s", host, first, links, host)
			}
		}
	}
	if first == "" {
		return noNodes
	}
	return "nodes and links are not imported; create the cluster with these commands:" + b.String() +
		"\n'ha init' and 'ha token' print the TOKEN; links are given as addresses of the host"
}

// qdeviceInstead explains what replaces a quorum device, and returns "" if there is none.
func qdeviceInstead(root *statement, name string) string {
	devices := root.below("quorum", "device")
	if len(devices) == 0 {
		return ""
	}
	host := "ADDRESS"
	for _, net := range devices[0].all("net") {
		host = cmp.Or(net.value("host"), host)
	}
	var b strings.Builder
	if nodes := len(root.below("nodelist", "node")); nodes > 2 {
		fmt.Fprintf(&b, "\nwith %d nodes, a witness member replaces the quorum device: run 'ha join' on the qnetd host (%s) too, and configure\n"+
			"  node \"NAME\" { witness = true }", nodes, host)
	} else {
		fmt.Fprintf(&b, "\na witness server replaces the quorum device; on the qnetd host (%[1]s), which must accept TCP port %[3]d, run\n"+
			"  systemctl enable --now ha-witness\n"+
			"  ha witness add %[2]s > witness.token\n"+
			"copy the token to /etc/ha-secrets/tiebreaker on both nodes, and add to the configuration\n"+
			"  tiebreaker {\n    witness = { address = %[1]q, token = file(\"/etc/ha-secrets/tiebreaker\") }\n  }\n"+
			"failover also needs fence devices, or watchdog = { device = \"/dev/watchdog\" } in the cluster block", host, name, tiebreaker.WitnessPort)
	}
	b.WriteString("\nthe device's algorithm, tie_breaker and heuristics have no counterpart")
	return b.String()
}

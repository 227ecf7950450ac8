package corosync

import (
	"cmp"
	"fmt"
	"strings"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
)

// Advice says what to do with a corosync.conf that is imported without a CIB.
func Advice(text string) string {
	s, err := Parse("corosync.conf", text)
	if err != nil {
		return fmt.Sprintf("%s; the rest cannot be read: %v", noNodes, err)
	}
	name, d := config.ShellWord(cmp.Or(s.Name, "cluster")), s.Detection()
	token := fmt.Sprintf("to keep the token timeout, run 'ha import --corosync FILE cib.xml', or write in the cluster block\n"+
		"  detection = { interval = %q, dead_time = %q }", settings.DurationText(d.Interval), settings.DurationText(d.DeadTime))
	return strings.Join(append([]string{s.formCluster(name), token}, s.differences()...), "\n") + s.qdeviceInstead(name)
}

const noNodes = "nodes and links are not imported: 'ha init' and 'ha join' on each host set them"

func (s *Settings) formCluster(name string) string {
	if len(s.Nodes) == 0 || len(s.Nodes[0].Links) == 0 {
		return noNodes
	}
	var b strings.Builder
	command := "init --name " + name
	for _, node := range s.Nodes {
		for _, link := range node.Links {
			command += " --link " + config.ShellWord(link)
		}
		fmt.Fprintf(&b, "\n  on %s:  ha %s --node %[1]s", config.ShellWord(node.Name), command)
		command = "join " + config.ShellWord(s.Nodes[0].Links[0]) + " --token TOKEN"
	}
	return "nodes and links are not imported; create the cluster with these commands:" + b.String() +
		"\n'ha init' and 'ha token' print the TOKEN; links are given as addresses of the host"
}

// qdeviceInstead explains what replaces a quorum device, and returns "" if there is none.
func (s *Settings) qdeviceInstead(name string) string {
	if !s.QDevice {
		return ""
	}
	host := cmp.Or(s.root.section("quorum").section("device").section("net").value("host"), "ADDRESS")
	var b strings.Builder
	if nodes := len(s.Nodes); nodes > 2 {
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

package bench

import (
	"context"
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// pacemaker is Pacemaker on Corosync, with both links, encrypted as the traffic of ha
// is, and with the lab's fence device.
type pacemaker struct {
	peer
	token   time.Duration // 0: Corosync's default
	monitor time.Duration // of the server
}

func (p pacemaker) contender(name, against string, runs int) Contender {
	token, faults := "default token", allFaults()
	if p.token > 0 {
		token = fmt.Sprintf("token %v", p.token)
	} else {
		faults[0].runs, faults[1].runs = 2, 2 // Nearly all of a crash and a cut is a long, fixed wait.
	}
	// Pacemaker dates results in whole seconds. A server that failed in the second of its
	// first monitor was seen to stay "started" for good.
	faults[2].rest = time.Second
	return Contender{
		Name: name, Setting: fmt.Sprintf("%s, checks the server every %v", token, p.monitor), Hosts: 3, Fences: true, Against: against,
		system: p, packages: []string{"pacemaker", "corosync"}, programs: "corosync*|*pacemaker*", faults: faults, runs: runs, period: p.monitor,
		write: `crm_attribute --name bench --update "$(date +%s)"`,
	}
}

func (p pacemaker) install(ctx context.Context, l *lab.Lab) error {
	files := map[string]string{
		"/etc/corosync/corosync.conf": p.corosyncConfig(l),
		"/etc/corosync/authkey":       strings.Repeat(rand.Text(), 10),
		agentDirectory + "/server":    fmt.Sprintf(serverAgent, lab.ServerProgram, lab.ServiceTarget.Port()),
		"/tmp/cib.xml":                fmt.Sprintf(pacemakerCIB, lab.FenceProgram, strings.Join(l.Nodes(), " "), lab.ServiceTarget.Addr(), p.monitor.Milliseconds()),
	}
	for _, host := range l.Nodes() {
		if err := p.unpack(ctx, l, host, files); err != nil {
			return err
		}
		// The host must not inherit the state of a Pacemaker that the machine may have.
		if _, err := l.Shell(ctx, host, `getent group haclient || groupadd --system haclient
			getent passwd hacluster || useradd --system --gid haclient hacluster
			rm -rf /var/lib/pacemaker /var/lib/corosync
			install -d /var/lib/corosync
			install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker /var/lib/pacemaker/cib
			install -o hacluster -g haclient -m 600 /tmp/cib.xml /var/lib/pacemaker/cib
			chmod 400 /etc/corosync/authkey
			chmod +x `+agentDirectory+`/server`); err != nil {
			return err
		}
	}
	return nil
}

func (p pacemaker) corosyncConfig(l *lab.Lab) string {
	var times, nodes string
	if p.token > 0 {
		// Corosync refuses a timer below 30 ms, and would derive such a one for hold.
		times = fmt.Sprintf("  token: %d\n  token_coefficient: 0\n  hold: 30\n", p.token.Milliseconds())
		// With the time-outs that it would derive for the links, those go down every few seconds.
		for link := range 2 {
			times += fmt.Sprintf("  interface {\n    linknumber: %d\n    knet_ping_interval: 200\n    knet_ping_timeout: 1000\n  }\n", link)
		}
	}
	for i, host := range l.Nodes() {
		nodes += fmt.Sprintf("  node {\n    name: %s\n    nodeid: %d\n    ring0_addr: %s\n    ring1_addr: %s\n  }\n", host, i+1, lab.Address(i+1, 1), lab.Address(i+1, 2))
	}
	twoNode := 0
	if l.Spec.Nodes == 2 {
		twoNode = 1
	}
	return fmt.Sprintf(`totem {
  version: 2
  cluster_name: bench
  crypto_cipher: aes256
  crypto_hash: sha256
%s}
system {
  move_to_root_cgroup: no
}
logging {
  to_syslog: no
  timestamp: hires
}
quorum {
  provider: corosync_votequorum
  two_node: %d
}
nodelist {
%s}
`, times, twoNode, nodes)
}

// pacemakerCIB shortens dc-deadtime, the wait for others at a start, which is no part of a failover.
// It also keeps Pacemaker from slowing down by the load, which here is that of all hosts together.
const pacemakerCIB = `<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
<configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options">
    <nvpair id="start" name="dc-deadtime" value="3s"/>
    <nvpair id="load" name="load-threshold" value="10000%%"/>
  </cluster_property_set></crm_config>
  <nodes/>
  <resources>
    <primitive id="power" class="stonith" type="%s">
      <instance_attributes id="power-params"><nvpair id="hosts" name="pcmk_host_list" value="%s"/></instance_attributes>
    </primitive>
    <group id="site">
      <primitive id="site-ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="ip-params"><nvpair id="ip" name="ip" value="%s"/><nvpair id="mask" name="cidr_netmask" value="24"/></instance_attributes>
        <operations><op id="ip-monitor" name="monitor" interval="10s"/></operations>
      </primitive>
      <primitive id="site-web" class="ocf" provider="lab" type="server">
        <operations><op id="web-monitor" name="monitor" interval="%dms"/></operations>
      </primitive>
    </group>
  </resources>
  <constraints/>
  <rsc_defaults><meta_attributes id="defaults"><nvpair id="stay" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>
</configuration>
<status/>
</cib>
`

// agentDirectory is that of the OCF provider "lab", which pacemakerCIB names.
const agentDirectory = "/usr/lib/ocf/resource.d/lab"

// serverAgent is as light as an OCF agent can be. The packaged one for any program,
// "anything", would add a login to each start and up to a second to each stop.
const serverAgent = `#!/bin/sh
runs() { read -r pid </run/server.pid && kill -0 "$pid"; } 2>/dev/null
case $1 in
start) runs || { /usr/sbin/%s %d >/dev/null 2>&1 & echo $! >/run/server.pid; } ;;
stop) while runs; do kill "$pid" 2>/dev/null; sleep 0.001; done; : >/run/server.pid ;;
monitor) runs || exit 7 ;;
meta-data) echo '<resource-agent name="server"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
*) exit 3 ;;
esac
`

func (pacemaker) boot(ctx context.Context, l *lab.Lab, host string) error {
	_, err := l.Shell(ctx, host, `mkdir -p /run/resource-agents
		corosync -f >>/var/log/corosync.log 2>&1 &
		until corosync-cfgtool -s >/dev/null 2>&1; do
			kill -0 $! 2>/dev/null || { tail -n 3 /var/log/corosync.log >&2; exit 1; }
			sleep 0.1
		done
		pacemakerd >/dev/null 2>&1 &`)
	return err
}

// ready also removes the constraint that a move has left.
func (pacemaker) ready(ctx context.Context, l *lab.Lab) (string, error) {
	text, err := l.Shell(ctx, lab.NodeName(1), "cibadmin --query")
	if err != nil {
		return "", err
	}
	var cib struct {
		Coordinator int        `xml:"dc-uuid,attr"`
		Moves       []struct{} `xml:"configuration>constraints>rsc_location"`
		Nodes       []struct {
			Join string `xml:"join,attr"`
		} `xml:"status>node_state"`
	}
	if err := xml.Unmarshal([]byte(text), &cib); err != nil {
		return "", fmt.Errorf("read the CIB: %w", err)
	}
	members := 0
	for _, n := range cib.Nodes {
		if n.Join == "member" {
			members++
		}
	}
	if members < l.Spec.Nodes || cib.Coordinator == 0 {
		return "", fmt.Errorf("%d of %d hosts have joined a coordinator", members, l.Spec.Nodes)
	}
	leader := lab.NodeName(cib.Coordinator)
	script := "crmadmin --timeout 2000 --status " + leader + " 2>&1 | grep S_IDLE"
	if len(cib.Moves) > 0 {
		script += "; crm_resource --clear --resource site; false"
	}
	if _, err := l.Shell(ctx, leader, script); err != nil {
		return "", fmt.Errorf("the coordinator does not come to rest: %w", err)
	}
	return leader, nil
}

func (pacemaker) move(ctx context.Context, l *lab.Lab, from, to string) error {
	if to != "" {
		to = " --node " + to
	}
	_, err := l.Shell(ctx, from, "crm_resource --move --resource site"+to)
	return err
}

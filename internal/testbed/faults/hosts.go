package faults

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/observer"
)

const (
	virtualIP        = "10.77.1.100"
	referenceAddress = "10.77.1.101" // a second address, so that faults of the virtual IP apply to it too
	// The client is its own router: hosts reach its address only by their default route.
	clientAddress = "10.77.8.1"
	router        = "10.77.1.254"

	commandTimeout = 2 * time.Minute
)

const routedNetwork = `
$CLUSTERED || ip address add $ADDRESS/24 dev link1
ip route add default via $ROUTER
`

// A fenced host stays off, so that its return cannot pass for a failover.
const fenceDevice = `
{ ha config show | sed '/^cluster /a fencing_action = "off"'; echo 'fence_device "power" {
  agent = "fence_lab"
  hosts = ["%s"]
}'; } >/root/cluster.hcl
ha apply --yes /root/cluster.hcl
ha wait`

const addPager = `
{ ha config show; echo '` + observer.AlertBlocks + `'; } >/root/with-pager.hcl
ha apply --yes /root/with-pager.hcl`

// booting admits one lab at a time: a boot takes the CPU that running trials need.
var booting sync.Mutex

// hosts are the nodes, the reference host and the client.
type hosts struct {
	t         *testing.T
	lab       *lab.Lab
	service   Service
	nodes     []string // those that have the service, without a dead one
	reference string   // empty if there is none
	witness   string   // empty if there is none
	dead      string   // the host that stays off and unfenced; empty if there is none
	takeover  Takeover
}

// boot returns hosts that have the service, and no cluster.
func boot(t *testing.T, s Service, takeover Takeover) hosts {
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	booting.Lock()
	defer booting.Unlock()
	spec := lab.Spec{Nodes: s.Nodes, Links: 1, Systemd: true, DataDisk: s.DataDisk}
	if !s.NoReference {
		spec.Nodes++
	}
	if s.Witness {
		spec.Nodes++
	}
	l := labtest.Up(t, spec)
	h := hosts{t: t, lab: l, service: s, nodes: l.Nodes()[:s.Nodes], takeover: takeover}
	if !s.NoReference {
		h.reference = l.Nodes()[s.Nodes]
	}
	if s.Witness {
		h.witness = l.Nodes()[spec.Nodes-1]
	}
	h.run("ip address add "+clientAddress+"/32 dev lo", lab.Client)
	h.run(h.network()+s.Install(t, l), h.withService()...)
	return h
}

// withService returns the nodes and the reference host.
func (h hosts) withService() []string {
	if h.reference == "" {
		return h.nodes
	}
	return append(slices.Clone(h.nodes), h.reference)
}

// network returns the script that follows each boot.
func (h hosts) network() string {
	if h.reference == "" {
		return ""
	}
	return routedNetwork
}

// members returns the nodes and the witness.
func (h hosts) members() []string {
	if h.witness == "" {
		return h.nodes
	}
	return append(slices.Clone(h.nodes), h.witness)
}

// running returns those of the hosts that have power.
func (h hosts) running(among []string) []string {
	return slices.DeleteFunc(slices.Clone(among), func(host string) bool {
		status, err := h.lab.HostStatus(host)
		h.must(err)
		return status.State != "on"
	})
}

// powerOn boots those of the hosts that are off.
func (h hosts) powerOn(among []string) {
	running := h.running(among)
	for _, host := range among {
		if !slices.Contains(running, host) {
			h.must(h.lab.Start(host))
			h.run(h.network(), host)
		}
	}
}

func (h hosts) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// form runs the commands of the README.
func (h hosts) form() {
	invite := fmt.Sprintf("ha init --name faults --detection %s --link %s", h.service.preset(), lab.Address(1, 1))
	for _, node := range h.members()[1:] {
		h.run(regexp.MustCompile(`ha join .*`).FindString(labtest.Shell(h.t, h.lab, h.nodes[0], invite)), node)
		invite = "ha token"
	}
	h.t.Cleanup(func() {
		if h.t.Failed() {
			h.t.Log(h.describe())
		}
	})
	if h.witness != "" {
		h.run("ha config set --yes node."+h.witness+".witness=true", h.nodes[0])
	}
	if h.takeover == Fence {
		h.run(fmt.Sprintf(fenceDevice, strings.Join(h.nodes, `", "`)), h.nodes[0])
	}
	h.run(fmt.Sprintf("TAKEOVER=%s\n%s", h.takeover, h.service.Protect), h.nodes[0])
	if h.takeover == HealthPort {
		h.startBalancer()
	}
}

// configuredTimeout returns the longest timeout of the configured health checks, at least the default.
func (h hosts) configuredTimeout() time.Duration {
	longest := time.Second
	config := labtest.Output(h.t, h.lab, h.nodes[0], "ha", "config", "show")
	for _, match := range regexp.MustCompile(`\bcheck {[^}]*\btimeout *= "(.*?)"`).FindAllStringSubmatch(config, -1) {
		if h.service.Stateless && strings.Contains(match[0], settings.AnyStatus) {
			continue // the pages show a fault, and the liveness check only restarts the server
		}
		timeout, err := time.ParseDuration(match[1])
		if err != nil {
			h.t.Fatal(err)
		}
		longest = max(longest, timeout)
	}
	return longest
}

// run runs a script on several hosts at once, as a playbook would.
func (h hosts) run(script string, on ...string) {
	h.t.Helper()
	if err := h.try(script, on...); err != nil {
		h.t.Fatalf("%s\n%v", script, err)
	}
}

// try is run for a script that may fail.
func (h hosts) try(script string, on ...string) error {
	if script == "" {
		return nil
	}
	failures := make([]error, len(on))
	var running sync.WaitGroup
	for i, host := range on {
		address := virtualIP
		if host == h.reference {
			address = referenceAddress
		}
		preamble := fmt.Sprintf("ADDRESS=%s ROUTER=%s CLUSTERED=%t\n%s\n", address, router, host != h.reference, h.service.Functions)
		running.Go(func() {
			if text, err := h.output(host, "sh", "-ec", preamble+script); err != nil {
				failures[i] = fmt.Errorf("%w\n%s", err, text)
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

func (h hosts) output(host string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	stdout, stderr, err := h.lab.Output(ctx, host, args...)
	return stdout + stderr, err
}

// at returns the nodes of a place.
func (h hosts) at(place Place) []string {
	if place == All {
		return slices.Clone(h.nodes)
	}
	found := slices.DeleteFunc(h.running(h.nodes), func(node string) bool { return h.getsTraffic(node) != (place == Serving) })
	if len(found) == 0 || place == Serving && len(found) > 1 {
		h.t.Fatalf("'ha ready' is green, but the %s nodes are %q", place, found)
	}
	return found[:1]
}

// spare returns the first node that gets no traffic, or "" if there is only one node.
func (h hosts) spare() string {
	if len(h.nodes) == 1 {
		return ""
	}
	return h.at(Spare)[0]
}

// getsTraffic asks the node's kernel or its health port, and not the cluster's status.
func (h hosts) getsTraffic(node string) bool {
	if h.takeover == HealthPort {
		return node == h.balancedTo()
	}
	return h.holds(node, virtualIP)
}

func (h hosts) holds(node, address string) bool {
	return labtest.Output(h.t, h.lab, node, "ip", "address", "show", "to", address) != ""
}

// describe returns the view of the first node that runs.
func (h hosts) describe() string {
	for _, node := range h.nodes {
		if text, err := h.output(node, "sh", "-c", `for c in status ready 'events --last 30'; do echo "$0# ha $c"; ha $c 2>&1; done; true`, node); err == nil {
			return text
		}
	}
	return "no node runs"
}

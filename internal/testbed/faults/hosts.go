package faults

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

const (
	reference        = "host3"
	virtualIP        = "10.77.1.100"
	referenceAddress = "10.77.1.101" // a second address, so that faults of the virtual IP apply to it too
	// The client is its own router: hosts reach its address only by their default route.
	clientAddress = "10.77.8.1"
	router        = "10.77.1.254"

	commandTimeout = 2 * time.Minute
)

var (
	nodes    = []string{"host1", "host2"}
	allHosts = append(slices.Clone(nodes), reference)
)

const fenceDevice = `
{ ha config show; echo 'fence_device "power" {
  agent = "fence_lab"
  hosts = ["host1", "host2"]
}'; } >/root/cluster.hcl
ha apply --yes /root/cluster.hcl
ha wait`

// booting admits one lab at a time: a boot takes the CPU that running trials need.
var booting sync.Mutex

// hosts are the two nodes, the reference host and the client.
type hosts struct {
	t   *testing.T
	lab *lab.Lab
}

// boot returns hosts that run the service without a cluster.
func boot(t *testing.T, s Service) hosts {
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	booting.Lock()
	defer booting.Unlock()
	// A fenced host stays off, so that its return cannot pass for a failover.
	h := hosts{t, labtest.Up(t, lab.Spec{Nodes: len(allHosts), Links: 1, Systemd: true, BootTime: lab.MaxBootTime})}
	h.run("ip address add "+clientAddress+"/32 dev lo", lab.Client)
	h.run("ip address add $ADDRESS/24 dev link1", reference)
	// Other labs that boot on the same disk would cause warnings of slow syncs.
	h.run("mount -t tmpfs -o size=64m,mode=700 state /var/lib/ha", allHosts...)
	h.run("ip route add default via $ROUTER\n"+s.Install(t, h.lab), allHosts...)
	return h
}

// form runs the commands of the README.
func (h hosts) form(s Service, takeover Takeover) {
	printed := labtest.Shell(h.t, h.lab, nodes[0], "ha init --name faults --link "+lab.Address(1, 1).String())
	h.run(regexp.MustCompile(`ha join .*`).FindString(printed), nodes[1])
	h.t.Cleanup(func() {
		if h.t.Failed() {
			h.t.Log(h.describe())
		}
	})
	if takeover == Fence {
		h.run(fenceDevice, nodes[0])
	}
	h.run(fmt.Sprintf("TAKEOVER=%s\n%s", takeover, s.Protect), nodes[0])
}

// configuredTimeout returns the longest timeout of the configured health checks, at least the default.
func (h hosts) configuredTimeout() time.Duration {
	longest := time.Second
	config := labtest.Output(h.t, h.lab, nodes[0], "ha", "config", "show")
	for _, match := range regexp.MustCompile(`\bcheck {[^}]*\btimeout *= "(.*?)"`).FindAllStringSubmatch(config, -1) {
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
	failures := make([]error, len(on))
	var running sync.WaitGroup
	for i, host := range on {
		address := virtualIP
		if host == reference {
			address = referenceAddress
		}
		running.Go(func() {
			if text, err := h.output(host, "sh", "-ec", fmt.Sprintf("ADDRESS=%s ROUTER=%s\n%s", address, router, script)); err != nil {
				failures[i] = fmt.Errorf("%w\n%s", err, text)
			}
		})
	}
	running.Wait()
	if err := errors.Join(failures...); err != nil {
		h.t.Fatalf("%s\n%v", script, err)
	}
}

func (h hosts) output(host string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	stdout, stderr, err := h.lab.Output(ctx, host, args...)
	return stdout + stderr, err
}

// at returns the nodes of a place. It asks their kernels, and not the cluster.
func (h hosts) at(place Place) []string {
	if place == All {
		return slices.Clone(nodes)
	}
	found := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		holds := labtest.Output(h.t, h.lab, node, "ip", "address", "show", "to", virtualIP) != ""
		return holds != (place == Serving)
	})
	if len(found) != 1 {
		h.t.Fatalf("'ha ready' is green, but the %s nodes are %q", place, found)
	}
	return found
}

// describe returns the view of the first node that runs.
func (h hosts) describe() string {
	for _, node := range nodes {
		if text, err := h.output(node, "sh", "-c", `for c in status ready 'events --last 30'; do echo "$0# ha $c"; ha $c 2>&1; done; true`, node); err == nil {
			return text
		}
	}
	return "no node runs"
}

package faults

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/testbed/lab/labtest"
)

// Power switches the hosts of a trial. The reference host fails with the serving node, and stays off
// until the undo, which boots all hosts.
type Power struct {
	Serving, Spare string
	Nodes          []string

	hosts   hosts
	bootIDs map[string]string // of the members, when a task began
}

// Cut cuts the power of nodes.
func (p Power) Cut(nodes ...string) {
	for _, node := range nodes {
		if node == p.Serving {
			p.hosts.must(p.hosts.lab.Crash(p.hosts.reference))
		}
		p.hosts.must(p.hosts.lab.Crash(node))
	}
}

// ShutDown lets a node leave the cluster before it loses power.
func (p Power) ShutDown(node string) {
	p.hosts.run("systemctl stop ha", node)
	p.Cut(node)
}

// Cycle cuts the power of a node, and boots it again. The reference host is not affected.
func (p Power) Cycle(node string) {
	p.hosts.must(p.hosts.lab.Crash(node))
	p.Boot(node)
}

// rebootWithin is the ten seconds in which a node must leave after its services have stopped, and
// ample time for those and for the boot.
const rebootWithin = 45 * time.Second

// Reboot has nodes shut down gracefully at the same time, and waits until they have booted again.
func (p Power) Reboot(nodes ...string) {
	p.hosts.run("systemctl --no-block reboot", nodes...)
	p.AwaitReboots(nodes...)
}

// AwaitReboots waits until each node has booted since the task began.
func (p Power) AwaitReboots(nodes ...string) {
	h, left := p.hosts, slices.Clone(nodes)
	for len(left) > 0 {
		var next int
		labtest.Eventually(h.t, rebootWithin, fmt.Sprintf("one of %v has rebooted", left), func() bool {
			time.Sleep(200 * time.Millisecond)
			next = slices.IndexFunc(left, p.hasRebooted)
			return next >= 0
		})
		h.run(h.network(), left[next])
		left = slices.Delete(left, next, next+1)
	}
}

func (p Power) hasRebooted(node string) bool {
	id := p.hosts.bootID(node)
	return id != "" && id != p.bootIDs[node]
}

// bootID is empty while a host is off, boots or shuts down.
func (h hosts) bootID(host string) string {
	id, err := h.output(host, "sh", "-ec", "systemctl is-active --quiet basic.target; cat /proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return id
}

// Members returns the nodes and the witness.
func (p Power) Members() []string { return p.hosts.members() }

// Boot starts nodes.
func (p Power) Boot(nodes ...string) { p.hosts.powerOn(nodes) }

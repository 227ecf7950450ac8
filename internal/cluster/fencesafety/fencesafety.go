// Package fencesafety finds the fence devices whose success does not prove that the
// target is off. The cluster never fences with such a device, and rejects a change
// that adds one.
package fencesafety

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Finding explains why a device is unsafe and how to correct it.
type Finding struct {
	Reason string
	Hint   string
}

// WithoutSBD is the advice for a cluster that relied on sbd.
const WithoutSBD = `replace it with watchdog = { device = "/dev/watchdog" } in the cluster block and, for two nodes, ` +
	`a tie-breaker on sbd's disk: tiebreaker { disks = ["/dev/disk/by-id/NAME"] }; or with a power fence device (BMC, PDU or hypervisor)`

const onePerHost = `define one fence_device per host, each with the address of that host's BMC and hosts = ["NAME"]`

// Check returns the unsafe devices of a configuration by ID. The members matter for
// devices that select their targets by pattern or have no host list.
func Check(c *cluster.Config, members []cluster.Member) map[string]Finding {
	unsafe := map[string]Finding{}
	var controllers []controller
	for _, r := range c.FenceDevices() {
		if d, single := asController(c, r); d.agent == "fence_sbd" {
			unsafe[r.ID] = Finding{"fence_sbd only writes a message to a disk, and nothing shows that the target reads it (sbd runs only with Corosync)", WithoutSBD}
		} else if single {
			controllers = append(controllers, d)
		}
	}
	if len(controllers) == 0 {
		return unsafe
	}

	t := newTargets(c, members)
	uses := map[machine][]use{}
	for _, d := range controllers {
		nodes := t.of(c, d)
		if _, inLevel := t.byLevel[d.id]; !inLevel && d.needsLevel() {
			unsafe[d.id] = Finding{fmt.Sprintf("%s controls a single machine, but the device has no hosts, so it would be used for every node", d.subject()), d.hint()}
		} else if d.fixed && len(nodes) == 0 {
			unsafe[d.id] = Finding{d.subject() + " controls a single machine, but the configuration does not show which node that is", d.hint()}
		}
		for _, node := range nodes {
			m := d.machine(node)
			uses[m] = append(uses[m], use{d, t.identity(node)})
		}
	}
	for m, list := range uses {
		hosts := map[string]bool{}
		for _, u := range list {
			hosts[u.host] = true
		}
		if len(hosts) <= m.maxHosts() {
			continue
		}
		names := strings.Join(slices.Sorted(maps.Keys(hosts)), ", ")
		for _, u := range list {
			f := Finding{fmt.Sprintf("%s controls a single machine, but %s is configured for %s: fencing one of them could switch off another", u.device.subject(), m, names), u.device.hint()}
			// A device can share several machines; the result must not depend on map order.
			if old, ok := unsafe[u.device.id]; !ok || f.Reason < old.Reason {
				unsafe[u.device.id] = f
			}
		}
	}
	return unsafe
}

// Usable tells whether a configuration has a fence device that the cluster may use.
func Usable(c *cluster.Config, members []cluster.Member) bool {
	return len(c.FenceDevices()) > len(Check(c, members))
}

// CanFence returns the test of whether a safe device can fence a node. It is that of
// cluster.FenceDevice, but confines a device for a single machine to that machine's node, whatever
// the agent lists.
func CanFence(c *cluster.Config, members []cluster.Member, r *cluster.Resource, learnt *cluster.DeviceState) func(node string) (can, sure bool) {
	d, single := asController(c, r)
	owner := d.inferredTarget(c, members)
	return func(node string) (can, sure bool) {
		switch {
		case owner != "":
			return strings.EqualFold(node, owner), true
		case single && d.needsLevel() && inOtherLevels(c, r, node):
			return false, true
		}
		return d.settings.CanFence(learnt, node)
	}
}

// inOtherLevels tells whether fencing levels tie a device to other nodes only.
func inOtherLevels(c *cluster.Config, r *cluster.Resource, node string) bool {
	inLevel := false
	for _, l := range c.FencingLevels {
		if slices.Contains(l.Devices, r.ID) {
			if c.LevelApplies(l, node) {
				return false
			}
			inLevel = true
		}
	}
	return inLevel
}

// use is a device that is configured for a host.
type use struct {
	device controller
	host   string
}

// targets resolves which nodes a device is configured for.
type targets struct {
	nodes     map[string]bool     // members and configured nodes, in lower case
	byShort   map[string]string   // those, by their names without the domain
	byLevel   map[string][]string // by device: the nodes whose fencing levels use it
	unleveled []string            // nodes without fencing levels, for which every device is considered
}

func newTargets(c *cluster.Config, members []cluster.Member) *targets {
	t := &targets{nodes: map[string]bool{}, byShort: map[string]string{}, byLevel: map[string][]string{}}
	var names []string
	add := func(name string) {
		if lower := strings.ToLower(name); !t.nodes[lower] {
			t.nodes[lower], t.byShort[shortName(name)] = true, lower
			names = append(names, name)
		}
	}
	for i := range members {
		add(members[i].Name)
	}
	for i := range c.Nodes {
		add(c.Nodes[i].Name)
	}
	leveled := map[string]bool{}
	for _, l := range c.FencingLevels {
		matched := []string{l.Target}
		if l.Target == "" {
			applies := c.LevelMatcher(l)
			matched = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !applies(name) })
		}
		for _, name := range matched {
			leveled[strings.ToLower(name)] = true
		}
		for _, id := range l.Devices {
			t.byLevel[id] = append(t.byLevel[id], matched...)
		}
	}
	t.unleveled = slices.DeleteFunc(names, func(name string) bool { return leveled[strings.ToLower(name)] })
	return t
}

// of returns the nodes that d is configured for. A fencing level uses its devices
// regardless of their host lists.
func (t *targets) of(c *cluster.Config, d controller) []string {
	if d.fixed {
		return t.owners(c, d)
	}
	if levels, inLevel := t.byLevel[d.id]; inLevel && d.needsLevel() {
		return levels // CanFence keeps it from the other nodes
	}
	if d.settings.Check != settings.HostStatic && cableAgents[d.agent] != "" && len(t.unleveled) > 0 {
		return slices.Collect(maps.Keys(t.nodes)) // nothing says which two of them the cable connects
	}
	if d.settings.Check != settings.HostStatic {
		return slices.Concat(t.byLevel[d.id], t.unleveled)
	}
	return slices.Concat(t.byLevel[d.id], d.listed())
}

// identity maps the spellings of a host to one name: host lists often contain both the
// short and the fully qualified name.
func (t *targets) identity(name string) string {
	if lower := strings.ToLower(name); t.nodes[lower] {
		return lower
	}
	if node, ok := t.byShort[shortName(name)]; ok {
		return node
	}
	return shortName(name)
}

// identities returns the distinct hosts that the names stand for, sorted.
func (t *targets) identities(names []string) (hosts []string) {
	for _, name := range names {
		hosts = append(hosts, t.identity(name))
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func shortName(name string) string {
	short, _, _ := strings.Cut(strings.ToLower(name), ".")
	return short
}

package fencesafety

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// plugAliases are the other parameters by which some agents select their target.
var plugAliases = map[string]string{
	"fence_openstack": "uuid", "fence_virt": "domain", "fence_xvm": "domain", "fence_mpath": "key", "fence_scsi": "key",
}

// fixedPlug returns the parameter that makes an agent for many machines act on the same one for
// every target.
func (d controller) fixedPlug() (plug cluster.NVPair, found bool) {
	names := []string{"plug", plugAliases[d.agent]}
	switch argument := paramName(d.settings.Argument); argument {
	case "", "none", "plug", "nodename": // a configured nodename never reaches the agent
		names = append(names, "port")
	default: // an agent with its own name for the plug may mean a TCP port
		names = append(names, argument)
	}
	for _, p := range d.params {
		if slices.Contains(names, paramName(p.Name)) && (p.File != "" || p.Value != "" && p.Value != "dynamic") {
			plug, found = p, true
		}
	}
	return plug, found
}

// outlet identifies the machine behind a fixed plug. Any parameter can be part of that (a region, a
// chained PDU), so two devices share it only if the agent gets the same ones.
func (d controller) outlet() machine {
	var params []string
	for _, p := range d.params {
		if !strings.HasPrefix(p.Name, "pcmk_") && p.Name != "delay" {
			params = append(params, fmt.Sprintf("%s=%q%q", p.Name, p.Value, p.File))
		}
	}
	slices.Sort(params)
	return machine{outlet: d.agent + " " + strings.Join(params, " ")}
}

// owners returns the hosts to which the configuration ties a fixed plug. The device is usable only
// if that is exactly one.
func (t *targets) owners(c *cluster.Config, d controller) []string {
	listed := t.identities(d.listed())
	owners := slices.Clone(t.byLevel[d.id])
	for _, node := range slices.Concat(slices.Collect(maps.Keys(t.nodes)), d.listed()) {
		if plug := d.settings.Plug(node); strings.EqualFold(plug, d.plug.Value) || plug == node && t.identity(d.plug.Value) == t.identity(node) {
			owners = append(owners, node)
		}
	}
	if len(owners) == 0 && len(listed) != 1 {
		owners = d.ownBans(c)
	}
	if !slices.ContainsFunc(owners, func(node string) bool { return slices.Contains(listed, t.identity(node)) }) {
		owners = append(owners, listed...)
	}
	if slices.ContainsFunc(owners, d.mapsToAnotherPlug) {
		return nil
	}
	return t.identities(owners)
}

// mapsToAnotherPlug reports whether the host map contradicts the fixed plug, which the agent gets instead.
func (d controller) mapsToAnotherPlug(node string) bool {
	mapped := d.settings.Plug(node)
	return mapped != node && d.plug.File == "" && !strings.EqualFold(mapped, d.plug.Value)
}

// ownBans is bannedNodes, unless another plug of the same agent shares a ban. That has another
// reason then, such as a node that cannot reach the devices.
func (d controller) ownBans(c *cluster.Config) []string {
	nodes := bannedNodes(c, d.id)
	for _, r := range c.FenceDevices() {
		if o, _ := asController(c, r); o.fixed && o.agent == d.agent && o.plug.Value != d.plug.Value {
			if slices.ContainsFunc(bannedNodes(c, o.id), func(node string) bool { return slices.Contains(nodes, node) }) {
				return nil
			}
		}
	}
	return nodes
}

// bannedNodes follows the convention that a device is banned from the node that it fences. The ban
// that a move or 'ha resource ban' leaves behind has no such meaning.
func bannedNodes(c *cluster.Config, device string) (nodes []string) {
	for _, l := range c.Locations {
		if l.Resource == device && l.Node != "" && strings.EqualFold(l.Score, "-infinity") && !strings.HasPrefix(l.ID, "cli-ban-") {
			nodes = append(nodes, l.Node)
		}
	}
	return nodes
}

// listed returns the nodes of the host list, if that is in force.
func (d controller) listed() []string {
	if d.settings.Check != settings.HostStatic {
		return nil
	}
	nodes := slices.Clone(d.settings.Hosts)
	for _, p := range d.settings.Map {
		nodes = append(nodes, p.Node)
	}
	return nodes
}

// InferredTarget returns the node that a device with a fixed plug fences although its host list
// does not name that node alone, or "".
func InferredTarget(c *cluster.Config, members []cluster.Member, r *cluster.Resource) string {
	d, _ := asController(c, r)
	return d.inferredTarget(c, members)
}

func (d controller) inferredTarget(c *cluster.Config, members []cluster.Member) string {
	if d.fixed && len(d.listed()) != 1 {
		if owners := newTargets(c, members).owners(c, d); len(owners) == 1 {
			return owners[0]
		}
	}
	return ""
}

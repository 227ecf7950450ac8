package guests

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// guestNodes converts the guest nodes that Pacemaker only monitored.
func (c *converter) guestNodes(status *cluster.Status) {
	for _, r := range c.primitives() {
		name := valueIn(r.Meta, settings.RemoteNode.Name)
		switch {
		case name == "":
		case c.runsResources(name, status):
			c.remark(config.Differs, "resource "+r.ID, "the guest node %s is not converted, because resources may depend on running there", name)
		case r.Agent != cluster.VirtualDomainAgent || r.Template != "" || c.cfg.Param(r, "config") == "" ||
			!slices.Contains([]string{"", "qemu:///system"}, c.cfg.Param(r, "hypervisor")):
			c.remark(config.Differs, "resource "+r.ID, "the guest node %s is not converted: that needs VirtualDomain on qemu:///system, with config and without a template", name)
		default:
			c.vm(r, name)
		}
	}
}

// runsResources errs towards yes: a rule that could select the node counts.
func (c *converter) runsResources(node string, status *cluster.Status) bool {
	n := c.node(node)
	prefers := func(l cluster.Location) bool { return l.Node == node && !strings.HasPrefix(l.Score, "-") }
	selects := func(e *cluster.AttrExpr) bool {
		return e.Value == node || e.Attribute == "#kind" || n != nil && valueIn(n.Attributes, e.Attribute) != ""
	}
	homeless := func(r cluster.Resource) bool {
		allows := func(host cluster.Node) bool { return host.Kind == cluster.NodeCluster && !c.cfg.Bans(r.ID, host.Name) }
		return !c.cfg.Bans(r.ID, node) && !slices.ContainsFunc(c.cfg.Nodes, allows)
	}
	return slices.ContainsFunc(c.cfg.Locations, prefers) || slices.ContainsFunc(c.expressions(), selects) || hasRun(node, status) ||
		slices.ContainsFunc(c.cfg.Resources, homeless)
}

// hasRun reports whether a node's history has a successful operation. A probe that finds nothing is none.
func hasRun(node string, status *cluster.Status) bool {
	for _, n := range status.Nodes {
		for _, history := range n.History {
			for _, op := range history.Operations {
				if n.Name == node && op.RC == cluster.CodeOK {
					return true
				}
			}
		}
	}
	return false
}

func (c *converter) vm(r *cluster.Resource, node string) {
	at := "resource " + r.ID
	host := cmp.Or(valueIn(r.Meta, settings.RemoteAddress.Name), node)
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	address := host + ":" + cmp.Or(valueIn(r.Meta, settings.RemotePort.Name), "3121")
	c.remark(config.Differs, at, "it becomes ha:vm, and %s is no longer a node, so no resource or clone instance runs there; its check connects to pacemaker_remote at %s, "+
		"so point the check at the guest's own service before you remove that", node, address)
	for _, set := range r.Params {
		for _, p := range set.Pairs {
			if set.Rule != nil || p.Name != "config" && p.Name != "hypervisor" {
				c.remark(config.LeftOut, at, "VirtualDomain's parameter %s; see 'ha agent show ha:vm'", cmp.Or(p.Name, p.Ref))
			}
		}
	}
	r.Params = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: cluster.DefinitionParam, File: c.cfg.Param(r, "config")}}}}
	r.Agent, r.Checks = cluster.VMAgent, []cluster.Check{{TCP: address}}
	for i := range r.Meta {
		r.Meta[i].Pairs = slices.DeleteFunc(r.Meta[i].Pairs, func(p cluster.NVPair) bool { return strings.HasPrefix(p.Name, "remote-") })
	}
	if migrate := settings.AllowMigrate.Name; valueIn(slices.Concat(r.Meta, c.cfg.ResourceDefaults), migrate) == "" {
		r.Meta = with(r.Meta, migrate, "false")
		c.remark(config.SpelledOut, at, "allow_migrate = false as in Pacemaker; remove it for live migration")
	}
	c.vmOperations(r)
	c.cfg.Nodes = slices.DeleteFunc(c.cfg.Nodes, func(n cluster.Node) bool { return n.Name == node })
	c.cfg.Locations = slices.DeleteFunc(c.cfg.Locations, func(l cluster.Location) bool {
		if l.Node == node {
			c.remark(config.SpelledOut, "location "+l.ID, "it is removed together with the guest node %s", node)
		}
		return l.Node == node
	})
}

// vmOperations removes VirtualDomain's timeouts. They would cut short a start, which now waits
// for the check, and a migration, which is aborted only if it makes no progress.
func (c *converter) vmOperations(r *cluster.Resource) {
	for i := range r.Operations {
		op := &r.Operations[i]
		if op.Name == "stop" { // VirtualDomain powers the guest off shortly before this timeout
			r.Params = with(r.Params, cluster.ShutdownTimeoutParam, op.Attr(settings.Timeout.Name))
		}
		op.Attrs = slices.DeleteFunc(op.Attrs, func(p cluster.NVPair) bool { return p.Name == settings.Timeout.Name })
	}
	r.Operations = slices.DeleteFunc(r.Operations, func(op cluster.Operation) bool {
		return op.Name != "monitor" && op.Ref == "" && len(op.Attrs)+len(op.Meta)+len(op.Params) == 0
	})
	if !slices.ContainsFunc(r.Operations, func(op cluster.Operation) bool { return op.Name == "monitor" }) {
		r.Operations = append(r.Operations, monitor)
	}
	c.remark(config.SpelledOut, "resource "+r.ID, "ha:vm's default timeouts replace those of the operations; a stop's timeout becomes shutdown_timeout")
}

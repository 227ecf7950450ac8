package guests

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// remoteAttribute marks the former remote nodes for rules, since all members have the same #kind.
const remoteAttribute = "remote"

// remoteNodes replaces each connection resource with a node that does not vote.
func (c *converter) remoteNodes() {
	var names []string
	for _, r := range c.primitives() {
		if agent, _ := c.cfg.ParamsOf(r); agent.IsConnection() {
			c.satellite(r)
			names = append(names, r.ID)
		}
	}
	if names == nil {
		return
	}
	_, remarks := prune.Agents(c.cfg, cluster.Agent.IsConnection, "a remote node's connection")
	c.remarks = append(c.remarks, remarks...)
	if c.rewriteKind() {
		for _, name := range names {
			n := c.node(name)
			n.Attributes = with(n.Attributes, remoteAttribute, "true")
		}
		c.remark(config.SpelledOut, "cluster", "rules that identified remote nodes by #kind now use the node attribute %q", remoteAttribute)
	}
	var members []cluster.Member
	for _, n := range c.cfg.Nodes {
		if n.Kind == cluster.NodeCluster {
			members = append(members, cluster.Member{Name: n.Name})
		}
	}
	for _, p := range config.CheckVotes(c.cfg, members) {
		if c.cfg.Watchdog != nil {
			p.Text += "; to fail over with sbd's watchdogs, remove vote = false until three nodes vote, and remove any tiebreaker block"
		}
		c.remark(config.Differs, p.At, "%s", p.Text)
	}
}

func (c *converter) satellite(connection *cluster.Resource) {
	name := connection.ID
	if c.node(name) == nil {
		c.cfg.Nodes = append(c.cfg.Nodes, cluster.Node{Name: name})
	}
	n := c.node(name)
	n.Kind, n.NoVote = cluster.NodeCluster, true
	c.remark(config.Differs, "node "+name, "the remote node becomes a member without a vote, which holds the cluster's keys and configuration; "+
		"disable pacemaker_remote there, install ha, and run 'ha join' with --node %s", name)
	for _, top := range c.cfg.Resources {
		if len(top.Children) > 1 && top.Contains(name) {
			c.remark(config.LeftOut, "group "+top.ID, "the connection to %s; that node is no longer drained before the group stops, so run 'ha node standby %[1]s' first", name)
		}
	}
	if strings.EqualFold(valueIn(connection.Meta, settings.TargetRole.Name), "stopped") {
		n.Attributes = with(n.Attributes, "standby", "true")
		c.remark(config.SpelledOut, "node "+name, "it is in standby, because its connection was stopped")
	}
	if settings.TrueOr(valueIn(connection.Meta, "maintenance"), false) {
		n.Attributes = with(n.Attributes, "maintenance", "true")
		c.remark(config.SpelledOut, "node "+name, "it is in maintenance, as its connection was")
	}
}

// rewriteKind reports whether any rule distinguished remote nodes from cluster nodes.
func (c *converter) rewriteKind() (changed bool) {
	for _, e := range c.expressions() {
		kind := strings.ToLower(e.Value)
		if e.Attribute != "#kind" || kind != "remote" && kind != "cluster" || e.Operation != "eq" && e.Operation != "ne" {
			continue
		}
		operation := "not_defined"
		if (kind == "remote") == (e.Operation == "eq") {
			operation = "defined"
		}
		*e, changed = cluster.AttrExpr{ID: e.ID, Attribute: remoteAttribute, Operation: operation}, true
	}
	return changed
}

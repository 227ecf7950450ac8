package read

import (
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readNodes creates the nodes of the configuration, remote and guest nodes
// included (SCHEDULER.md 7), with their permanent attributes. Bundle nodes follow
// while resources are read.
func (rn *Input) readNodes() {
	for i := range rn.Config.Nodes {
		c := &rn.Config.Nodes[i]
		if c.Witness || rn.Node(c.Name) != nil {
			continue
		}
		n := rn.newNode(c.ID, c.Name, c.Kind)
		n.Score = model.ParseScore(c.Score, 0)
		rn.Eval.Merge(c.Attributes, settings.Context{}, n.Attrs)
		n.Utilization = rn.ReadAmounts(c.Utilization)
	}
	if rn.Config.Origin == cluster.OriginNative { // nodes may appear by joining
		for i := range rn.Status.Nodes {
			if s := &rn.Status.Nodes[i]; !s.Remote && rn.Node(s.Name) == nil && !rn.isWitness(s.Name) {
				rn.newNode(s.ID, s.Name, cluster.NodeCluster)
			}
		}
	}
	for i := range rn.Config.Resources {
		rn.readConnectedNodes(&rn.Config.Resources[i])
	}
}

func (rn *Input) isWitness(name string) bool {
	for i := range rn.Config.Nodes {
		if c := &rn.Config.Nodes[i]; c.Witness && strings.EqualFold(c.Name, name) {
			return true
		}
	}
	return false
}

func (rn *Input) newNode(id, name string, kind cluster.NodeKind) *model.Node {
	if id == "" {
		id = name
	}
	n := &model.Node{ID: id, Name: name, Kind: kind, Attrs: map[string]string{}, ClusterName: rn.Options.Name}
	n.IsDC = rn.Status.Coordinator != "" && id == rn.Status.Coordinator
	rn.AddNode(n)
	return n
}

// readConnectedNodes creates the node that a top-level remote connection stands
// for, and those of guests on primitives and members of groups.
func (rn *Input) readConnectedNodes(c *cluster.Resource) {
	switch c.Kind {
	case cluster.Primitive:
		if c.Agent.IsConnection() {
			rn.connectedNode(c.ID, cluster.NodeRemote)
			return
		}
		rn.readGuest(c)
	case cluster.Group:
		for i := range c.Children {
			rn.readGuest(&c.Children[i])
		}
	}
}

func (rn *Input) readGuest(c *cluster.Resource) {
	g := guestOf(c)
	if g.name == "" || g.name == c.ID {
		return
	}
	rn.connectedNode(g.name, cluster.NodeGuest)
	rn.guests = append(rn.guests, g)
}

// connectedNode finds or creates a node behind a connection.
func (rn *Input) connectedNode(name string, kind cluster.NodeKind) *model.Node {
	if n := rn.Node(name); n != nil {
		n.Kind = kind
		return n
	}
	return rn.newNode(name, name, kind)
}

// guest is what a resource's meta-attributes say of the guest node it creates.
type guest struct {
	name, container, address, port, connectTimeout, allowMigrate, managed string
}

// guestOf reads the guest that a primitive creates as written, without rules;
// the name is empty if it creates none.
func guestOf(c *cluster.Resource) guest {
	g := guest{container: c.ID, connectTimeout: "60s"}
	for i := range c.Meta {
		for _, p := range c.Meta[i].Pairs {
			switch p.Name {
			case settings.RemoteNode.Name:
				g.name = p.Value
			case settings.RemoteAddress.Name:
				g.address = p.Value
			case settings.RemotePort.Name:
				g.port = p.Value
			case settings.RemoteConnectTimeout.Name:
				g.connectTimeout = p.Value
			case settings.RemoteAllowMigrate.Name:
				g.allowMigrate = p.Value
			case settings.Managed.Name:
				g.managed = p.Value
			}
		}
	}
	return g
}

package cluster

import (
	"slices"

	"linuxha/internal/cluster/settings"
)

// HoldKind is a kind of override, by which an administrator keeps the cluster from acting.
type HoldKind string

const (
	HoldMaintenance HoldKind = "maintenance" // of a resource, of a node, or with neither of the cluster
	HoldStandby     HoldKind = "standby"     // of a node
	HoldBan         HoldKind = "ban"         // of a resource from a node
)

// Hold names an override: a part of the configuration that a command sets, permanently or until a deadline.
type Hold struct {
	Kind     HoldKind `json:"kind"`
	Resource string   `json:"resource,omitempty"`
	Node     string   `json:"node,omitempty"`
}

func (h Hold) String() string {
	switch {
	case h.Kind == HoldBan:
		return "the ban of " + h.Resource + " from " + h.Node
	case h.Resource+h.Node == "":
		return "the " + string(h.Kind) + " of the cluster"
	}
	return "the " + string(h.Kind) + " of " + h.Resource + h.Node
}

// Undo is the command that ends the hold.
func (h Hold) Undo() string {
	switch {
	case h.Kind == HoldBan:
		return "ha resource clear " + h.Resource + " " + h.Node
	case h.Kind == HoldStandby:
		return "ha node online " + h.Node
	case h.Resource != "":
		return "ha resource ready " + h.Resource
	case h.Node != "":
		return "ha node ready " + h.Node
	}
	return "ha maintenance off"
}

// Constraint is the id of a ban's location. It is the one that crm_resource uses, so each
// tool clears the bans of the other.
func (h Hold) Constraint() string { return "cli-ban-" + h.Resource + "-on-" + h.Node }

// Ban tells whether a command has made the location as a ban, and which.
func (l *Location) Ban() (Hold, bool) {
	h := Hold{Kind: HoldBan, Resource: l.Resource, Node: l.Node}
	return h, l.ID == h.Constraint()
}

// Holds lists the unconditional overrides that are in force, whether a command or a file has set them.
func (c *Config) Holds() (out []Hold) {
	if settings.IsTrue(Value(c.Options, settings.MaintenanceMode.Name)) {
		out = append(out, Hold{Kind: HoldMaintenance})
	}
	for i := range c.Nodes {
		for _, kind := range []HoldKind{HoldMaintenance, HoldStandby} {
			if c.setsMode(c.Nodes[i].Name, kind) {
				out = append(out, Hold{Kind: kind, Node: c.Nodes[i].Name})
			}
		}
	}
	var walk func(rs []Resource)
	walk = func(rs []Resource) {
		for i := range rs {
			if settings.IsTrue(Value(rs[i].Meta, string(HoldMaintenance))) {
				out = append(out, Hold{Kind: HoldMaintenance, Resource: rs[i].ID})
			}
			walk(rs[i].Children)
		}
	}
	walk(c.Resources)
	for i := range c.Locations {
		if h, ok := c.Locations[i].Ban(); ok {
			out = append(out, h)
		}
	}
	return out
}

// Has tells whether a hold is in force.
func (c *Config) Has(h Hold) bool {
	if n := c.FindNode(h.Node); n != nil && h.Kind != HoldBan {
		h.Node = n.Name // a node block may spell it in another case
	}
	return slices.Contains(c.Holds(), h)
}

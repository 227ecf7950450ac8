package protect

import (
	"net/netip"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// This file splits a stateless service. The address serves only the clone of its front server, and each
// back end has a clone of its own. In one group, a unit that cannot start would take every node out of
// service, and the start of the front server would wait for the pages of the units after it.

// part is a service unit with the sockets, paths and timers that start it.
type part []Unit

func (u Unit) starts(other Unit) bool {
	isOther := func(name string) bool { return ShortName(name) == other.Name }
	return slices.ContainsFunc(u.Hosts, func(h Host) bool { return slices.ContainsFunc(h.Triggers, isOther) })
}

// partOf returns the part that has a unit. Its service comes first.
func partOf(units []Unit, u Unit) part {
	if i := slices.IndexFunc(units, u.starts); i >= 0 {
		u = units[i]
	}
	p := part{u}
	for _, other := range units {
		if other.starts(u) {
			p = append(p, other)
		}
	}
	return p
}

// top returns the top-level resource that runs some of a part, or nil.
func (p part) top(cfg *cluster.Config) *cluster.Resource {
	for _, u := range p {
		if top := topOf(cfg, ResourceOf(cfg, u.Name)); top != nil {
			return top
		}
	}
	return nil
}

// publicPorts returns the ports that other hosts can reach.
func (p part) publicPorts() (ports []uint16) {
	isLocal := func(l netip.AddrPort) bool { return l.Addr().IsLoopback() }
	for _, l := range slices.DeleteFunc(slices.Concat(listeners(p)), isLocal) {
		ports = append(ports, l.Port())
	}
	return ports
}

// frontServer returns the index of the unit to which the clients connect: the first with a public
// port 80 or 443, or else with any public port.
func frontServer(units []Unit) int {
	ports := func(u Unit) []uint16 { return partOf(units, u).publicPorts() }
	hasWebPort := func(u Unit) bool { return slices.Contains(ports(u), 80) || slices.Contains(ports(u), 443) }
	if i := slices.IndexFunc(units, hasWebPort); i >= 0 {
		return i
	}
	return max(0, slices.IndexFunc(units, func(u Unit) bool { return ports(u) != nil }))
}

// mayBeBackEnd reports whether a top-level resource is a stateless clone that gets no clients.
func mayBeBackEnd(cfg *cluster.Config, top *cluster.Resource) bool {
	isStateless := top.Kind == cluster.Clone && cluster.Agree(cfg).Stateless(top.ID)
	return isStateless && top.HealthPort == 0 && len(addressesOf(cfg, top)) == 0
}

// isBackEnd reports whether a unit runs outside the resource that the address serves.
func (d *draft) isBackEnd(u Unit) bool {
	p := partOf(d.units, u)
	switch top := p.top(d.cfg); {
	case !d.Stateless:
		return false
	case top != nil:
		return top.ID != d.Service
	}
	return d.Service != "" || !Includes(p, d.units[0].Name)
}

// membersOf returns the new resources of those units that match.
func (d *draft) membersOf(match func(Unit) bool) (members []cluster.Resource) {
	for _, m := range d.members {
		if slices.ContainsFunc(d.units, func(u Unit) bool { return u.Name == m.Agent.Type && match(u) }) {
			members = append(members, m)
		}
	}
	return members
}

// backEnds returns the parts that are not the front server.
func (d *draft) backEnds() (parts []part) {
	for _, u := range d.units {
		if p := partOf(d.units, u); p[0].Name == u.Name && d.isBackEnd(u) {
			parts = append(parts, p)
		}
	}
	return parts
}

// addBackEnds gives each of them a clone, unless it has one.
func (d *draft) addBackEnds(parts []part, front *cluster.Resource, added *cluster.Config) {
	var names []string
	for _, p := range parts {
		members := d.membersOf(func(u Unit) bool { return Includes(p, u.Name) })
		clone := p.top(d.cfg)
		if clone == nil {
			clone = d.newService(p[0], members)
			added.Resources = append(added.Resources, *clone)
		} else {
			d.extend(clone, p[0], members)
		}
		d.p.backEnds = append(d.p.backEnds, clone.ID)
		order := stopOrder(front.ID, clone.ID)
		if slices.ContainsFunc(d.cfg.Orders, func(o cluster.Order) bool { return o.ID == order.ID }) {
			continue
		}
		added.Orders = append(added.Orders, order)
		names = append(names, p[0].Name)
		if ports := p.publicPorts(); ports != nil {
			d.p.warn("%s listens on port %d, but the traffic follows only %s; if clients connect to that port, protect %[1]s separately, with its own address", p[0].Name, ports[0], front.ID)
		}
	}
	if names != nil {
		d.p.say("The cluster restarts %s without stopping any other unit. The traffic moves only if %s fails, or one of its checks.", readiness.List(names), front.ID)
	}
}

// stopOrder lets the front server finish its requests when a node is drained. It affects no start.
func stopOrder(front, backEnd string) cluster.Order {
	return cluster.Order{
		ID:    backEnd + "-stops-after-" + front,
		First: front, FirstAction: "stop",
		Then: backEnd, ThenAction: "stop",
		Kind: "Optional", Symmetrical: "false",
	}
}

// isStopOrder reports whether an order has that form, in which neither resource needs the other.
func isStopOrder(o cluster.Order) bool {
	return o.FirstAction == "stop" && o.ThenAction == "stop" && o.Kind == "Optional" && o.Symmetrical == "false"
}

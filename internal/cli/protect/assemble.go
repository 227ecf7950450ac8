package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// attributes returns a block with the pairs that have a value.
func attributes(pairs ...cluster.NVPair) []cluster.AttrSet {
	return []cluster.AttrSet{{Pairs: slices.DeleteFunc(pairs, func(p cluster.NVPair) bool { return p.Value == "" })}}
}

// freeID returns an unused id that begins with that of the first unit.
func (d *draft) freeID(suffix string) string {
	base := cmp.Or(ResourceOf(d.cfg, d.units[0].Name), d.units[0].id()) + suffix
	id := base
	for n := 2; d.cfg.FindResource(id) != nil || cluster.PathTo(slices.Concat(d.mounts, d.members), id) != nil; n++ {
		id = fmt.Sprint(base, n)
	}
	return id
}

// assemble puts the mounts, the units and the address into one service.
func (d *draft) assemble() error {
	for _, m := range d.members {
		if d.cfg.FindResource(m.ID) != nil {
			return fmt.Errorf("there is a resource called %s already; rename it, or write the configuration manually", m.ID)
		}
	}
	slices.SortStableFunc(d.members, func(a, b cluster.Resource) int { return startRank(a.Agent.Type) - startRank(b.Agent.Type) })
	for _, m := range d.mounts {
		d.p.Resources = append(d.p.Resources, m.ID)
	}
	d.p.Edits, d.p.Attaches = d.Service != "", d.unattached != nil
	d.p.Address = d.addressID

	service := topOf(d.cfg, d.Service)
	if service == nil {
		service = d.newService()
	} else {
		d.extend(service)
	}
	added := &cluster.Config{}
	if d.AddsAddress() {
		d.addAddress(service, added)
	}
	if d.p.Attaches {
		d.p.say("%s keeps its settings, and gets serves = %q as soon as the cluster runs that.", d.addressID, service.ID)
	}
	if d.HealthPort != 0 && service.HealthPort == 0 {
		service.HealthPort = d.HealthPort
		d.describeTakeover()
	}
	for _, mount := range d.providers {
		follow(added, service.ID, mount)
	}
	if d.p.Move != nil {
		d.addVolume(service, added)
	}
	if !d.p.Edits {
		added.Resources = slices.Insert(added.Resources, 0, *service)
	}
	d.p.Service = service.ID
	d.p.Text = string(config.Format(added))
	d.p.undo = d.undoCommand()
	return nil
}

// Attach makes the existing address serve the service. That is a second change, because a speaker
// gives its address up until its node has probed the service.
func (p *Proposal) Attach(cfg *cluster.Config) {
	if address := cfg.FindResource(p.Address); address != nil {
		setParam(address, cluster.ServesParam, p.Service)
	}
}

// follow adds the constraints that keep a service with a mount, and start it after that.
func follow(cfg *cluster.Config, service, mount string) {
	cfg.Colocations = append(cfg.Colocations, colocation(service, mount))
	cfg.Orders = append(cfg.Orders, cluster.Order{ID: service + "-after-" + mount, First: mount, Then: service})
}

func colocation(resource, with string) cluster.Colocation {
	return cluster.Colocation{ID: resource + "-with-" + with, Resource: resource, With: with, Score: cluster.Infinity}
}

func (d *draft) newService() *cluster.Resource {
	members := slices.Concat(d.mounts, d.members)
	service := members[0]
	if len(members) > 1 {
		d.group(&service).Children = members
	}
	if d.Stateless {
		stateless := attributes(cluster.NVPair{Name: "stateless", Value: "true"})
		return &cluster.Resource{ID: d.freeID("-clone"), Kind: cluster.Clone, Meta: stateless, Children: []cluster.Resource{service}}
	}
	return &service
}

// group returns the group of a service. It replaces a single primitive by a group that contains it.
func (d *draft) group(service *cluster.Resource) *cluster.Resource {
	if service.Kind == cluster.Clone {
		service = &service.Children[0]
	}
	if service.Kind != cluster.Group {
		member := *service
		member.HealthPort = 0
		*service = cluster.Resource{ID: d.freeID("-group"), Kind: cluster.Group, HealthPort: service.HealthPort, Children: []cluster.Resource{member}}
	}
	return service
}

// extend adds the mounts and sockets before the first unit of a service, and the other units at its
// end. All of them are active, so the members that follow them do not restart.
func (d *draft) extend(service *cluster.Resource) {
	if d.mounts == nil && d.members == nil {
		return
	}
	if d.Stateless {
		d.p.say("Until a node has probed the new units, it does not count as serving, so the traffic may move once.")
	}
	early, late := slices.Clone(d.mounts), []cluster.Resource{}
	for _, m := range d.members {
		if startRank(m.Agent.Type) < 0 {
			early = append(early, m)
		} else {
			late = append(late, m)
		}
	}
	group := d.group(service)
	for _, member := range group.Children {
		d.p.Members = append(d.p.Members, member.ID)
	}
	if len(late) > 0 && !d.Stateless {
		d.p.say("%s joins %s, and stops whenever %s does.", late[0].ID, group.ID, strings.Join(d.p.Members, " or "))
	}
	at := slices.IndexFunc(group.Children, func(r cluster.Resource) bool { return slices.Contains(d.p.Resources, r.ID) })
	if at < 0 {
		at = len(group.Children)
	}
	group.Children = slices.Concat(group.Children[:at], early, group.Children[at:], late)
}

// addAddress puts the virtual IP into the group of an exclusive service, or beside a stateless one.
func (d *draft) addAddress(service *cluster.Resource, added *cluster.Config) {
	address := cluster.Resource{ID: d.freeID("-ip"), Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent, Meta: attributes(retry)}
	set := func(name, value string) { setParam(&address, name, value) }
	set("address", d.Address)
	set(cluster.ClaimParam, d.Claim)
	set("verify", d.Verify)
	d.p.Address = address.ID
	d.p.Resources = append(d.p.Resources, address.ID)
	d.describeTakeover()
	if !d.Stateless {
		group := d.group(service)
		at := len(group.Children) // last, or its start would restart the units
		if d.bindsVirtualIP(d.units[0]) {
			at = 0
		}
		group.Children = slices.Insert(group.Children, at, address)
		return
	}
	set(cluster.ServesParam, service.ID)
	if d.p.Takeover == VRRP {
		set(cluster.TakeoverParam, cluster.TakeoverVRRP)
	}
	switch others := cluster.VirtualIPsOf(d.cfg, service); {
	case len(others) > 0 && d.p.Takeover == VRRP:
		d.synchronize(&address, d.cfg.FindResource(others[0].ID))
	case len(others) > 0:
		added.Colocations = append(added.Colocations, colocation(address.ID, others[0].ID))
	case d.p.Takeover == VRRP && d.Claim != "":
		set("vrrp_interval", "1s") // each move costs a claim, so a short pause of the holder must cause none
	}
	added.Resources = append(added.Resources, address)
}

// synchronize puts a new VRRP address into the sync group of the first, and has it elect its holder alike.
func (d *draft) synchronize(address, first *cluster.Resource) {
	if d.cfg.Param(first, cluster.SyncGroupParam) == "" {
		setParam(first, cluster.SyncGroupParam, first.ID)
		d.p.say("To form a sync group, the VRRP speakers of %s restart: it is down for a few seconds at most, and may move.", first.ID)
	}
	for _, name := range []string{cluster.SyncGroupParam, "vrrp_interval", "vrrp_priority", "vrrp_preempt", "vrrp_preempt_delay", "vrrp_unhealthy", cluster.FollowsParam} {
		setParam(address, name, d.cfg.Param(first, name))
	}
}

// setParam adds a parameter that a resource does not have, unless the value is empty.
func setParam(r *cluster.Resource, name, value string) {
	pair := cluster.NVPair{Name: name, Value: value}
	switch i := slices.IndexFunc(r.Params, func(s cluster.AttrSet) bool { return s.Rule == nil && s.Ref == "" }); {
	case value == "":
	case i < 0:
		r.Params = append(r.Params, attributes(pair)...)
	default:
		r.Params[i].Pairs = append(r.Params[i].Pairs, pair)
	}
}

// undoCommand returns "" if 'ha unprotect' would refuse, or would undo more than this change.
func (d *draft) undoCommand() string {
	if d.p.Edits || d.providers != nil {
		return ""
	}
	command := "ha unprotect"
	for _, u := range d.units {
		command += " " + settings.QuoteIfNeeded(u.Name)
	}
	return command
}

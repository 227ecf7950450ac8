package status

import (
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/heartbeat"
)

// The log says where the speakers of a VRRP address run. Only heartbeats say which of them holds
// it, and they also do without quorum.

// electionMargin is how long after their timeout the speakers may take to elect and report a holder.
const electionMargin = 5 * time.Second

// StatementLife is the time for which a holder's statement that it serves outlasts its heartbeats, or its
// handover of the address.
const StatementLife = 2 * time.Second

// Holders returns the nodes that hold a VRRP address, as far as the answering node hears them. VRRP
// can replace a crashed holder long before the dead time, so a current report overrides outdated ones.
func (v *View) Holders(id string) []string {
	holders := v.reporting(heartbeat.AddressOf(id))
	isOutdated := func(node string) bool { return v.Peer(node).Late || v.Peer(node).Restarting }
	current := slices.DeleteFunc(slices.Clone(holders), isOutdated)
	if len(current) > 0 {
		return current
	}
	return holders
}

// WithoutLink returns the nodes on which an interface keeps a VRRP address from being held.
func (v *View) WithoutLink(id string) []string { return v.reporting(heartbeat.NoLinkFor(id)) }

func (v *View) reporting(address heartbeat.Address) (nodes []string) {
	for _, m := range v.State.Members {
		if v.Names(m.Name, address) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// Names reports whether a node's heartbeats have an address or a remark.
func (v *View) Names(node string, address heartbeat.Address) bool {
	if node == v.Node {
		return slices.Contains(v.Local.Holds, address)
	}
	return slices.Contains(v.Peer(node).Holds, address)
}

// describeAddress turns the speakers of a VRRP address, which p has as its instances, into one
// resource that is on its holder. Speakers that have failed stay among the instances.
func (d *resourceReader) describeAddress(p *Primitive) {
	speakers, holders, unfit := p.On, d.Holders(p.ID), d.reporting(heartbeat.UnfitFor(p.ID))
	p.Takeover, p.On = cluster.TakeoverVRRP, nil
	for _, node := range holders {
		holder := client.Instance{Node: node, Role: "started"}
		if i := slices.IndexFunc(speakers, func(i client.Instance) bool { return i.Node == node && !i.Unknown }); i >= 0 {
			holder = speakers[i]
		}
		p.On = append(p.On, holder)
	}
	for _, i := range speakers {
		switch n := d.Member(i.Node); {
		case slices.Contains(holders, i.Node):
		case n.Unwatched || !n.Reachable && !d.Peer(i.Node).Heard:
			p.Unheard = append(p.Unheard, i.Node)
		case i.Failed != "" && !i.Unknown:
			p.On = append(p.On, i)
		case i.Stopping:
		case slices.Contains(unfit, i.Node):
			p.Unfit = append(p.Unfit, i.Node)
		default:
			p.Backups = append(p.Backups, i.Node)
		}
	}
	since := min(d.Time.Sub(d.State.Facts.Service(d.agreed.ServiceOf(p.ID)).Since).Abs(), d.Time.Sub(d.State.LastOperation(p.ID)).Abs())
	hearsHolder := func(node string) bool { return d.Names(node, heartbeat.HeardOnMember(p.ID)) }
	switch {
	case len(holders) > 0:
		p.Starting = nil // another speaker, which leaves the address where it is
	case len(p.Unheard) == 1 && slices.ContainsFunc(p.Backups, hearsHolder):
		p.Presumed = p.Unheard
		return
	case d.Quorate && !p.Stopped && since < cluster.VRRPTimeout(&d.State.Config, p.ID)+electionMargin:
		p.Starting = slices.Concat(p.Starting, p.Backups, p.Unfit)
	case len(p.Unheard) == 0 && len(d.reporting(heartbeat.HeardElsewhere(p.ID))) > 0:
		p.HeldOutside, p.Wanted = true, false
	}
	p.Presumed = d.handingOver(p, holders)
}

// handingOver returns the nodes that are leaving a VRRP address to a fit backup, or have just done so.
// The backup answers clients before its heartbeats say so.
func (d *resourceReader) handingOver(p *Primitive, holders []string) []string {
	keepsIt := func(i client.Instance) bool { return slices.Contains(holders, i.Node) && !i.Stopping }
	hasSuccessor := p.Backups != nil && !slices.ContainsFunc(p.On, keepsIt)
	if !hasSuccessor || !p.Wanted || d.outdated() {
		return nil
	}
	if len(holders) > 0 {
		return holders
	}
	facts := d.State.Facts.Service(d.agreed.ServiceOf(p.ID))
	former := facts.On // The heartbeats may be ahead of the log.
	if facts.Down() && d.Time.Sub(facts.Since).Abs() < StatementLife {
		former = facts.LastOn
	}
	if slices.ContainsFunc(former, d.mayHaveCrashed) {
		return nil
	}
	return former
}

func (v *View) mayHaveCrashed(node string) bool {
	peer := v.Peer(node)
	return node != v.Node && !IsPunctual(peer) && !peer.Restarting
}

// Elections returns the VRRP addresses whose speakers have a fit candidate, and no holder yet.
func (v *View) Elections() (ids []string) {
	for _, p := range v.Primitives {
		isHandedOver := p.Presumed != nil && !slices.Equal(p.Presumed, p.Unheard)
		if (p.State == "starting" || isHandedOver) && p.Backups != nil {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// placeAddress sets the nodes of the service of a VRRP address.
func placeAddress(x *client.ServiceStatus, p Primitive) {
	x.On, x.MaybeOn = nil, nil
	for _, i := range p.On {
		if Describe(i).Serves() {
			x.On = append(x.On, i.Node)
		}
	}
	if p.Presumed != nil {
		x.On = p.Presumed
	}
	if x.On == nil {
		x.MaybeOn = p.Unheard
	}
}

package fitness

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// This file has the rules of MayStop about virtual IPs. A second instance is of use only if the
// clients' address can reach it.

// unservedAddress finds a virtual IP that is left without a node on which the clone behind it works.
func (d departure) unservedAddress(ip cluster.VirtualIP) string {
	served, balanced := d.s.Behind(ip.ID)
	if !served.IsPlainClone() {
		return ""
	}
	withAddress := append(slices.Clip(served.Parts), ip.ID)
	if !d.endsServing(withAddress) {
		return ""
	}
	// If no other node can ever serve the address, a restart that waited for one would never happen.
	if d.Purpose.restarts() && !d.mayGetHolder(ip, served) {
		return ""
	}
	holders := d.nextHolders(ip)
	if len(holders) == 0 {
		return "no other node can hold " + ip.ID
	}
	// A clone with a single instance moves like a primitive, with the downtime that users expect of that.
	if d.movesAlone(served.Parts[0], holders) {
		return ""
	}
	// A VRRP speaker must already run on the next holder. Any other address starts there after the stop.
	required := served.Parts
	if ip.VRRP {
		required = withAddress
	}
	if !d.replacedOnOneOf(holders, required...) {
		return fmt.Sprintf("%s would move to %s, which is not ready to serve %s", ip.ID, strings.Join(holders, " or "), served.ID)
	}
	// A balancer that stays on this node has to forward the clients to another one.
	if balanced && !d.leaves(ip.ID) && !d.balancerReachesPeer(served) {
		return fmt.Sprintf("the balancer of %s reaches no other instance of %s", ip.ID, served.ID)
	}
	return ""
}

// unclaimableAddress finds a virtual IP whose next holder may have no access to the provider.
func (d departure) unclaimableAddress(ip cluster.VirtualIP) string {
	if !ip.Claimed || d.s.Undelivered(ip.ID, d.Node) {
		return ""
	}
	// An address that is not balanced also moves if only the service behind it stops.
	needs := []string{ip.ID}
	if served, balanced := d.s.Behind(ip.ID); served != nil && !balanced {
		needs = append(needs, served.Parts...)
	}
	if !d.endsServing(needs) {
		return ""
	}
	for _, node := range d.nextHolders(ip) {
		if m := d.s.Member(node); m != nil && m.Claim(ip.ID).Unverified != "" {
			return fmt.Sprintf("%s would move to %s, which may be unable to claim it (%s)", ip.ID, node, m.Claim(ip.ID).Unverified)
		}
	}
	return ""
}

// endsServing reports whether the node serves the clients that need all of some primitives, and the
// stop ends that.
func (d departure) endsServing(ids []string) bool {
	idle := func(id string) bool { return !d.hasClients(id, d.Node) }
	return slices.ContainsFunc(ids, d.leaves) && !slices.ContainsFunc(ids, idle)
}

// nextHolders returns the other nodes that have a virtual IP, or one of its VRRP speakers, after the stop.
func (d departure) nextHolders(ip cluster.VirtualIP) []string {
	return d.others(d.after.placed[ip.ID])
}

// mayGetHolder reports whether another node could serve a virtual IP, now or after a wait.
func (d departure) mayGetHolder(ip cluster.VirtualIP, served *cluster.Service) bool {
	peers := d.peers(served.Parts[0])
	if len(peers) > 0 && len(d.nextHolders(ip)) > 0 {
		return true
	}
	// The plan may keep the address off a peer only because that is not ready or unfit, which can end.
	address := d.s.Agreed().ServiceOf(ip.ID)
	for _, node := range peers {
		if !d.replacedOn(node, served.Parts...) || d.Faults(address, node).Unfit() {
			return true
		}
	}
	return d.awaitsHolder(ip.ID, served)
}

// awaitsHolder reports whether a turn can wait for a node that is unavailable now, and that may have
// both an address and the service behind it.
func (d departure) awaitsHolder(address string, served *cluster.Service) bool {
	if d.Purpose != ToRoll {
		return false
	}
	for i := range d.s.Members {
		m := &d.s.Members[i]
		isExcluded := d.s.IsWitness(m) || d.s.Config.Bans(address, m.Name) || d.s.Config.Bans(served.ID, m.Name)
		if m.Name != d.Node && !isExcluded && d.isUnavailable(m, served) {
			return true
		}
	}
	return false
}

// isUnavailable reports whether a node cannot run a service for a reason that is expected to end: it is
// offline, in standby, between two restarts of the service, or has yet to get the image of a container.
func (d departure) isUnavailable(m *cluster.Member, v *cluster.Service) bool {
	if m.State != cluster.NodeOnline || d.s.Standby(m.Name) || hasFailures(m, v.Parts...) {
		return true
	}
	return slices.ContainsFunc(d.s.Config.Containers(), func(r *cluster.Resource) bool {
		return slices.Contains(v.Parts, r.ID) && !m.Image(r.ID, d.s.ImageOn(r, m.Name)).Present
	})
}

// movesAlone reports whether a primitive has a single instance, which goes to one of the nodes.
func (d departure) movesAlone(id string, nodes []string) bool {
	getsIt := func(node string) bool { return slices.Contains(d.after.placed[id], node) }
	return len(d.peers(id)) == 0 && slices.ContainsFunc(nodes, getsIt)
}

// balancerReachesPeer reports whether the balancers of a clone give a share to an instance that
// replaces the one that stops.
func (d departure) balancerReachesPeer(served *cluster.Service) bool {
	return slices.ContainsFunc(d.peers(served.Parts[0]), func(node string) bool {
		return d.replacedOn(node, served.Parts...) && !d.s.BalancersSkip(d.s.Member(node), served.ID)
	})
}

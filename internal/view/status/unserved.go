package status

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// markUnservedAddresses marks the virtual IPs as down that run, but whose clients get no answer.
// It needs the result of markDatabases.
func (v *View) markUnservedAddresses() {
	if v.Current() {
		for _, x := range v.State.MisplacedAddresses(func(s *cluster.Service) []string { return v.Service(s.ID).On }) {
			if v.Service(x.Address).Wanted && len(v.Service(x.Clone).On) > 0 { // otherwise the problem is the clone's
				v.Primitive(x.Address).Unserved = v.Service(x.Clone).Name + " is not ready on " + x.Node
				v.Misplaced = append(v.Misplaced, x)
			}
		}
	}
	for _, ip := range v.State.Config.VirtualIPs() {
		if served := v.Service(ip.Serves); served != nil {
			if p := v.Primitive(ip.ID); p != nil && p.Up() && len(v.Service(ip.ID).On) > 0 && p.Unserved == "" {
				p.Unserved, p.brief = v.faultBehind(ip, served)
			}
		}
		if p := v.Primitive(ip.ID); ip.Claimed && p != nil && p.Up() && p.Unserved == "" {
			p.Unserved = v.Undelivered(ip.ID)
		}
	}
	for _, p := range v.Primitives {
		if p.Unserved != "" {
			x := v.Service(p.ID)
			x.State, x.Unserved = client.ServiceDown, cmp.Or(x.Unserved, p.Unserved)
		}
	}
}

// Undelivered names the holders of a virtual IP if none of them has claimed it, or returns "".
func (v *View) Undelivered(id string) string {
	on := v.Service(id).On
	if len(on) == 0 || slices.ContainsFunc(on, func(node string) bool { return !v.Quorate && node != v.Node || !v.State.Undelivered(id, node) }) {
		return ""
	}
	return id + " is on " + strings.Join(on, ", ") + ", but is not claimed: clients may not reach it"
}

// faultBehind returns what is wrong with the service behind a running virtual IP, or "".
func (v *View) faultBehind(ip cluster.VirtualIP, served *client.ServiceStatus) (why string, brief bool) {
	switch d := v.Database(served.ID); {
	case d != nil && served.State == client.ServiceDown:
		writes := v.Primitive(d.Resource).Writes
		return served.Name + " takes no commits", writes != replication.WritesWork && !writes.Halts()
	case ip.VRRP && v.failsBehindHolders(ip, served):
		return served.Name + " is unhealthy on " + strings.Join(v.Service(ip.ID).On, ", "), false
	case !ip.VRRP && v.Current() && len(served.On) == 0:
		missing := served.Wanted && !served.Unmanaged
		if p := v.Primitive(ip.Serves); p != nil { // a member can work, or be managed, without the rest of its group
			missing = p.Wanted && !p.Up()
		}
		if missing {
			return ip.Serves + " is not ready on any online node", false
		}
	}
	return "", false
}

// unservedAddress is Unserved for a virtual IP or its group.
func (v *View) unservedAddress(id string) string {
	for _, p := range v.Primitives {
		if (p.ID == id || p.Group == id) && p.Unserved != "" && !p.brief {
			return p.Unserved
		}
	}
	return ""
}

// failsBehindHolders reports whether the checks fail behind a VRRP address. It is held even then,
// if no node is better.
func (v *View) failsBehindHolders(ip cluster.VirtualIP, served *client.ServiceStatus) bool {
	if ip.Balance != "" && len(served.On) > 0 {
		return false
	}
	return !slices.ContainsFunc(v.Service(ip.ID).On, func(node string) bool {
		return !v.Quorate && node != v.Node || !v.State.FailsBehind(v.State.Member(node), ip.ID)
	})
}

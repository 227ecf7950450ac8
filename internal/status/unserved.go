package status

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// markUnservedAddresses marks the virtual IPs as down that run, but whose clients get no answer.
func (v *View) markUnservedAddresses() {
	mark := func(id string) { v.Service(id).State, v.Primitive(id).Unserved = client.ServiceDown, true }
	for _, address := range v.State.Agreed().Services() {
		if address.VRRP && v.failsBehindHolders(address.ID) {
			mark(address.ID)
		}
	}
	if !v.Current() {
		return
	}
	for _, x := range v.State.MisplacedAddresses(func(s *cluster.Service) []string { return v.Service(s.ID).On }) {
		if v.Service(x.Address).Wanted && len(v.Service(x.Clone).On) > 0 { // otherwise the clone is reported
			mark(x.Address)
			v.Misplaced = append(v.Misplaced, x)
		}
	}
}

// failsBehindHolders reports whether the checks fail behind a VRRP address. It is held even then,
// if no node is better.
func (v *View) failsBehindHolders(id string) bool {
	holders := v.Service(id).On
	served, balanced := v.State.Behind(id)
	if len(holders) == 0 || served == nil || balanced && len(v.Service(served.ID).On) > 0 {
		return false
	}
	return !slices.ContainsFunc(holders, func(node string) bool {
		return !v.Quorate && node != v.Node || !v.State.FailsBehind(v.State.Member(node), id)
	})
}

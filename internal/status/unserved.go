package status

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Misplaced is a virtual IP on a node where the clone behind it does not work, although it works
// on another. Both resources run, and clients still get no answer.
type Misplaced struct{ Address, Node, Clone string }

// markMisplacedAddresses notes such addresses, and marks their services as down.
func (v *View) markMisplacedAddresses(services []client.ServiceStatus) {
	if !v.Current() || v.State.Stop != nil {
		return
	}
	agreed := v.State.Agreed()
	statusOf := func(id string) *client.ServiceStatus {
		return &services[slices.Index(agreed.Services(), agreed.ServiceOf(id))]
	}
	for _, ip := range v.State.Config.VirtualIPs() {
		served := agreed.ServiceOf(ip.Serves)
		if ip.VRRP || ip.Balance != "" || served == nil || served.Kind != cluster.Clone || served.Promotable || agreed.ServiceOf(ip.ID) == nil {
			continue
		}
		if x, working := statusOf(ip.ID), statusOf(ip.Serves).On; x.Wanted && len(x.On) == 1 && len(working) > 0 && !slices.Contains(working, x.On[0]) {
			x.State = client.ServiceDown
			v.Misplaced = append(v.Misplaced, Misplaced{ip.ID, x.On[0], served.ID})
		}
	}
}

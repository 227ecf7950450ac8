package serving

import (
	"sync"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/view/health"
)

// ownAddresses returns the ha:ip resources whose address belongs to this host. A new one is
// refused, but an earlier version may have stored one, or the host may have been offline.
func (sv *Serving) ownAddresses(cfg *cluster.Config) (found []health.OwnAddress) {
	ownAddresses := sync.OnceValues(sv.runner.Addresses().OwnAddresses)
	for _, vip := range config.VirtualIPs(cfg) {
		if !vip.Builtin {
			continue
		}
		if own, _ := ownAddresses(); own[vip.Address] != "" { // after an error the next round looks again
			found = append(found, health.OwnAddress{Resource: vip.Resource, Address: vip.Address.String(), Why: own[vip.Address]})
		}
	}
	return found
}

package protect

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// addAddresses has the virtual IPs leave that 'ha protect' has added to a service. The others were
// imported or written by hand, and may have further uses, so they stay.
func (r *Removal) addAddresses(cfg *cluster.Config, agreed *cluster.Agreed, service *cluster.Service) {
	for _, ip := range cfg.VirtualIPs() {
		if agreed.ServiceOf(ip.ID) != service && agreed.ServiceOf(ip.Serves) != service {
			continue
		}
		if !isGeneratedAddress(cfg.FindResource(ip.ID), service) {
			r.Kept = append(r.Kept, ip.ID)
			r.Notes = append(r.Notes, "The virtual IP "+ip.ID+" stays in the cluster, because 'ha protect' did not add it. "+
				"It no longer follows the service; to remove it: ha config edit")
			continue
		}
		r.Resources = append(r.Resources, ip.ID)
		if ip.Address != "" {
			r.Addresses = append(r.Addresses, ip.Address)
		}
		if ip.Claimed || ip.Address == "" {
			r.Notes = append(r.Notes, "The provider keeps sending the clients to the last holder of "+ip.ID+".")
		}
	}
}

// isGeneratedAddress reports whether a virtual IP has the name and the failure timeout that 'ha protect'
// gives it. Nothing records who wrote a resource.
func isGeneratedAddress(address *cluster.Resource, service *cluster.Service) bool {
	unit, hasSuffix := strings.CutSuffix(strings.TrimRight(address.ID, "0123456789"), "-ip")
	return hasSuffix && slices.Contains(service.Parts, unit) && cluster.Value(address.Meta, retry.Name) != ""
}

// detachKept removes the parameters by which the addresses that stay refer to their service.
func (r *Removal) detachKept(cfg *cluster.Config) {
	needsService := func(p cluster.NVPair) bool {
		return slices.Contains([]string{cluster.ServesParam, cluster.BalanceParam, cluster.DrainParam}, p.Name)
	}
	for _, id := range r.Kept {
		sets := cfg.FindResource(id).Params
		for i := range sets {
			sets[i].Pairs = slices.DeleteFunc(sets[i].Pairs, needsService)
		}
	}
}

package daemon

import (
	"fmt"
	"strings"
	"sync"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// ownAddressWarnings reports ha:ip resources whose address belongs to this host. A new one is
// refused, but an earlier version may have stored one, or the host may have been offline.
func (d *Daemon) ownAddressWarnings(cfg *cluster.Config) []api.Warning {
	l := d.life.Load()
	if l == nil {
		return nil
	}
	ownAddresses := sync.OnceValues(l.runner.OwnAddresses)
	var found []string
	for _, vip := range config.VirtualIPs(cfg) {
		if !vip.Builtin {
			continue
		}
		if own, _ := ownAddresses(); own[vip.Address] != "" { // after an error the next round looks again
			found = append(found, fmt.Sprintf("%s has %v (%s)", vip.Resource, vip.Address, own[vip.Address]))
		}
	}
	if found == nil {
		return nil
	}
	return []api.Warning{{Code: "own-address", Severity: "error", Hint: cluster.OwnAddressRemedy,
		Text: fmt.Sprintf("an address of %s itself is configured as a virtual IP, is never removed there, and cannot move: %s", d.settings.Node, strings.Join(found, ", "))}}
}

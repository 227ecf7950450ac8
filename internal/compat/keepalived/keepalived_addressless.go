package keepalived

import (
	"slices"
	"strings"

	"linuxha/internal/config"
)

// is6 reports whether an instance advertises over IPv6. Without an address, its peers show that.
func (r *router) is6() bool {
	if len(r.addresses) > 0 {
		return r.addresses[0].Addr().Is6()
	}
	return strings.Contains(r.from+strings.Join(r.peers, "")+r.params["vrrp_peers"], ":")
}

// checkAddressless handles an instance that only elects, while a script redirects the clients.
func (h *host) checkAddressless(r *router) (useless bool) {
	at := r.source.Position.String()
	switch {
	case len(r.addresses) > 0:
	case slices.ContainsFunc(r.hooks, func(k hook) bool { return k.param == "vrrp_notify_master" || k.param == "vrrp_notify" }):
		h.remark(config.SpelledOut, at, "%q has no address, and its notify script runs once, as in keepalived; "+
			"if the script moves an address at a provider, make it the parameter claim, which is retried", r.name)
	case r.params["vrrp_group"] != "":
	case h.flag(r.source.Block, "no_virtual_ipaddress", false):
		h.reject(r.source, "vrrp_instance %q has no address and no script for the state MASTER, so it has no effect", r.name)
		return true
	default:
		h.mistake(at, "vrrp_instance %q has no address in virtual_ipaddress, and no notify or notify_master script", r.name)
		return true
	}
	return false
}

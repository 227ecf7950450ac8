package config

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/claim"
)

// claims validates the claim of a virtual IP, and what one without an address may have.
func (v *validator) claims(ip cluster.VirtualIP) {
	r := v.resources[ip.ID]
	at, literal := title(r), cluster.ClaimParams
	if ip.Claimed {
		literal = append([]string{"address"}, literal...)
	}
	for _, name := range literal {
		if !isLiteral(r.Params, name) {
			v.add(at, ParamMember(name), "write its value in params; the commands get the node in $HA_NODE", "%s of a claimed address cannot depend on a rule or come from a file", name)
			return
		}
	}
	_, params := v.cfg.ParamsOf(r)
	if _, name, err := claim.Parse(params); err != nil {
		v.add(at, ParamMember(name), "", "parameter %s: %v", name, err)
	}
	if ip.Claimed && ip.Balance != "" {
		v.add(at, ParamMember(cluster.BalanceParam), "use the provider's load balancer, with health_port", "a claimed address cannot be balanced: that needs one Ethernet segment")
	}
	if ip.Claimed && slices.ContainsFunc(cluster.PathTo(v.cfg.Resources, ip.ID), func(r *cluster.Resource) bool { return r.Kind == cluster.Clone }) {
		v.add(at, ParamMember(cluster.ClaimParam), "take it out of the clone, and set serves", "a claimed address cannot be cloned: its instances would take it from each other")
	}
	if v.cfg.MayHaveAddress(r) || lacksAddress(params) {
		return
	}
	for _, name := range append([]string{cluster.BalanceParam, "label", "gateway", cluster.RoutesParam}, cluster.CompanionParams...) {
		if v.cfg.Param(r, name) != "" {
			v.add(at, ParamMember(name), "add address, or remove "+name, "%s has no effect without address", name)
		}
	}
}

// lacksAddress reports whether ha:ip has neither an address nor a command that can redirect the clients.
func lacksAddress(params []cluster.NVPair) bool {
	return !slices.ContainsFunc(params, func(p cluster.NVPair) bool {
		return p.Value+p.File+p.Ref != "" && slices.Contains([]string{"address", cluster.ClaimParam, "vrrp_notify_master", "vrrp_notify", cluster.SyncGroupParam}, p.Name)
	})
}

// claimOf returns the parameters of a virtual IP that a postgres block passes on.
func claimOf(r *cluster.Resource) []cluster.NVPair {
	return claimParams(func(name string) string { return cluster.Value(r.Params, name) })
}

func claimParams(value func(name string) string) (params []cluster.NVPair) {
	for _, name := range cluster.ClaimParams {
		if value(name) != "" {
			params = append(params, cluster.NVPair{Name: name, Value: value(name)})
		}
	}
	return params
}

package config

import (
	"net/netip"
	"slices"

	"linuxha/internal/cluster"
)

// virtualIPs validates the parameters of ha:ip that the cluster reads, and not the agent.
func (v *validator) virtualIPs() {
	var agreed *cluster.Agreed
	var routers []virtualRouter
	for _, ip := range v.cfg.VirtualIPs() {
		r := v.resources[ip.ID]
		at := title(r)
		for _, name := range []string{"serves", "gateway", cluster.BalanceParam, cluster.DrainParam, cluster.FollowsParam} {
			if !isLiteral(r.Params, name) {
				v.add(at, ParamMember(name), "write its value in params", "%s cannot depend on a rule or come from a file", name)
			}
		}
		if gateway, err := netip.ParseAddr(ip.Gateway); ip.Gateway != "" && ip.Gateway != "none" && (err != nil || gateway.Zone() != "" || gateway.IsMulticast() || gateway.IsUnspecified()) {
			v.add(at, ParamMember("gateway"), `write a host's address such as "10.0.1.254", or "none"`, "gateway cannot be %q", ip.Gateway)
		}
		if v.claims(ip); ip.VRRP {
			routers = v.distinctRouter(ip, routers)
			v.follows(r)
		}
		if ip.Serves == "" && ip.Balance == "" && ip.Drain == "" {
			continue
		}
		if agreed == nil {
			agreed = cluster.Agree(v.cfg)
		}
		if v.balancer(at, ip, agreed); ip.Serves == "" {
			continue
		}
		switch own, served := agreed.ServiceOf(ip.ID), agreed.ServiceOf(ip.Serves); {
		case served == nil:
			v.add(at, ParamMember("serves"), nearest(ip.Serves, v.copyNames()), "serves: there is no resource, group or clone %q", ip.Serves)
		case served == own:
			v.add(at, ParamMember("serves"), "remove serves: the members of a group run together", "serves: the address is a part of %s", served.ID)
		case served.Kind == cluster.Clone && served.ID != ip.Serves:
			v.add(at, ParamMember("serves"), `write serves = "`+served.ID+`"`, "serves: %s is in a clone", ip.Serves)
		case !ip.VRRP && own != nil && own.Kind == cluster.Clone:
			v.add(at, ParamMember("serves"), "remove the address from "+own.ID, "serves: the address is in a clone")
		case served.Kind == cluster.Clone && ip.Balance == "":
			v.checksAreLocal(served, ip)
		}
	}
}

// checksAreLocal refuses a check by which all instances of a clone would test the one on the holder
// of its address, and all be restarted when that one fails.
func (v *validator) checksAreLocal(clone *cluster.Service, ip cluster.VirtualIP) {
	virtual, err := cluster.ParseAddress(ip.Address)
	if err != nil {
		return
	}
	for _, id := range clone.Parts {
		for i, c := range v.cfg.ChecksOf(v.resources[id]) {
			if target, _ := netip.ParseAddr(c.Target()); target.Unmap() == virtual.Addr() && c.Role != "promoted" {
				v.add(title(v.resources[id]), checkMember(i, ""), `check the local instance, as in http = "/" or tcp = 80`,
					"a check of %v would test only the holder of %s, for all instances of %s", target, ip.ID, clone.ID)
			}
		}
	}
}

func (v *validator) balancer(at string, ip cluster.VirtualIP, agreed *cluster.Agreed) {
	balance, drain := ParamMember(cluster.BalanceParam), ParamMember(cluster.DrainParam)
	if ip.Balance == "" {
		if ip.Drain != "" {
			v.add(at, drain, `add balance = "80 443", or remove drain`, "drain has no effect without balance")
		}
		return
	}
	if _, err := cluster.ParsePorts(ip.Balance); err != nil {
		v.add(at, balance, `write ports such as "80 443"`, "balance: %v", err)
	}
	if _, err := cluster.ParseDrain(ip.Drain); err != nil {
		v.add(at, drain, `write a time such as "30s"`, "drain: %v", err)
	}
	for _, name := range []string{"address", "link"} {
		if !isLiteral(v.resources[ip.ID].Params, name) {
			v.add(at, ParamMember(name), "write its value in params", "with balance, %s cannot depend on a rule or come from a file", name)
		}
	}
	switch served := agreed.ServiceOf(ip.Serves); {
	case ip.Link == "lo":
		v.add(at, balance, "remove link", "an address on lo cannot be balanced")
	case ip.Serves == "" || served != nil && (!served.IsPlainClone() || served.VRRP):
		v.add(at, balance, "set serves to the clone of the servers", "balance needs serves to name a clone that is not promotable")
	}
}

// isLiteral tells whether a parameter, if it is set, has the same value on every node and at all times.
func isLiteral(sets []cluster.AttrSet, name string) bool {
	return !slices.ContainsFunc(sets, func(s cluster.AttrSet) bool {
		return slices.ContainsFunc(s.Pairs, func(p cluster.NVPair) bool { return p.Name == name && (s.Rule != nil || p.File != "" || p.Ref != "") })
	})
}

package config

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
)

// virtualRouter is a VRRP address whose peers may run another implementation, which tells routers
// apart only by their ID.
type virtualRouter struct {
	resource string
	id       int
	address  netip.Prefix // its length is -1 if none is written
	link     string       // of the advertisements; "": that of the address's network
	apart    bool         // vrrp_link is set, so the address's network says nothing about the link
}

// collides reports whether both have the same ID on what is known to be one link. IPv4 and IPv6
// have separate IDs.
func (a virtualRouter) collides(b virtualRouter) bool {
	switch {
	case a.id != b.id || a.address.Addr().Is4() != b.address.Addr().Is4():
		return false
	case a.link != "" && b.link != "":
		return a.link == b.link
	case a.apart || b.apart:
		return false
	}
	return a.address.Contains(b.address.Addr()) || b.address.Contains(a.address.Addr())
}

// distinctRouter refuses an address whose router ID is that of an earlier one, and adds it to those.
func (v *validator) distinctRouter(ip cluster.VirtualIP, earlier []virtualRouter) []virtualRouter {
	r := v.resources[ip.ID]
	id, idErr := strconv.Atoi(v.cfg.Param(r, "vrrp_id"))
	address, err := cluster.ParseAddress(ip.Address)
	if !v.cfg.MayHaveAddress(r) && !strings.Contains(v.cfg.Param(r, "vrrp_peers"), ":") {
		address, err = netip.PrefixFrom(netip.IPv4Unspecified(), 32), nil
	}
	if peers := strings.TrimSpace(v.cfg.Param(r, "vrrp_peers")); peers == "" || peers == "members" || idErr != nil || err != nil {
		return earlier // the agent reports invalid values
	}
	link := v.cfg.Param(r, "vrrp_link")
	router := virtualRouter{ip.ID, id, address, cmp.Or(link, ip.Link), link != ""}
	if i := slices.IndexFunc(earlier, router.collides); i >= 0 {
		other := earlier[i].resource
		v.add(title(r), ParamMember("vrrp_id"), "use another vrrp_id, or move this address into vrrp_addresses of "+other,
			"vrrp_id %d is also that of %s on the same link", id, other)
	}
	return append(earlier, router)
}

// follows refuses a vrrp_follows that names no VRRP address, or that could keep addresses moving.
func (v *validator) follows(r *cluster.Resource) {
	name := v.cfg.Param(r, cluster.FollowsParam)
	if name == "" {
		return
	}
	refuse := func(hint, format string, args ...any) {
		v.add(title(r), ParamMember(cluster.FollowsParam), hint, "vrrp_follows: "+format, args...)
	}
	followed, group := v.resources[name], v.cfg.SyncGroups()[r.ID]
	differs := slices.IndexFunc(group, func(id string) bool { return v.cfg.Param(v.resources[id], cluster.FollowsParam) != name })
	switch {
	case followed == nil:
		refuse(cmp.Or(nearest(name, v.copyNames()), "name the resource of a VRRP address, or remove vrrp_follows"), "there is no resource %q", name)
	case !v.cfg.UsesVRRP(followed):
		refuse("name the resource of a VRRP address", `%s is no virtual IP with takeover = "vrrp"`, name)
	case followed == r || slices.Contains(group, name):
		refuse("remove vrrp_follows", "%s always has the same holder as this address", name)
	case v.cfg.Param(followed, cluster.FollowsParam) != "":
		refuse("name an address that follows no other", "%s follows %s itself", name, v.cfg.Param(followed, cluster.FollowsParam))
	case differs >= 0:
		refuse("set it alike in all resources of the vrrp_group", "%s is in the same vrrp_group, but does not follow %s", group[differs], name)
	}
}

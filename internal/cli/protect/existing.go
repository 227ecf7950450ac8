package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/view/coverage"
)

// ShortName omits the suffix that a service's name does not need.
func ShortName(unit string) string { return strings.TrimSuffix(unit, ".service") }

// ResourceOf returns the primitive that runs a unit, or "".
func ResourceOf(cfg *cluster.Config, unit string) string {
	if r := builtin.ProjectIn(cfg, unit); r != nil {
		return r.ID
	}
	for _, use := range config.Uses(cfg) {
		if use.Agent.MayBeUnit() && ShortName(use.Agent.Type) == ShortName(unit) {
			return use.Resource
		}
	}
	return ""
}

// UnitOf returns the unit that a name stands for. Disabling a unit deletes its aliases, so one
// remains only as the name of the resource. That of a Compose project stands for its directory.
func UnitOf(cfg *cluster.Config, name string) string {
	if cluster.NamesProject(name) {
		return name
	}
	if r := cfg.FindResource(name); r != nil && r.Agent == cluster.ComposeAgent {
		return builtin.ComposeSpecOf(cfg, r).Directory
	}
	name = ShortName(name)
	if r := cfg.FindResource(name); r != nil && r.Agent.MayBeUnit() && ResourceOf(cfg, name) == "" {
		return ShortName(r.Agent.Type)
	}
	return name
}

// topOf returns the top-level resource that contains another, or nil.
func topOf(cfg *cluster.Config, id string) *cluster.Resource {
	if path := cluster.PathTo(cfg.Resources, id); path != nil {
		return path[0]
	}
	return nil
}

// Complete finds the service that has one of the units or the address, and takes from it what the
// request omits.
func (r Request) Complete(units []Unit, cfg *cluster.Config) (Request, error) {
	var service *cluster.Resource
	var added []string
	for _, u := range units {
		switch top := topOf(cfg, ResourceOf(cfg, u.Name)); {
		case top == nil:
			added = append(added, u.Name)
		case service != nil && top != service:
			return r, fmt.Errorf("%s belongs to %s, and not to %s; to merge them: ha config edit", u.Name, top.ID, service.ID)
		default:
			service = top
		}
	}
	for _, ip := range cfg.VirtualIPs() {
		switch {
		case !r.isAddressOf(cfg, ip):
		case ip.VRRP && ip.Serves == "":
			r.unattached = append(r.unattached, ip)
		case service == nil:
			service = topOf(cfg, cmp.Or(ip.Serves, ip.ID))
		}
	}
	if !r.StatelessGiven {
		mayKeepData := func(unit string) bool { return !coverage.IsWebServer(unit) && !IsTrigger(unit) }
		onlyWebServers := !slices.ContainsFunc(added, mayKeepData) && r.Data == nil
		if service == nil {
			r.Stateless = onlyWebServers && coverage.IsWebServer(units[0].Name)
		} else {
			r.Stateless = onlyWebServers && service.Kind == cluster.Clone
		}
	}
	if service == nil {
		return r.usingAddresses(r.unattached, cfg)
	}
	if added != nil && service.Kind == cluster.Clone && !cluster.Agree(cfg).Stateless(service.ID) {
		return r, fmt.Errorf("%s cannot join the clone %s; give it an address of its own, or use 'ha config edit'", added[0], service.ID)
	}
	return r.extending(service, cfg)
}

// extending makes r a request about a configured service. It refuses flags that contradict it.
func (r Request) extending(service *cluster.Resource, cfg *cluster.Config) (Request, error) {
	r.Service = service.ID
	switch everywhere := service.Kind == cluster.Clone; {
	case everywhere && !r.Stateless:
		return r, fmt.Errorf("%s runs on all nodes, so its units must keep no data; leave a back end to systemd, and protect any other service separately", service.ID)
	case !everywhere && r.Stateless:
		return r, contradiction(service.ID, "runs on one node at a time, which contradicts --stateless")
	case r.HealthPort != 0 && service.HealthPort != 0 && r.HealthPort != service.HealthPort:
		return r, contradiction(service.ID, fmt.Sprintf("has --health-port %d", service.HealthPort))
	}
	ips := append(cluster.VirtualIPsOf(cfg, service), r.unattached...)
	if len(ips) == 0 && !r.HasFront() {
		r.HealthPort = service.HealthPort
	}
	return r.usingAddresses(ips, cfg)
}

func contradiction(id, fact string) error {
	return fmt.Errorf("%s %s; omit that flag, or change the service with 'ha config edit'", id, fact)
}

// usingAddresses completes r from configured virtual IPs. It refuses flags that contradict them.
func (r Request) usingAddresses(ips []cluster.VirtualIP, cfg *cluster.Config) (Request, error) {
	if len(ips) == 0 || r.HealthPort != 0 {
		return r, nil
	}
	first, takeover := ips[0], Fence
	if first.VRRP {
		takeover = VRRP
	}
	if r.Takeover != "" && r.Takeover != takeover {
		return r, contradiction(first.ID, "has --takeover "+string(takeover))
	}
	r.Takeover, r.FirstAddress = takeover, first.Address
	model := first.ID
	if r.Address == "" {
		r.Address, r.addressID = first.Address, first.ID
	} else if i := slices.IndexFunc(ips, func(ip cluster.VirtualIP) bool { return r.isAddressOf(cfg, ip) }); i >= 0 {
		r.addressID, model = ips[i].ID, ips[i].ID
	}
	claim := cfg.Param(cfg.FindResource(model), cluster.ClaimParam)
	verify := cfg.Param(cfg.FindResource(model), "verify")
	switch {
	case r.Claim == "":
		r.Claim, r.Verify = claim, verify
	case r.addressID != "" && (r.Claim != claim || r.Verify != "" && r.Verify != verify):
		return r, contradiction(model, "has another --claim or --verify command")
	}
	return r, nil
}

// isAddressOf reports whether a virtual IP has the request's address, or moves it with its own.
func (r Request) isAddressOf(cfg *cluster.Config, ip cluster.VirtualIP) bool {
	addresses := cluster.CompanionsOf(cfg, ip)
	if own, err := cluster.ParseCompanion(ip.Address); err == nil {
		addresses = append(addresses, own)
	}
	return r.Address != "" && slices.ContainsFunc(addresses, func(c cluster.Companion) bool { return c.Addr == r.virtual() })
}

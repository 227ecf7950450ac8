package cluster

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"
)

// HealthPorts returns the resource, group or clone that each health_port answers for.
func (c *Config) HealthPorts() map[uint16]string {
	ports := map[uint16]string{}
	c.EachPath(func(path []*Resource) {
		if r := path[len(path)-1]; r.HealthPort != 0 {
			ports[r.HealthPort] = r.ID
		}
	})
	return ports
}

// findHealthEndpoints adds the health ports to the endpoints, and the ports of their services if no
// virtual IP has those. The ids have a suffix that ConfiguredID removes, since a virtual IP may have
// a health port too.
func (a *agreement) findHealthEndpoints() {
	a.config.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if r.HealthPort == 0 || a.format < FormatHealthPort {
			return
		}
		v := a.ServiceOf(r.ID)
		if v == nil || len(v.Parts) == 0 || !a.resources[r.ID].probed {
			return
		}
		if len(a.endpointsOf[v.ID]) == 0 {
			e := &Endpoint{ID: r.ID + ":0", Own: v, Served: v}
			e.Ports = a.portsOf(e, "")
			a.addEndpoint(e)
		}
		a.addEndpoint(&Endpoint{ID: fmt.Sprint(r.ID, ":", r.HealthPort), Ports: []uint16{r.HealthPort}, Own: v, Served: v, HealthPort: true})
	})
}

// HealthPortDrain returns how long an instance of a plain clone keeps serving before a planned stop,
// while its health port sends load balancers away. Other services have no second instance to send them to.
func (s *State) HealthPortDrain(v *Service) (drain time.Duration) {
	if v == nil || !v.IsPlainClone() || v.Stopped || s.Stop != nil {
		return 0
	}
	for _, id := range s.Config.HealthPorts() {
		if s.Agreed().ServiceOf(id) == v {
			drain = max(drain, s.Agreed().resources[id].drain)
		}
	}
	return drain
}

// ServedPorts returns the TCP ports that a primitive is known to listen on: that of its built-in
// agent, and those that its checks use on loopback or at a virtual IP.
func (c *Config) ServedPorts(r *Resource, virtual netip.Addr) (ports []uint16) {
	add := func(port string) {
		parsed, _ := ParsePorts(port) // a value from a file is unknown here
		ports = append(ports, parsed...)
	}
	if agent, _ := c.ParamsOf(r); DefaultPorts[agent] != "" {
		add(cmp.Or(c.Param(r, "port"), DefaultPorts[agent]))
	}
	for _, check := range c.ChecksOf(r) {
		host, err := netip.ParseAddr(check.Target())
		isLoopback := host.IsLoopback() || check.Target() == "localhost"
		isVirtual := err == nil && host == virtual
		if isLoopback || isVirtual {
			add(checkedPort(check))
		}
	}
	return ports
}

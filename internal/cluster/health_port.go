package cluster

import (
	"cmp"
	"net/netip"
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

// ServedPorts returns the TCP ports that a primitive is known to listen on: that of its built-in
// agent, and those that its checks use on loopback or at a virtual IP.
func (c *Config) ServedPorts(r *Resource, virtual netip.Addr) (ports []uint16) {
	add := func(port string) {
		parsed, _ := ParsePorts(port) // a value from a file is unknown here
		ports = append(ports, parsed...)
	}
	if agent, _ := c.FenceParams(r); DefaultPorts[agent] != "" {
		add(cmp.Or(c.Param(r, "port"), DefaultPorts[agent]))
	}
	for _, check := range c.ChecksOf(r) {
		if host, err := netip.ParseAddr(check.Target()); host.IsLoopback() || err == nil && host == virtual || check.Target() == "localhost" {
			add(checkedPort(check))
		}
	}
	return ports
}

package config

import (
	"fmt"
	"net/netip"
	"strconv"

	"linuxha/internal/cluster"
)

const (
	healthPortAttr = "health_port"
	maxHealthPorts = 64 // as FileDescriptorStoreMax in ha.service
)

// healthPort returns 0 if the block has none.
func (c *body) healthPort() uint16 {
	if !c.has(healthPortAttr) {
		return 0
	}
	text := c.text(healthPortAttr)
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil || port == 0 {
		c.errorf(c.content.Attributes[healthPortAttr].Range, "write a port from 1 to 65535", "%s: health_port cannot be %q", c.at, text)
	}
	return uint16(port)
}

func (p *printer) healthPort(port uint16) {
	if port != 0 {
		p.attr(healthPortAttr, strconv.Itoa(int(port)))
	}
}

// healthPorts refuses ports that are taken. The daemon binds them on spare nodes too, where that
// would keep a service from starting.
func (v *validator) healthPorts() {
	if len(v.cfg.HealthPorts()) == 0 {
		return
	}
	users, count := map[uint16]string{}, 0
	v.cfg.EachPath(func(path []*cluster.Resource) {
		for _, port := range v.cfg.ServedPorts(path[len(path)-1], netip.Addr{}) {
			users[port] = path[0].ID
		}
	})
	for _, e := range cluster.Agree(v.cfg).Endpoints() {
		for _, port := range e.Ports {
			if !e.HealthPort {
				users[port] = e.Served.ID
			}
		}
	}
	v.cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		if r.HealthPort == 0 {
			return
		}
		if user := users[r.HealthPort]; user != "" {
			v.add(title(r), healthPortAttr, "choose a free port: ha itself listens on it, on every node", "health_port %d is already used by %s", r.HealthPort, user)
		}
		if count++; count == maxHealthPorts+1 {
			v.add(title(r), healthPortAttr, "use the API's health checks for the others", "at most %d resources can have a health_port", maxHealthPorts)
		}
		users[r.HealthPort] = r.ID
	})
}

// linkPorts refuses a health port on which a member listens for the cluster.
func (c *memberCheck) linkPorts() {
	ports := c.cfg.HealthPorts()
	for _, m := range c.members {
		for _, link := range m.Links {
			port := linkPort(link)
			if id := ports[port]; id != "" {
				delete(ports, port)
				c.problems = append(c.problems, Problem{At: title(c.cfg.FindResource(id)), Member: healthPortAttr,
					Text: fmt.Sprintf("health_port %d is the cluster's own port on %s", port, m.Name), Hint: "choose a free port, such as 8008"})
			}
		}
	}
}

func linkPort(link string) uint16 {
	if address, err := netip.ParseAddrPort(link); err == nil {
		return address.Port()
	}
	return cluster.DefaultLinkPort
}

package fencesafety

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// bmcAgents switch the machine behind the address that they are given, whatever the plug.
// Their metadata lists a plug all the same, so they have to be known by name.
var bmcAgents = []string{
	"fence_alom", "fence_amt", "fence_amt_ws", "fence_drac", "fence_drac5", "fence_idrac",
	"fence_ilo", "fence_ilo2", "fence_ilo3", "fence_ilo3_ssh", "fence_ilo4", "fence_ilo4_ssh", "fence_ilo5", "fence_ilo5_ssh", "fence_ilo_mp", "fence_ilo_ssh",
	"fence_imm", "fence_ipmilan", "fence_ipmilanplus", "fence_redfish", "fence_rsa", "fence_rsb",
}

// cableAgents act on the machine at the other end of a cable, which the given parameter selects.
var cableAgents = map[string]string{"fence_rcd_serial": "serial_port", "fence_crosslink": "crosscableip"}

// standardPorts all lead to the same BMC: SSH, Telnet, HTTP, HTTPS, IPMI and AMT.
var standardPorts = []string{"22", "23", "80", "443", "623", "16992", "16993"}

// controller is a device that controls a single machine, by its agent or by a fixed plug.
type controller struct {
	id, agent string
	params    []cluster.NVPair
	settings  *cluster.FenceDevice
	fixed     bool // the agent can control many machines, but plug selects one
	plug      cluster.NVPair
}

func asController(c *cluster.Config, r *cluster.Resource) (d controller, single bool) {
	agent, params := c.ParamsOf(r)
	d = controller{id: r.ID, agent: agent.Type, params: params}
	d.settings, _ = cluster.ParseFenceDevice(params)                                                                     // validation reports bad parameters
	chassis := d.agent == "fence_drac5" && slices.Contains([]string{"DRAC CMC", "DRAC MC"}, d.value("", "drac_version")) // the plug selects the blade
	if slices.Contains(bmcAgents, d.agent) && !chassis || cableAgents[d.agent] != "" {
		return d, true
	}
	if d.value("a", "ip", "ipaddr") == d.value("b", "ip", "ipaddr") { // else each node has a device of its own
		d.plug, d.fixed = d.fixedPlug()
	}
	return d, d.fixed
}

// needsLevel tells whether only a fencing level can say whose machine d controls: it has no
// host list, and switches the same machine for every node.
func (d controller) needsLevel() bool {
	return !d.fixed && d.settings.Check != settings.HostStatic && d.machine("a") == d.machine("b") && d.machine("a").maxHosts() == 1
}

// machine identifies what a call switches.
type machine struct {
	address, port string
	system        string // one of several behind the address: an IPMI bridge target or a Redfish system
	device        string // set if the address cannot be compared with that of other devices
	outlet        string // of a fixed plug
	cable         bool
}

// maxHosts is the number of hosts that may be fenced through m. Each of two hosts
// reaches the other one through its own end of a cable.
func (m machine) maxHosts() int {
	if m.cable {
		return 2
	}
	return 1
}

func (m machine) String() string {
	switch {
	case m.cable:
		return "one cable"
	case m.outlet != "":
		return "that machine"
	case m.address == "":
		return "one BMC"
	}
	return "the BMC at " + m.address
}

// machine returns what the device switches when it is asked to fence node.
func (d controller) machine(node string) machine {
	if d.fixed {
		return d.outlet()
	}
	if name := cableAgents[d.agent]; name != "" {
		return machine{address: d.value(node, name), device: d.id, cable: true}
	}
	m := machine{address: d.value(node, "ip", "ipaddr"), port: d.value(node, "ipport"), system: d.value(node, "target", "systems_uri")}
	if settings.IsTrue(d.value(node, "port_as_ip")) {
		m.address = cmp.Or(d.value(node, "plug", "port"), m.address)
	}
	m.address = strings.TrimSuffix(strings.ToLower(m.address), ".")
	if a, err := netip.ParseAddr(strings.Trim(m.address, "[]")); err == nil {
		m.address = a.Unmap().String()
	}
	if slices.Contains(standardPorts, m.port) {
		m.port = ""
	}
	if m.address == "" {
		m.device = d.id
	}
	m.system = strings.TrimSuffix(m.system, "/")
	return m
}

// value returns what the agent receives for a parameter with the given names when it
// is called for node: the configured value, or else the node's plug if it is passed there.
func (d controller) value(node string, names ...string) string {
	named := func(name string) bool { return slices.Contains(names, paramName(name)) }
	value := ""
	if named(cmp.Or(d.settings.Argument, "plug")) {
		value = d.settings.Plug(node)
	}
	for _, p := range d.params {
		switch {
		case !named(p.Name):
		case p.File != "":
			value = "the address in " + p.File
		case p.Value != "" && p.Value != "dynamic":
			value = p.Value
		}
	}
	return value
}

// subject names the device in a Finding.
func (d controller) subject() string {
	if d.fixed {
		return d.agent + " with a fixed " + d.plug.Name
	}
	return d.agent
}

func (d controller) hint() string {
	switch {
	case d.fixed:
		return `set hosts = ["NAME"] to the one node that it fences; or remove the parameter ` + d.plug.Name + ` and set hosts = { NAME = "PLUG", ... }`
	case cableAgents[d.agent] != "":
		return "a cable connects two hosts; use a BMC, PDU or hypervisor fence device for more"
	case d.agent == "fence_drac5":
		return onePerHost + `; for a blade chassis, set drac_version = "DRAC CMC" or "DRAC MC"`
	}
	return onePerHost
}

package ip

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/balancer"
	"linuxha/internal/agent/ip/claimer"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

var (
	_ plugin.Finder    = (*Agent)(nil)
	_ plugin.Announcer = (*Agent)(nil)
)

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) {
	started := make(map[string]netip.Prefix)
	for _, op := range host.Active {
		if op.Agent != builtin.IP.Agent || op.Action != "start" {
			continue
		}
		if address, ok := addressOf(op.Params); ok {
			started[op.Name] = address
		}
	}
	return New(Options{
		Run: filepath.Join(host.Run, "address"), Boot: host.Boot, Started: started, Lost: host.Lost, Links: host.Links, Host: host,
		Notices: host.MonitorNow, Announced: func(a Announcement) { host.Announced(a.Resource, a.At) }, Log: host.Log,
	})
}

// Prepare checks that the address is not the host's own, and that a working interface can take it.
func (a *Agent) Prepare(_ context.Context, op event.Operation) []cluster.AgentProblem {
	c, err := parseConfig(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	problems := claimer.Prepare(c.claim)
	if c.balanced {
		link, _ := a.InterfaceFor(c.addr, c.link) // checkLink reports that there is none
		problems = balancer.Prepare(c.addr, link)
	}
	if c.vrrp {
		return append(a.prepareSpeaker(op, c), problems...)
	}
	if !c.addr.IsValid() {
		return problems
	}
	return slices.Concat(a.checkOwn(c), a.checkLink(c), checkRoutes(c.routeList(), c), problems)
}

// checkOwn refuses an address that belongs to this host: the cluster could never move it.
func (a *Agent) checkOwn(c config) []cluster.AgentProblem {
	if a.isService(c.addr) && !slices.Contains(a.linkAddresses(), c.addr) { // spares the listing
		return nil
	}
	own, err := a.OwnAddresses()
	if err != nil {
		return []cluster.AgentProblem{{Text: fmt.Sprintf("cannot check whether %v is the host's own address: %v", c.addr, err), Remark: true}}
	}
	if why := own[c.addr]; why != "" {
		return []cluster.AgentProblem{{Parameter: "address", Unsafe: true, Hint: cluster.OwnAddressRemedy,
			Text: fmt.Sprintf("%v is the host's own address (%s), which the cluster never removes", c.addr, why)}}
	}
	return nil
}

// checkLink reports why no interface can take the address. An earlier resource may create one.
func (a *Agent) checkLink(c config) []cluster.AgentProblem {
	lacks := func(parameter, text, hint string) []cluster.AgentProblem {
		return []cluster.AgentProblem{{Parameter: parameter, Text: text, Hint: hint, Remark: true, Lacks: cluster.FromResource}}
	}
	if c.link != "" {
		if _, err := netlink.LinkByName(c.link); isMissing(err) {
			return lacks("link", "there is no interface "+c.link, "")
		}
	}
	if a.isService(c.addr) { // the monitor watches its interface
		return nil
	}
	if needsNetwork := c.link == "" && !c.routed; needsNetwork {
		if p, err := network(c, a.isService); p == nil && err == nil {
			return lacks("address", fmt.Sprintf("no interface has a network that contains %s", c.addr), `name the interface: link = "eth0"`)
		}
	}
	if p, problem := a.serving(c); problem != "" && (p == nil || !a.carriesClusterLink(p)) {
		return lacks("address", problem, "")
	}
	return nil
}

// carriesClusterLink reports whether heartbeats use an interface. They report its failure and
// its recovery sooner than Prepare is repeated.
func (a *Agent) carriesClusterLink(p *place) bool {
	return slices.ContainsFunc(a.linkAddresses(), func(addr netip.Addr) bool {
		at, _ := find(config{addr: addr}, added{})
		return at != nil && at.index == p.index
	})
}

// Find looks for the address. The host's own does not count: Prepare reports that.
func (a *Agent) Find(_ context.Context, op event.Operation) (string, error) {
	c, err := parseConfig(op.Params)
	if err != nil || a.isService(c.addr) {
		return "", err
	}
	p, err := find(c, added{})
	if p == nil {
		return "", err
	}
	if own, err := a.OwnAddresses(); err != nil || own[c.addr] != "" {
		return "", err
	}
	return fmt.Sprintf("ip address del %v dev %s", p.prefix, p.name), nil
}

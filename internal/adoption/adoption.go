// Package adoption writes the configuration with which 'ha protect' takes over a running systemd
// unit. It is a pure function of the request and of what the nodes have reported.
package adoption

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/readiness"
	"linuxha/internal/settings"
)

// Takeover is how the address changes hands.
type Takeover string

const (
	Fence Takeover = "fence"
	VRRP  Takeover = cluster.TakeoverVRRP
)

// Request is what the administrator has asked for.
type Request struct {
	Unit, Address string
	Stateless     bool
	Takeover      Takeover // "": the safest one that gives a failover
}

// Host is a node that can run resources.
type Host struct {
	Name     string
	CanFence bool // the others can fence it
	client.UnitFacts
}

// Proposal is the configuration to add.
type Proposal struct {
	Text             string
	Service, Address string   // ids
	Summary          []string // sentences
	Takeover         Takeover
	Disable          []string // the nodes that would start the unit at boot
}

// KnownStateless tells whether a unit is a web server or proxy that keeps no data of its own.
func KnownStateless(unit string) bool {
	return slices.Contains([]string{"nginx", "apache2", "httpd", "haproxy", "caddy"}, strings.TrimSuffix(unit, ".service"))
}

// Propose returns the configuration for a request, or why the unit cannot be taken over as it is.
func Propose(r Request, hosts []Host, running *cluster.Config) (*Proposal, error) {
	r.Unit = strings.TrimSuffix(r.Unit, ".service")
	if err := r.checkUnused(running); err != nil {
		return nil, err
	}
	active, err := r.checkHosts(hosts)
	if err != nil {
		return nil, err
	}
	p := &Proposal{Disable: names(hosts, func(h Host) bool { return h.Enabled })}
	unfenced := names(hosts, func(h Host) bool { return !h.CanFence })
	if p.Takeover, err = r.choose(unfenced); err != nil {
		return nil, err
	}
	resources := r.resources(p, active.Check)
	for _, id := range []string{r.id(), p.Address, p.Service} {
		if running.FindResource(id) != nil {
			return nil, fmt.Errorf("there is a resource called %s already; rename it, or write the configuration manually", id)
		}
	}
	p.Text = string(config.Format(&cluster.Config{Resources: resources}))
	p.Summary = r.summary(p, hosts, active, unfenced)
	return p, nil
}

func names(hosts []Host, match func(Host) bool) (out []string) {
	for _, h := range hosts {
		if match(h) {
			out = append(out, h.Name)
		}
	}
	return out
}

func (r Request) checkUnused(running *cluster.Config) error {
	if r.Unit == "ha" {
		return errors.New("ha is the cluster's own daemon; name the unit of your service")
	}
	for _, use := range config.Uses(running) {
		if use.Agent.MayBeUnit() && strings.TrimSuffix(use.Agent.Type, ".service") == r.Unit {
			return fmt.Errorf("the cluster runs %s already, as the resource %s; to change that: ha config edit", r.Unit, use.Resource)
		}
	}
	return nil
}

// checkHosts returns the first host on which the unit runs.
func (r Request) checkHosts(hosts []Host) (first Host, err error) {
	active := names(hosts, func(h Host) bool { return h.Active })
	switch missing := names(hosts, func(h Host) bool { return !h.Installed }); {
	case missing != nil:
		return first, fmt.Errorf("%s is not installed, or is masked, on %s; every node needs it, with the same configuration", r.Unit, readiness.List(missing))
	case active == nil:
		return first, fmt.Errorf("%s runs on no node; start it on one: systemctl start %s", r.Unit, r.Unit)
	case len(active) > 1 && !r.Stateless:
		return first, fmt.Errorf("%s runs on %s; stop it on all but one or, if it keeps no data, add --stateless", r.Unit, readiness.List(active))
	}
	address, _ := cluster.ParseAddress(r.Address)
	var served []uint16 // by some host
	for _, h := range hosts {
		served = append(served, cluster.OpenPorts(h.Listens, address.Addr())...)
	}
	for _, h := range hosts {
		if h.AddressProblem != "" {
			return first, fmt.Errorf("on %s: %s", h.Name, h.AddressProblem)
		}
		open := cluster.OpenPorts(h.Listens, address.Addr())
		for _, l := range h.Listens {
			if open == nil || slices.Contains(served, l.Port()) && !slices.Contains(open, l.Port()) {
				return first, fmt.Errorf("on %s: %s listens on %v, so it would not answer at %v; make it listen on all addresses", h.Name, r.Unit, l, address.Addr())
			}
		}
	}
	return hosts[slices.IndexFunc(hosts, func(h Host) bool { return h.Active })], nil
}

func (r Request) choose(unfenced []string) (Takeover, error) {
	switch {
	case r.Takeover == VRRP && !r.Stateless:
		return "", errors.New("with --takeover vrrp two nodes may answer at once, so the service must keep no data; if it keeps none, add --stateless")
	case r.Takeover != "":
		return r.Takeover, nil
	case unfenced == nil:
		return Fence, nil
	case r.Stateless:
		return VRRP, nil
	}
	return "", fmt.Errorf("the cluster cannot fence %s, so %s would not fail over after a crash; first add a fence device, or watchdogs (two nodes also need a tie-breaker). "+
		"If it keeps no data, add --stateless; to continue without that failover, add --takeover fence", readiness.List(unfenced), r.Unit)
}

var notInIDs = regexp.MustCompile(`^[^A-Za-z_]|[^A-Za-z0-9._-]`)

func (r Request) id() string { return notInIDs.ReplaceAllString(r.Unit, "_") }

// testsBackends tells whether a check is answered by other servers, which no restart of the unit would help.
func (r Request) testsBackends(c *cluster.Check) bool { return r.Unit == "haproxy" && c.HTTP != "" }

// resources also sets the ids of p.
func (r Request) resources(p *Proposal, check *cluster.Check) []cluster.Resource {
	unit := cluster.Resource{ID: r.id(), Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: r.Unit}}
	if check != nil {
		if unit.Checks = []cluster.Check{*check}; r.testsBackends(check) {
			unit.Checks[0].OnFail = settings.CheckWithdraws
		}
	}
	p.Address = r.id() + "-ip"
	params := []cluster.NVPair{{Name: "address", Value: r.Address}}
	address := func() cluster.Resource {
		return cluster.Resource{ID: p.Address, Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent, Params: []cluster.AttrSet{{Pairs: params}}}
	}
	if !r.Stateless {
		p.Service = r.id() + "-group" // the unit comes first, or starting the address would restart it
		return []cluster.Resource{{ID: p.Service, Kind: cluster.Group, Children: []cluster.Resource{unit, address()}}}
	}
	p.Service = r.id() + "-clone"
	if params = append(params, cluster.NVPair{Name: cluster.ServesParam, Value: p.Service}); p.Takeover == VRRP {
		params = append(params, cluster.NVPair{Name: cluster.TakeoverParam, Value: cluster.TakeoverVRRP})
	}
	stateless := []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "stateless", Value: "true"}}}}
	return []cluster.Resource{{ID: p.Service, Kind: cluster.Clone, Meta: stateless, Children: []cluster.Resource{unit}}, address()}
}

func (r Request) summary(p *Proposal, hosts []Host, active Host, unfenced []string) (lines []string) {
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	say("%s runs on %s, and is not restarted there.", r.Unit, readiness.List(names(hosts, func(h Host) bool { return h.Active })))
	if r.Stateless {
		say("The cluster will run it on all nodes. Keep its configuration and content the same on them.")
	} else {
		say("The cluster will run it on one node at a time. Its data is not copied: put that on shared or replicated storage.")
		if active.Check != nil {
			say("If a restart does not pass its check, it moves only after the unit's start timeout, by default two minutes.")
		}
	}
	if p.Disable != nil {
		say("systemd will no longer start it at boot on %s.", readiness.List(p.Disable))
	}
	switch c := active.Check; {
	case c == nil:
		say("No health check was found for it, so a hang is not noticed.")
	case r.testsBackends(c):
		say("Its health check requests the front page, which passes now. A failure moves the address, and restarts nothing.")
	case c.HTTP != "":
		say("Its health check requests the front page, which passes now. Three errors or answers slower than 1 s in a row restart it.")
	default:
		say("Its health check is a TCP connection, which passes now but does not notice a hang.")
	}
	switch free := fmt.Sprintf("%s is free on %s.", r.Address, active.Interface); {
	case p.Takeover == VRRP:
		say("%s The nodes elect its holder by VRRP, which needs no fence device.", free)
		say("If they cannot reach each other on that network, more than one answers for it.")
	case unfenced != nil:
		say("%s If %s crashes, it moves only after 'ha fence confirm'.", free, strings.Join(unfenced, " or "))
	default:
		say("%s After a crash it moves once the node is fenced.", free)
	}
	return lines
}

// Package protect writes the configuration with which 'ha protect' takes over a running systemd
// unit, and removes it for 'ha unprotect'. It is a pure function of the request and of what the
// nodes have reported.
package protect

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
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
	Claim, Verify string // commands; with Claim, Address may be empty
	HealthPort    uint16 // in place of all three
	Stateless     bool
	Takeover      Takeover // "": the safest one that gives a failover
	Checks        []string // URLs to check in place of the front pages
	Now           time.Time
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
	Service, Address string   // ids; with a health port there is no Address
	Resources        []string // the primitives of the unit and the address
	Summary          []string // sentences
	Takeover         Takeover
	Disable          []string // the nodes that would start the unit at boot
	Warnings         []string

	unchecked []string // sites
	unfenced  []string // nodes
}

func (p *Proposal) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.Warnings, text) {
		p.Warnings = append(p.Warnings, text)
	}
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
	p.unfenced = names(hosts, func(h Host) bool { return !h.CanFence })
	if p.Takeover, err = r.choose(p.unfenced); err != nil {
		return nil, err
	}
	if err := errors.Join(r.checkHealthPort(hosts), r.checkPorts(p, hosts)); err != nil {
		return nil, err
	}
	sites, err := r.commonSites(active)
	if err != nil {
		return nil, err
	}
	if sites, err = usableSites(p, sites); err != nil {
		return nil, err
	}
	r.warnOfExpiry(p, sites)
	sites = selectSites(p, sites)
	unit := r.unit(p, hosts, r.checks(sites))
	resources := r.resources(p, unit)
	for _, id := range []string{r.id(), p.Address, p.Service} {
		if running.FindResource(id) != nil {
			return nil, fmt.Errorf("there is a resource called %s already; rename it, or write the configuration manually", id)
		}
	}
	if p.Resources = []string{unit.ID}; p.Address != "" {
		p.Resources = append(p.Resources, p.Address)
	}
	p.Text = string(config.Format(&cluster.Config{Resources: resources}))
	p.Summary = r.summary(p, active, r.describeChecks(sites, unit.Checks))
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
	if id := resourceOf(running, r.Unit); id != "" {
		return fmt.Errorf("the cluster runs %s already, as the resource %s; to change that: ha config edit", r.Unit, id)
	}
	return nil
}

// checkHosts returns the hosts on which the unit runs.
func (r Request) checkHosts(hosts []Host) ([]Host, error) {
	active := names(hosts, func(h Host) bool { return h.Active })
	switch missing := names(hosts, func(h Host) bool { return !h.Installed }); {
	case missing != nil:
		return nil, fmt.Errorf("%s is not installed, or is masked, on %s; every node needs it, with the same configuration", r.Unit, readiness.List(missing))
	case active == nil:
		return nil, fmt.Errorf("%s runs on no node; start it on one: systemctl start %s", r.Unit, r.Unit)
	case len(active) > 1 && !r.Stateless:
		return nil, fmt.Errorf("%s runs on %s; stop it on all but one or, if it keeps no data, add --stateless", r.Unit, readiness.List(active))
	}
	for _, h := range hosts {
		if h.AddressProblem != "" {
			return nil, fmt.Errorf("on %s: %s", h.Name, h.AddressProblem)
		}
	}
	for _, h := range hosts {
		if h.Invalid != "" {
			return nil, fmt.Errorf("%s could not start on %s; fix its configuration until '%s' passes there\n  %s", r.Unit, h.Name, h.Validate, h.Invalid)
		}
	}
	return slices.DeleteFunc(slices.Clone(hosts), func(h Host) bool { return !h.Active }), nil
}

// web tells whether the unit is a web server or proxy.
func (r Request) web(h Host) bool {
	return KnownStateless(r.Unit) || h.Validate != "" || h.Untestable != ""
}

func (r Request) choose(unfenced []string) (Takeover, error) {
	switch {
	case r.Takeover == VRRP && !r.Stateless:
		return "", errors.New("with --takeover vrrp two nodes may answer at once, so the service must keep no data; if it keeps none, add --stateless")
	case r.HealthPort != 0 && r.Stateless: // nothing changes hands
		return "", nil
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

// retry sets how long a failure counts, and so how soon a failed start is tried again.
var retry = cluster.NVPair{Name: settings.FailureTimeout.Name, Value: "15s"}

// unit returns the unit's resource, with settings under which it recovers without a cleanup.
func (r Request) unit(p *Proposal, hosts []Host, checks []cluster.Check) cluster.Resource {
	unit := cluster.Resource{ID: r.id(), Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: r.Unit}, Checks: checks}
	first := hosts[0]
	if others := names(hosts, func(h Host) bool { return h.Validate != first.Validate }); others != nil {
		p.warn("the unit on %s differs from that on %s, so the cluster will not test its configuration", readiness.List(others), first.Name)
	} else if first.Untestable != "" {
		p.warn("the unit sets %s, so the cluster will not test its configuration; add your own validate command with 'ha config edit'", first.Untestable)
	} else {
		unit.Validate = first.Validate
	}
	meta := []cluster.NVPair{retry}
	if !r.Stateless {
		// This replaces the rule for crash loops, whose ban would outlast a repair by minutes.
		meta = append(meta, cluster.NVPair{Name: settings.MigrationThreshold.Name, Value: "3"})
	}
	unit.Meta = []cluster.AttrSet{{Pairs: meta}}
	if !r.Stateless && r.web(first) { // its start takes about as long as the test of its configuration
		timeout := max(10*time.Second, 5*first.ValidateTook.Round(time.Second))
		unit.Operations = []cluster.Operation{
			{Name: "start", Attrs: []cluster.NVPair{{Name: "timeout", Value: settings.DurationText(timeout)}}},
			{Name: "monitor", Interval: "10s"},
		}
	}
	return unit
}

// resources also sets the ids of p.
func (r Request) resources(p *Proposal, unit cluster.Resource) []cluster.Resource {
	service := unit
	if r.Stateless {
		stateless := []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "stateless", Value: "true"}}}}
		service = cluster.Resource{ID: r.id() + "-clone", Kind: cluster.Clone, Meta: stateless, Children: []cluster.Resource{unit}}
	}
	if p.Service = service.ID; r.HealthPort != 0 {
		service.HealthPort = r.HealthPort
		return []cluster.Resource{service}
	}
	p.Address = r.id() + "-ip"
	params := r.addressParams()
	address := func() cluster.Resource {
		return cluster.Resource{ID: p.Address, Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent, Params: []cluster.AttrSet{{Pairs: params}},
			Meta: []cluster.AttrSet{{Pairs: []cluster.NVPair{retry}}}}
	}
	if !r.Stateless {
		p.Service = r.id() + "-group" // the unit comes first, or starting the address would restart it
		return []cluster.Resource{{ID: p.Service, Kind: cluster.Group, Children: []cluster.Resource{unit, address()}}}
	}
	if params = append(params, cluster.NVPair{Name: cluster.ServesParam, Value: p.Service}); p.Takeover == VRRP {
		params = append(params, cluster.NVPair{Name: cluster.TakeoverParam, Value: cluster.TakeoverVRRP})
	}
	return []cluster.Resource{service, address()}
}

func (r Request) summary(p *Proposal, active []Host, checks []string) (lines []string) {
	say := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	say("%s runs on %s, and is not restarted there.", r.Unit, readiness.List(names(active, func(Host) bool { return true })))
	if r.Stateless {
		say("The cluster will run it on all nodes. Keep its configuration and content the same on them.")
	} else {
		say("The cluster will run it on one node at a time. Its data is not copied: put that on shared or replicated storage.")
		if active[0].Sites != nil && !r.web(active[0]) {
			say("If a restart does not pass its check, it moves only after the unit's start timeout, by default two minutes.")
		}
	}
	if p.Disable != nil {
		say("systemd will no longer start it at boot on %s.", readiness.List(p.Disable))
	}
	lines = append(lines, checks...)
	switch free := r.describeFront(active[0]); {
	case p.Takeover == "":
		say("%s", free)
	case p.Takeover == VRRP && r.Claim != "":
		say("%s\nThe nodes elect the holder by VRRP, which needs no fence device.", free)
		say("Firewalls and security groups must pass IP protocol 112 between them, or they take the address from each other.")
	case p.Takeover == VRRP:
		say("%s The nodes elect its holder by VRRP, which needs no fence device.", free)
		say("Firewalls must pass IP protocol 112 on that network: nodes that cannot reach each other all answer for it.")
	case p.unfenced != nil:
		say("%s If %s crashes, it moves only after 'ha fence confirm'.", free, strings.Join(p.unfenced, " or "))
	default:
		say("%s After a crash it moves once the node is fenced.", free)
	}
	return lines
}

package protect

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/coverage"
	"linuxha/internal/view/readiness"
)

// MostUnits bounds the units of one command.
const MostUnits = 16

// IsTrigger reports whether a unit only starts another.
func IsTrigger(unit string) bool { return startRank(unit) != 0 }

// startRank orders the units of a group. A socket cannot start while its service runs, and the job
// of a timer may need the service.
func startRank(unit string) int {
	if cluster.NamesProject(unit) {
		return 0
	}
	return map[string]int{".socket": -1, ".path": -1, ".timer": 1}[path.Ext(unit)]
}

func isActive(h Host) bool { return h.Active }

// Active returns the hosts on which the unit runs.
func (u Unit) Active() []Host {
	return slices.DeleteFunc(slices.Clone(u.Hosts), func(h Host) bool { return !h.Active })
}

// EnabledOn returns the nodes that would start the unit at boot.
func (u Unit) EnabledOn() []string { return names(u.Hosts, func(h Host) bool { return h.Enabled }) }

func (u Unit) isWebServer() bool {
	return coverage.IsWebServer(u.Name) || coverage.ListsSites(u.Hosts[0].UnitFacts)
}

var notInIDs = regexp.MustCompile(`^[^A-Za-z_]|[^A-Za-z0-9._-]`)

func (u Unit) id() string { return notInIDs.ReplaceAllString(cmp.Or(u.Alias, u.Name), "_") }

// Includes reports whether a unit is among some.
func Includes(units []Unit, name string) bool {
	return slices.ContainsFunc(units, func(u Unit) bool { return u.Name == ShortName(name) })
}

// holder returns the first node that runs the first unit.
func (d *draft) holder() Host { return d.units[0].Active()[0] }

func (d *draft) isNew(u Unit) bool { return ResourceOf(d.cfg, u.Name) == "" }

func (d *draft) checkUnits() error {
	for _, u := range d.units {
		if err := d.checkHosts(u); err != nil {
			return err
		}
		h := u.Active()[0]
		if !d.Stateless && h.Name != d.holder().Name {
			return fmt.Errorf("%s runs on %s, but %s on %s; start all units on the same node", d.Unit, d.holder().Name, u.Name, h.Name)
		}
		if u.IsProject() {
			return d.checkProject(u)
		}
		if err := d.checkEngine(u); err != nil {
			return err
		}
		if d.Stateless && lacksProcess(h) {
			if d.isNew(u) {
				return d.refuseWithoutProcess(u)
			}
			d.p.warn("%s has no process, and a standby stops it; %s", u.Name, readiness.HandBackFirewall(u.Name))
		}
		for _, part := range h.Parts {
			if h.Wrapper && d.isNew(u) && d.knows(part) {
				return fmt.Errorf("%s includes %s; protect only one of the two", u.Name, part)
			}
		}
	}
	if err := d.checkBackEnds(); err != nil {
		return err
	}
	hasNoProcess := lacksProcess(d.holder()) && len(d.units) == 1
	if hasNoProcess && !d.p.Repeats && d.Checks == nil && d.Commands == nil {
		return fmt.Errorf("%s has no process, so it stays active when the service dies; name the unit that runs the server, or add --check", d.Unit)
	}
	return nil
}

// lacksProcess reports whether an active unit has neither a process nor parts that have one.
func lacksProcess(h Host) bool { return h.Wrapper && h.Parts == nil }

// refuseWithoutProcess shows how clients can follow a unit that the cluster must never stop.
func (d *draft) refuseWithoutProcess(u Unit) error {
	address := cluster.Resource{ID: u.id() + "-ip", Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent}
	advice := "add a virtual IP with a check"
	if existing := d.cfg.FindResource(d.addressID); existing != nil {
		address, advice = *existing, "give "+existing.ID+" a check"
		address.Checks = slices.Clone(address.Checks)
	} else {
		setParam(&address, "address", cmp.Or(d.Address, "ADDRESS"))
		setParam(&address, cluster.ClaimParam, d.Claim)
		setParam(&address, "verify", d.Verify)
		if d.Takeover == VRRP || d.Takeover == "" && d.p.unfenced != nil {
			setParam(&address, cluster.TakeoverParam, cluster.TakeoverVRRP)
		}
	}
	commands := d.Commands
	if commands == nil {
		commands = []string{"systemctl is-active " + settings.QuoteIfNeeded(u.Name)}
	}
	for _, command := range commands {
		address.Checks = append(address.Checks, cluster.Check{Command: command, OnFail: settings.CheckWithdraws})
	}
	example := config.Format(&cluster.Config{Resources: []cluster.Resource{address}})
	return fmt.Errorf("%s has no process, so it cannot be a stateless service: a standby would stop it, and a stopped firewall closes no port.\n"+
		"If the unit only starts a server, name that server's unit. Otherwise leave it enabled in systemd, and %s in 'ha config edit':\n\n%s",
		u.Name, advice, strings.TrimSpace(string(example)))
}

// checkBackEnds refuses a second server in a stateless service. A node serves only while all members
// run, so one back end that cannot start would take every site down.
func (d *draft) checkBackEnds() error {
	isServer := func(unit string) bool { return !IsTrigger(unit) && path.Ext(unit) != ".mount" }
	var servers []string
	d.cfg.EachPath(func(path []*cluster.Resource) {
		if r := path[len(path)-1]; path[0].ID == d.Service && r.Agent.MayBeUnit() && isServer(r.Agent.Type) {
			servers = append(servers, ShortName(r.Agent.Type))
		}
	})
	known := len(servers)
	for _, u := range d.units {
		if d.isNew(u) && isServer(u.Name) {
			servers = append(servers, u.Name)
		}
	}
	if !d.Stateless || len(servers) == known || len(servers) == 1 {
		return nil
	}
	return fmt.Errorf("%s cannot share a stateless service, because the failure of one would stop all.\n"+
		"Protect only the unit to which clients connect. Leave its back ends enabled in systemd, with Restart=on-failure;\n"+
		"the traffic moves when a checked page fails with them", readiness.List(servers))
}

func (d *draft) checkHosts(u Unit) error {
	active := names(u.Hosts, isActive)
	switch missing := names(u.Hosts, func(h Host) bool { return !h.Installed }); {
	case u.Name == "ha":
		return errors.New("ha is the cluster's own daemon; name the unit of your service")
	case missing != nil:
		return fmt.Errorf("%s is not installed, or is masked, on %s; every node needs it, with the same configuration", u.Name, readiness.List(missing))
	case active == nil && !d.isNew(u):
		return fmt.Errorf("%s runs on no node, so it cannot be inspected; to see why: ha explain %s", u.Name, ResourceOf(d.cfg, u.Name))
	case active == nil && u.Hosts[0].TriggeredBy != nil:
		return fmt.Errorf("%s runs on no node; start it on one or, if it is a job, name %s in its place", u.Name, u.Hosts[0].TriggeredBy[0])
	case active == nil:
		return fmt.Errorf("%s runs on no node; start it on one: systemctl start %[1]s", u.Name)
	case len(active) > 1 && !d.Stateless:
		return fmt.Errorf("%s runs on %s; stop it on all but one or, if it keeps no data, add --stateless", u.Name, readiness.List(active))
	}
	for _, h := range u.Hosts {
		if h.AddressProblem != "" {
			return fmt.Errorf("on %s: %s", h.Name, h.AddressProblem)
		}
	}
	for _, h := range u.Hosts {
		if h.Invalid != "" {
			return fmt.Errorf("%s could not start on %s; fix its configuration until '%s' passes there\n  %s", u.Name, h.Name, h.Validate, h.Invalid)
		}
	}
	return nil
}

// checkHolder refuses to join a service that runs elsewhere, because one of the two would have to move.
func (d *draft) checkHolder() error {
	joins := d.Service != "" && !d.Stateless && slices.ContainsFunc(d.units, d.isNew)
	if h := d.holder(); joins && !slices.Contains(h.Serves, d.Service) {
		return fmt.Errorf("%s runs on %s, but %s, which it would join, does not; start both on the same node", d.Unit, h.Name, d.Service)
	}
	return nil
}

// knows reports whether a unit is in the request or in the configuration.
func (d *draft) knows(unit string) bool {
	return Includes(d.units, unit) || ResourceOf(d.cfg, unit) != ""
}

// warnOfRelatives names the units that belong to the service, and were left out.
func (d *draft) warnOfRelatives() {
	var managed []string // by the agent of a wrapper or trigger
	for _, u := range d.units {
		h := u.Active()[0]
		managed = append(managed, h.Triggers...)
		if h.Wrapper {
			managed = append(managed, h.Parts...)
		}
	}
	leftOut := func(units []string) []string {
		return slices.DeleteFunc(slices.Clone(units), func(unit string) bool { return d.knows(unit) || slices.Contains(managed, unit) })
	}
	for _, u := range d.units {
		for _, h := range u.Hosts {
			for _, other := range leftOut(slices.Concat(h.Dependents, h.Parts)) {
				advice := fmt.Sprintf("to include it: ha protect %s %s", d.Unit, other)
				if d.Stateless {
					advice = fmt.Sprintf("to have systemd do so, run on each node: systemctl add-wants %s %s", u.Name, other)
				}
				d.p.warn("%s stops with %s, and the cluster will not start it again; %s", other, u.Name, advice)
			}
			for _, other := range leftOut(h.TriggeredBy) {
				d.p.warn("%s can start %s on %s, and is left out; disable it, or start it and repeat this command", other, u.Name, h.Name)
			}
		}
	}
}

// retry sets how long a failure counts, and so how soon a failed start is tried again.
var retry = cluster.NVPair{Name: settings.FailureTimeout.Name, Value: "15s"}

// configure writes the resource of a unit, or updates it.
func (d *draft) configure(u Unit) error {
	resource := d.cfg.FindResource(ResourceOf(d.cfg, u.Name))
	if d.isNew(u) {
		d.members = append(d.members, d.newResource(u))
		resource = &d.members[len(d.members)-1]
	}
	d.p.Resources = append(d.p.Resources, resource.ID)
	d.declareData(resource)
	if u.IsProject() {
		d.declareVolumes(resource)
	}
	d.blockFailedStop(u, resource)
	if IsTrigger(u.Name) && u.Name != d.units[0].Name {
		return nil
	}
	return d.configureChecks(u, resource)
}

// newResource returns a unit's resource, with settings under which it recovers without a cleanup.
func (d *draft) newResource(u Unit) cluster.Resource {
	if u.IsProject() {
		return d.newProject(u)
	}
	unit := cluster.Resource{ID: u.id(), Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: u.Name}}
	first := u.Hosts[0]
	switch others := names(u.Hosts, func(h Host) bool { return h.Validate != first.Validate }); {
	case others != nil:
		d.p.warn("the unit on %s differs from that on %s, so the cluster will not test its configuration", readiness.List(others), first.Name)
	case first.Untestable != "":
		d.p.warn("the unit sets %s, so the cluster will not test its configuration; add your own validate command with 'ha config edit'", first.Untestable)
	case first.Validate == "" && (u.isWebServer() || d.Stateless && !IsTrigger(u.Name)):
		d.p.warn("the cluster will not test the configuration of %s; add a validate command with 'ha config edit'", u.Name)
	default:
		unit.Validate = first.Validate
	}
	meta := []cluster.NVPair{retry}
	if !d.Stateless {
		// This replaces the rule for crash loops, whose ban would outlast a repair by minutes.
		meta = append(meta, cluster.NVPair{Name: settings.MigrationThreshold.Name, Value: "3"})
	}
	unit.Meta = []cluster.AttrSet{{Pairs: meta}}
	if !d.Stateless && u.isWebServer() { // its start takes about as long as the test of its configuration
		timeout := max(10*time.Second, 5*first.ValidateTook.Round(time.Second))
		unit.Operations = []cluster.Operation{operation("start", "", timeout), {Name: "monitor", Interval: "10s"}}
	}
	return unit
}

func operation(name, interval string, timeout time.Duration) cluster.Operation {
	return cluster.Operation{Name: name, Interval: interval, Attrs: []cluster.NVPair{{Name: "timeout", Value: settings.DurationText(timeout)}}}
}

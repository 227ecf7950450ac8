package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
)

// Adopt returns the text of a configuration that was written for Pacemaker, under
// the cluster's name, and what a person should know about it. It means here what
// it meant there, but for what the remarks say: defaults that differ are spelled
// out, references by id are replaced by what they stand for, and ids that only
// these needed are gone. Where no remark is ToMend, Parse accepts the text.
func Adopt(cfg *cluster.Config, name string) ([]byte, []Remark) {
	a := &adopter{from: cfg, refs: cluster.NewReferences(cfg)}
	c := a.config(name)
	text := Format(c)
	if _, err := Parse(Source{Name: name, Text: text}); err != nil {
		a.toMend(c, err)
	}
	return text, a.remarks
}

// Refusals returns as remarks why 'ha config check' would refuse the text of a converted configuration.
func Refusals(c *cluster.Config) []Remark {
	a := &adopter{}
	if _, err := Parse(Source{Name: c.Name, Text: Format(c)}); err != nil {
		a.toMend(c, err)
	}
	for _, p := range CheckAddresses(c) {
		a.remark(ToMend, p.At, "%s; %s", p.Text, p.Hint)
	}
	return a.remarks
}

// WithoutFencing explains to users of clusters that fail over without fencing what ha needs instead.
const WithoutFencing = "ha recovers the services of a lost node only after it is fenced, or after 'ha fence confirm'. For automatic failover add a fence device, " +
	`or watchdogs, which need three voters or two nodes with a tie-breaker (a shared disk, S3 or a witness server); a virtual IP of a stateless service needs neither with takeover = "vrrp"`

// toMend remarks on all that keeps the text from being accepted: what reading it
// says, and what is wrong beyond the first stage of that.
func (a *adopter) toMend(c *cluster.Config, err error) {
	said := map[string]bool{}
	add := func(at, what, hint string) {
		if said[what] {
			return
		}
		said[what] = true
		if hint != "" {
			what += "; " + hint
		}
		a.remark(ToMend, at, "%s", what)
	}
	for _, e := range Errors(err) {
		add(fmt.Sprintf("line %d", e.Line), e.Summary, e.Hint)
	}
	for _, p := range append(Validate(c), CheckAgents(c)...) {
		add("further on", p.At+": "+p.Text, p.Hint)
	}
}

// adopter turns a configuration of Pacemaker's into one that the language can say.
type adopter struct {
	from    *cluster.Config
	refs    *cluster.References
	remarks []Remark
}

func (a *adopter) remark(kind RemarkKind, at, format string, args ...any) {
	a.remarks = append(a.remarks, Remark{kind, at, fmt.Sprintf(format, args...)})
}

func (a *adopter) config(name string) *cluster.Config {
	from := a.from
	c := &cluster.Config{Name: name, Tags: a.tags(), Detection: from.Detection, Watchdog: from.Watchdog, Tiebreaker: from.Tiebreaker}
	c.Options = a.options()
	for i := range from.Nodes {
		c.Nodes = append(c.Nodes, a.node(&from.Nodes[i]))
	}
	for i := range from.Templates {
		c.Templates = append(c.Templates, a.primitive("template "+from.Templates[i].ID, &from.Templates[i]))
	}
	for i := range from.Resources {
		c.Resources = append(c.Resources, a.resource(&from.Resources[i]))
	}
	a.constraints(c)
	for _, l := range from.FencingLevels {
		l.ID = ""
		c.FencingLevels = append(c.FencingLevels, l)
	}
	c.ResourceDefaults = a.sets("defaults", "meta-attribute", from.ResourceDefaults, settings.MetaAttributes)
	c.OperationDefaults = a.sets("defaults", "property of operations", from.OperationDefaults, settings.OperationOptions)
	a.spellOutStickiness(c)
	a.unitTimeouts(c)
	a.access(c)
	for _, p := range Unacted(c) {
		a.remark(Differs, p.At, "%s; %s", p.Text, p.Hint)
	}
	for _, p := range slices.Concat(CheckAddresses(c), CheckOrders(c), CheckFenceDevices(c, nil)) {
		a.remark(Differs, p.At, "%s: 'ha apply' refuses that; %s", p.Text, p.Hint)
	}
	for _, r := range AgentRecords(c) {
		p := r.Problem()
		a.remark(HandedOver, p.At, "%s", p.Text)
	}
	for _, p := range CheckPAF(c) {
		a.remark(ToDo, p.At, "%s; %s", p.Text, p.Hint)
	}
	missed := ignoredOptions(c, (*settings.Option).Missed)
	for _, p := range WithoutEffect(c) {
		if slices.Contains(missed, p) {
			a.remark(Differs, p.At, "%s", p.Text)
		} else {
			a.remark(NoEffect, p.At, "%s", p.Text)
		}
	}
	if !cluster.Agree(c).Fencing {
		a.remark(Differs, "cluster "+name, "with stonith-enabled=false Pacemaker takes over from an unreachable node at once; %s. With a device or watchdogs, remove fencing = false", WithoutFencing)
	} else if len(c.FenceDevices()) == 0 && c.Watchdog == nil {
		a.remark(Differs, "cluster "+name, "fencing is on and there is no fence device: Pacemaker would start nothing; here services run, and those of a "+
			"lost node wait for 'ha fence confirm'; for automatic failover add a fence device, or watchdogs (two nodes also need a tie-breaker)")
	} else if len(c.Nodes) == 2 && c.Tiebreaker == nil && lacksPowerFencing(c) {
		a.remark(Differs, "cluster "+name, "no fence device cuts power, and storage or network fencing cannot decide between two nodes; "+
			"for automatic failover add a power fence device, or watchdogs and a tie-breaker (a shared disk, S3 or a witness server)")
	} else if c.Watchdog == nil && lacksPowerFencing(c) {
		a.remark(Differs, "cluster "+name, `after storage or network fencing, only resources with requires = "unfencing" are recovered; `+
			"for the others, such as virtual IPs, add a power fence device or watchdogs")
	}
	return c
}

// lacksPowerFencing reports whether there are fence devices, and none can power a running host off.
func lacksPowerFencing(c *cluster.Config) bool {
	devices, agreed := c.FenceDevices(), cluster.Agree(c)
	return len(devices) > 0 && !slices.ContainsFunc(devices, func(d *cluster.Resource) bool {
		agent, params := c.ParamsOf(d)
		return !fencesafety.LeavesRunning(agent.Type, params, string(agreed.FenceAction)) && agent.Type != "fence_kdump" && !agreed.Unfences(d.ID)
	})
}

// unitTimeouts names the units whose default timeouts change. Pacemaker's default is not spelled
// out: it gets a host fenced for a slow stop.
func (a *adopter) unitTimeouts(c *cluster.Config) {
	var units []string
	now := c.At(time.Time{})
	for at, r := range primitives(c) {
		_, start := now.Timeout(r, "start")
		_, stop := now.Timeout(r, "stop")
		if (start || stop) && !strings.HasPrefix(at, "template ") {
			units = append(units, r.ID)
		}
	}
	if units != nil && a.from.Origin == cluster.OriginCIB {
		a.remark(Differs, "defaults", "a systemd unit's own timeouts apply where its start or stop has none, instead of Pacemaker's %s: %s", settings.OperationTimeout, strings.Join(units, ", "))
	}
}

func (a *adopter) options() []cluster.AttrSet {
	sets, records := takeProperties(slices.Clone(a.from.Options))
	for i := range sets {
		sets[i].Pairs = slices.DeleteFunc(slices.Clone(sets[i].Pairs), func(p cluster.NVPair) bool { return slices.Contains(settings.PacemakersOwn, p.Name) })
		if sets[i].ID == "cib-bootstrap-options" { // is tried before all others
			sets[i].Score = scoreNumber("INFINITY")
			first := sets[i]
			sets = append(slices.Delete(sets, i, i+1), first)
		}
	}
	sets = a.sets("cluster", "cluster option", sets, settings.ClusterOptions)
	for _, r := range records {
		if propertyOwner(a.from, r.Property) == "" {
			a.remark(LeftOut, "cluster", "%s is an agent's record, but its resource does not exist", r.Property)
		} else { // the agent looks for it in this block
			sets = setIn(sets, cmp.Or(r.Set, "agents"), cluster.NVPair{Name: r.Property, Value: r.Value})
		}
	}
	return sets
}

func (a *adopter) node(n *cluster.Node) cluster.Node {
	at := "node " + n.Name
	out := cluster.Node{Name: n.Name, Kind: n.Kind, NoVote: n.NoVote, Score: a.value(at, "score", n.Score, settings.Score), Utilization: a.sets(at, "", n.Utilization, nil)}
	out.Attributes = a.sets(at, "", n.Attributes, nil)
	if len(out.Attributes) == 0 || !simple(out.Attributes[0]) {
		return out
	}
	// The words of the language come first, as they are read.
	rank := func(p cluster.NVPair) int { return (slices.Index([]string{"standby", "maintenance"}, p.Name) + 3) % 3 }
	pairs := out.Attributes[0].Pairs
	for i, p := range pairs {
		if v, err := settings.Boolean.Canonical(p.Value); err == nil && rank(p) < 2 {
			pairs[i].Value = v
		}
	}
	slices.SortStableFunc(pairs, func(p, q cluster.NVPair) int { return rank(p) - rank(q) })
	return out
}

func (a *adopter) tags() []cluster.Tag {
	var out []cluster.Tag
	for _, t := range a.from.Tags {
		tag := cluster.Tag{ID: t.ID}
		for _, id := range t.References {
			if a.refs.Resources[id] != nil || slices.ContainsFunc(a.from.Nodes, func(n cluster.Node) bool { return strings.EqualFold(n.Name, id) }) {
				tag.References = append(tag.References, id)
			} else {
				a.remark(LeftOut, "tag "+t.ID, "%q is neither a resource nor a node", id)
			}
		}
		if len(tag.References) > 0 {
			out = append(out, tag)
		}
	}
	return out
}

// stickiness is the meta-attribute whose default differs: Pacemaker's is 1 for
// clones and 0 for all else, ours is 1.
var stickiness = settings.Stickiness.Name

// spellOutStickiness writes Pacemaker's default stickiness where nothing else is said.
func (a *adopter) spellOutStickiness(c *cluster.Config) {
	conditional := false
	for _, s := range c.ResourceDefaults {
		if saysStickiness(s) {
			if s.Rule == nil {
				return
			}
			conditional = true
		}
	}
	zero := cluster.NVPair{Name: stickiness, Value: "0"}
	if len(c.ResourceDefaults) > 0 && !simple(c.ResourceDefaults[0]) {
		c.ResourceDefaults = append(c.ResourceDefaults, cluster.AttrSet{ID: "pacemaker-default", Score: scoreNumber("-INFINITY"), Pairs: []cluster.NVPair{zero}})
	} else {
		c.ResourceDefaults = addPlain(c.ResourceDefaults, zero)
	}
	a.remark(SpelledOut, "defaults", "resource_stickiness = 0 (clones: 1) as in Pacemaker; remove it to keep running resources in place (default 1)")
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Kind != cluster.Clone || slices.ContainsFunc(r.Meta, saysStickiness) {
			continue
		}
		if conditional {
			a.remark(Differs, title(r), "its stickiness is 0, not 1, while no rule of the defaults overrides it")
		} else {
			r.Meta = addPlain(r.Meta, cluster.NVPair{Name: stickiness, Value: "1"})
		}
	}
}

func saysStickiness(s cluster.AttrSet) bool {
	return slices.ContainsFunc(s.Pairs, func(p cluster.NVPair) bool { return p.Name == stickiness })
}

// addPlain adds a pair to the unconditional first block, or before all others.
func addPlain(sets []cluster.AttrSet, p cluster.NVPair) []cluster.AttrSet {
	if len(sets) > 0 && simple(sets[0]) {
		sets[0].Pairs = append(sets[0].Pairs, p)
		return sets
	}
	return append([]cluster.AttrSet{{Pairs: []cluster.NVPair{p}}}, sets...)
}

func (a *adopter) access(c *cluster.Config) {
	for _, from := range a.from.Alerts {
		at := "alert " + from.ID
		alert := from
		alert.Params, alert.Meta, alert.Recipients = a.sets(at, "", from.Params, nil), a.sets(at, "meta-attribute of alerts", from.Meta, settings.AlertOptions), nil
		for _, r := range from.Recipients {
			r.Params, r.Meta = a.sets(at, "", r.Params, nil), a.sets(at, "meta-attribute of alerts", r.Meta, settings.AlertOptions)
			if len(r.Params)+len(r.Meta) == 0 {
				r.ID = ""
			}
			alert.Recipients = append(alert.Recipients, r)
		}
		c.Alerts = append(c.Alerts, alert)
	}
	for _, role := range a.from.ACLRoles {
		role.Permissions = slices.Clone(role.Permissions)
		for i := range role.Permissions {
			role.Permissions[i].ID = ""
		}
		c.ACLRoles = append(c.ACLRoles, role)
	}
	c.ACLTargets = a.from.ACLTargets
}

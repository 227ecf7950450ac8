package config

import (
	"fmt"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/settings"
)

// fenceDevice reads a fence device: a primitive of class stonith whose hosts
// and delay become the pcmk_* parameters that Pacemaker's users know.
func (r *reader) fenceDevice(b *hcl.Block) {
	c := r.open("fence_device "+b.Labels[0], b.DefRange, b.Body, append([]string{"hosts", "delay", "delay_max"}, primAttrs...), primBlocks...)
	r.unique(c, b.Labels[0])
	res := cluster.Resource{ID: b.Labels[0], Kind: cluster.Primitive, Description: c.text("description"), Template: c.text("template"), OpsRef: c.text("operations_of")}
	if name := c.require("agent"); name != "" {
		agent, err := ParseAgent(name)
		if err == nil && !agent.IsFence() {
			err = fmt.Errorf("%q is not a fence agent such as fence_ipmilan", name)
		}
		if err != nil {
			r.errorf(c.content.Attributes["agent"].Range, "", "%s: %v", c.at, err)
		}
		res.Agent = agent
	}
	c.common(&res)
	var extra []cluster.NVPair
	if hosts, ok := c.hosts(); ok {
		extra = append(extra, hosts)
	}
	for attr, name := range map[string]string{"delay": settings.FenceDelayBase.Name, "delay_max": settings.FenceDelayMax.Name} {
		if c.has(attr) {
			v, err := settings.Duration.Canonical(c.text(attr))
			if err != nil {
				r.errorf(c.content.Attributes[attr].Range, "", "%s: %s: %v", c.at, attr, err)
			}
			extra = append(extra, cluster.NVPair{Name: name, Value: v})
		}
	}
	sortPairs(extra)
	if len(extra) > 0 {
		if len(res.Params) == 0 || !plain(res.Params[0]) {
			res.Params = append([]cluster.AttrSet{{}}, res.Params...)
		}
		res.Params[0].Pairs = append(res.Params[0].Pairs, extra...)
	}
	res.Utilization = c.attrSets("utilization", "utilization_set", (*body).free)
	res.Operations = c.operations()
	addDefaultMonitor(&res, "60s") // a broken device must be known before it is needed
	r.add(res)
}

// CheckFenceDevices returns the devices that the cluster would never use. It is not part of
// Validate, because stored configurations with such devices must still load.
func CheckFenceDevices(cfg *cluster.Config, members []cluster.Member) (problems []Problem) {
	unsafe := fencesafety.Check(cfg, members)
	for _, d := range cfg.FenceDevices() {
		if f, found := unsafe[d.ID]; found {
			problems = append(problems, Problem{At: title(d), Member: "agent", Text: f.Reason, Hint: f.Hint})
		}
	}
	return problems
}

// CheckJoins remarks on the fence devices that the join of another node can make unsafe.
func CheckJoins(cfg *cluster.Config, members []cluster.Member) (remarks []Problem) {
	risks := fencesafety.AtRisk(cfg, members)
	for _, d := range cfg.FenceDevices() {
		if f, found := risks[d.ID]; found {
			remarks = append(remarks, Problem{At: title(d), Member: "agent", Text: f.Reason, Hint: f.Hint, Remark: true})
		}
	}
	return remarks
}

// hosts reads node = plug pairs, or a list of nodes.
func (c *body) hosts() (cluster.NVPair, bool) {
	a := c.content.Attributes["hosts"]
	if a == nil {
		return cluster.NVPair{}, false
	}
	if !c.isMap(a.Expr) {
		return cluster.NVPair{Name: settings.FenceHostList.Name, Value: strings.Join(c.list("hosts"), ",")}, true
	}
	var parts []string
	for _, e := range c.entries("hosts") {
		if strings.ContainsAny(e.name+e.value, ";\n") || strings.Contains(e.name, ":") {
			c.errorf(e.rng, "", "%s: hosts: %q = %q cannot be written as node:plug", c.at, e.name, e.value)
		}
		parts = append(parts, e.name+":"+e.value)
	}
	return cluster.NVPair{Name: settings.FenceHostMap.Name, Value: strings.Join(parts, ";")}, true
}

func (r *reader) fencingLevel(b *hcl.Block) {
	c := r.open("", b.DefRange, b.Body, []string{"id", "level", "devices", "pattern", "attribute", "value"})
	c.at = "fencing_level " + b.Labels[0]
	l := cluster.FencingLevel{ID: c.text("id"), Target: b.Labels[0], Value: c.text("value"), Devices: c.list("devices")}
	if c.flag("pattern") {
		l.Target, l.Pattern = "", b.Labels[0]
	} else if c.has("attribute") {
		l.Target, l.Attribute = "", c.text("attribute")
	}
	if _, err := fmt.Sscanf(c.require("level"), "%d", &l.Index); err != nil || l.Index < 1 || l.Index > 9 {
		r.errorf(b.DefRange, "", "%s: level must be 1 to 9", c.at)
	}
	at := fmt.Sprintf("%s level %d", c.at, l.Index)
	r.where[at] = b.DefRange
	r.cfg.FencingLevels = append(r.cfg.FencingLevels, l)
}

package config

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// The attributes of a postgres block are the parameters of ha:postgres, and those below. A
// parameter is text, so lists and maps are joined.

// postgresPlacement are the attributes that become other resources and constraints.
var postgresPlacement = []string{"address", "read_address", "nodes", "never_primary"}

// postgresLists has the separator of each attribute that is a list.
var postgresLists = map[string]string{"nodes": " ", "never_primary": " ", "clients": " ", "slots": " ", "hba": "\n", "ident": "\n"}

// postgresMaps has an example for each attribute that is a map. Its parameter has a line "name = value" for each entry.
var postgresMaps = map[string]string{"settings": `work_mem = "16MB"`, "environment": `TZ = "UTC"`}

func postgresAttributes() []string {
	names := slices.Concat(postgresPlacement, cluster.ClaimParams)
	for _, p := range builtin.Postgres.Parameters {
		if !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

func (r *reader) postgres(block *hcl.Block) {
	name := block.Labels[0]
	c := r.open("postgres "+name, block.DefRange, block.Body, append(postgresAttributes(), healthPortAttr, "description", "meta"), setBlock("meta_set"))
	b := &postgresBlock{name: name, description: c.text("description"), healthPort: c.healthPort(), meta: c.attrSets("meta", "meta_set", (*body).metaPair)}
	values := map[string]string{}
	for _, attr := range postgresAttributes() {
		if values[attr] = c.postgresValue(attr); values[attr] != "" && builtin.Postgres.Parameter(attr) != nil {
			b.params = append(b.params, cluster.NVPair{Name: attr, Value: values[attr]})
		}
	}
	b.address, b.readAddress = values["address"], values["read_address"]
	b.claim = claimParams(func(name string) string { return values[name] })
	b.nodes, b.neverPrimary = strings.Fields(values["nodes"]), strings.Fields(values["never_primary"])
	c.checkPostgres(b)

	members := map[string]string{"meta": "meta", healthPortAttr: healthPortAttr, "rule": "nodes", "node": "never_primary"}
	for _, attr := range postgresAttributes() {
		members[ParamMember(attr)] = attr
	}
	c.addParts(b.expand(), members)
	if b.readAddress != "" {
		c.own("resource "+name+readAddressSuffix, map[string]string{ParamMember("address"): "read_address"})
	}
}

// postgresValue returns an attribute as the text of its parameter.
func (c *body) postgresValue(attr string) string {
	if !c.has(attr) {
		return ""
	}
	at := c.content.Attributes[attr].Range
	if example, isMap := postgresMaps[attr]; isMap {
		var lines []string
		for _, e := range c.entries(attr) {
			if e.file != "" || strings.ContainsAny(e.name, " =\n") || strings.Contains(e.value, "\n") {
				c.errorf(e.rng, "write for example "+example, "%s: %s: %q needs a plain name and a value on one line", c.at, attr, e.name)
			}
			lines = append(lines, e.name+" = "+e.value)
		}
		return strings.Join(lines, "\n")
	}
	separator, isList := postgresLists[attr]
	if !isList {
		return c.text(attr)
	}
	items := c.list(attr)
	for i, item := range items {
		if strings.TrimSpace(item) == "" || strings.Contains(item, "\n") || strings.Contains(item, separator) {
			c.errorf(at, `write a list: ["first", "second"]`, "%s: %s: %q is not a single entry", c.at, attr, item)
		} else if slices.Contains(items[:i], item) {
			c.errorf(at, "", "%s: %s has %q twice", c.at, attr, item)
		}
	}
	return strings.Join(items, separator)
}

// checkPostgres reports what the checks of the expanded resources would miss.
func (c *body) checkPostgres(b *postgresBlock) {
	if b.claim != nil && b.readAddress != "" && b.address == "" {
		c.errorf(c.where[c.at+".read_address"], "add address; the commands tell the two apart by $HA_ADDRESS", "%s: with claim, read_address needs address", c.at)
	}
	if c.has("nodes") && len(b.nodes) == 0 {
		c.errorf(c.where[c.at+".nodes"], "omit nodes to use all nodes", "%s: nodes is empty", c.at)
	}
	if len(b.nodes) == 0 {
		return
	}
	for _, node := range b.neverPrimary {
		if !slices.Contains(b.nodes, node) {
			c.errorf(c.where[c.at+".never_primary"], "add it to nodes", "%s: never_primary names %q, which has no replica", c.at, node)
		}
	}
}

// addParts adds the expansion of a block, so that problems of its parts are reported as the block's.
// members has the block's attribute for each member of a part.
func (c *body) addParts(parts *cluster.Config, members map[string]string) {
	for _, r := range parts.Resources {
		var children []string
		for _, child := range r.Children {
			c.unique(c, child.ID)
			c.add(child)
			c.own(title(&child), members)
			children = append(children, child.ID)
		}
		r.Children = nil
		c.unique(c, r.ID)
		c.add(r, children...)
		c.own(title(&r), members)
	}
	for _, l := range parts.Locations {
		c.own("location "+l.ID, members)
	}
	c.cfg.Locations = append(c.cfg.Locations, parts.Locations...)
	c.cfg.Colocations = append(c.cfg.Colocations, parts.Colocations...)
	c.cfg.Orders = append(c.cfg.Orders, parts.Orders...)
}

// own makes the block responsible for the problems of one of its parts.
func (c *body) own(at string, members map[string]string) {
	c.partOf[at], c.where[at] = c.at, c.rng
	for member, attr := range members {
		if a := c.content.Attributes[attr]; a != nil {
			c.where[at+"."+member] = a.Range
		}
	}
}

// object returns the canonical text of the block.
func (b *postgresBlock) object() Object {
	values := map[string]string{
		"address": b.address, "read_address": b.readAddress, "nodes": strings.Join(b.nodes, " "), "never_primary": strings.Join(b.neverPrimary, " "),
	}
	for _, pair := range slices.Concat(b.params, b.claim) {
		values[pair.Name] = pair.Value
	}
	p := &printer{}
	p.begin("postgres", b.name)
	p.str("description", b.description)
	for _, attr := range postgresAttributes() {
		switch value := values[attr]; {
		case value == "":
		case postgresMaps[attr] != "":
			var pairs []cluster.NVPair
			for line := range strings.SplitSeq(value, "\n") {
				name, value, _ := strings.Cut(line, " = ")
				pairs = append(pairs, cluster.NVPair{Name: name, Value: value})
			}
			p.object(attr, pairs, freeKeys)
		case postgresLists[attr] != "":
			p.attr(attr, list(strings.Split(value, postgresLists[attr])))
		default:
			p.str(attr, value)
		}
	}
	p.healthPort(b.healthPort)
	p.attrSets("meta", "meta_set", b.meta, dashedKeys)
	p.end()
	return p.objects[0]
}

// reread returns what the text of an object expands to, or nil if it cannot be read.
func reread(o Object) *cluster.Config {
	file, diags := hclparse.NewParser().ParseHCL([]byte(o.Text), o.Name)
	if diags.HasErrors() {
		return nil
	}
	r := newReader()
	if r.root([]hcl.Body{file.Body}, Inputs{}); r.diags.HasErrors() {
		return nil
	}
	return r.cfg
}

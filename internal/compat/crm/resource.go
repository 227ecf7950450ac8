package crm

import (
	"cmp"
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
)

// resourceWish is what crm_resource is asked for.
type resourceWish struct {
	resource, node string
	quiet, force   bool
	promoted       bool
	lifetime       string
}

var errNoResource = fail(exitUsage, "Must supply a resource id with -r")

// crmResource tells of resources, and changes them.
func crmResource(c *call) error {
	var w resourceWish
	c.flags.BoolP("list", "L", false, "list all resources and their state (default)")
	raw := c.flags.BoolP("list-raw", "l", false, "list the IDs of all primitive instances")
	some := c.flags.BoolP("list-operations", "O", false, "list the operations of active resources")
	all := c.flags.BoolP("list-all-operations", "o", false, "list all operations")
	locate := c.flags.BoolP("locate", "W", false, "show where the resource runs")
	text := c.flags.BoolP("query-xml", "q", false, "print the resource's CIB definition")
	c.flags.BoolVarP(text, "query-xml-raw", "w", false, "same as --query-xml")
	get := c.flags.StringP("get-parameter", "g", "", "print the value of a parameter")
	set := c.flags.StringP("set-parameter", "p", "", "set a parameter to --parameter-value")
	remove := c.flags.StringP("delete-parameter", "d", "", "remove a parameter")
	value := c.flags.StringP("parameter-value", "v", "", "value for --set-parameter")
	meta := c.flags.BoolP("meta", "m", false, "use a meta-attribute instead of a parameter")
	usage := c.flags.BoolP("utilization", "z", false, "use a utilization attribute instead of a parameter")
	move := c.flags.BoolP("move", "M", false, "create a constraint that moves the resource")
	ban := c.flags.BoolP("ban", "B", false, "create a constraint that bans the resource from a node")
	clear := c.flags.BoolP("clear", "U", false, "end the moves and bans, also those of ha")
	cleanup := c.flags.BoolP("cleanup", "C", false, "clear failures")
	refresh := c.flags.BoolP("refresh", "R", false, "clear all history and probe again")
	wait := c.flags.Bool("wait", false, "wait until no actions are pending, as 'ha wait' does")
	restart := c.flags.Bool("restart", false, "restart the resource, as 'ha resource restart' does")
	why := c.flags.BoolP("why", "Y", false, "explain where the resource runs, as 'ha explain' does")
	timeout := c.flags.StringP("timeout", "T", "", "timeout for --wait and --restart")
	format := c.flags.String("output-as", "text", "text, or xml with --list")
	c.flags.StringVarP(&w.resource, "resource", "r", "", "resource")
	c.flags.StringVarP(&w.node, "node", "N", "", "node")
	c.flags.StringVarP(&w.lifetime, "lifetime", "u", "", "lifetime of the constraint, such as PT5M")
	c.flags.BoolVar(&w.promoted, "promoted", false, "apply to the promoted role")
	c.alias("promoted", "master", "")
	c.flags.BoolVarP(&w.quiet, "quiet", "Q", false, "print only values")
	c.flags.BoolVarP(&w.force, "force", "f", false, "also move the resource away from its current node")
	for _, name := range []string{"operation", "interval"} {
		c.flags.String(name, "", "has no effect: all operations are included")
	}
	rest, err := c.parse()
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fail(exitUsage, "unexpected argument %q", rest[0])
	}
	actions := []string{"set-parameter", "delete-parameter", "move", "ban", "clear", "cleanup", "refresh", "wait", "restart", "why"}
	queries := []string{"list-raw", "list-operations", "list-all-operations", "locate", "query-xml", "get-parameter"}
	if err := c.oneCommand(actions, queries...); err != nil {
		return err
	}
	if len(c.allGiven(actions...)) > 0 {
		repeated := c.oneValue("resource", "node", "set-parameter", "parameter-value", "delete-parameter")
		if err := cmp.Or(repeated, c.oneCommand([]string{"meta", "utilization"})); err != nil {
			return err
		}
	}
	lists := len(c.allGiven(slices.Concat(actions, queries)...)) == 0
	switch {
	case lists && c.given("parameter-value"):
		return fail(exitUsage, "--parameter-value requires a name; add --set-parameter")
	case c.given("set-parameter") && !c.given("parameter-value"):
		return fail(exitUsage, "--set-parameter requires a value; add --parameter-value")
	case *format != "text" && (*format != "xml" || !lists):
		return fail(exitUsage, "--output-as takes text, and xml with --list")
	case (*wait || *restart || *why) && c.getenv("CIB_file") != "":
		return fail(exitUsage, "--wait, --restart and --why require a running cluster; unset CIB_file")
	case *wait:
		return c.awaitIdle(*timeout)
	case *restart:
		return c.restart(&w, *timeout)
	case *why:
		return c.why(&w)
	}
	s, err := c.open(true)
	if err != nil {
		return err
	}
	if *cleanup || *refresh {
		return c.forget(s, &w, *cleanup)
	}
	sets := "instance_attributes"
	if *meta {
		sets = "meta_attributes"
	} else if *usage {
		sets = "utilization"
	}
	name := cmp.Or(*get, *set, *remove)
	if *meta && s.file == "" { // the cluster keeps one spelling of a meta-attribute that was renamed
		name = cib.WrittenMetaName(name)
	}
	if c.given("get-parameter") || c.given("set-parameter") || c.given("delete-parameter") || *text {
		doc, err := s.tree()
		if err != nil {
			return err
		}
		r := resourceIn(doc, w.resource)
		switch {
		case r == nil:
			return w.notFound()
		case *text:
			return r.Write(c.out)
		case c.given("get-parameter"):
			return c.printParameter(doc, r, sets, name)
		}
		return c.edit(s, func(s *source) error {
			if c.given("set-parameter") {
				return c.setParameter(resourceIn(s.cib, w.resource), sets, name, *value, s.file != "", w.quiet)
			}
			return c.deleteParameter(resourceIn(s.cib, w.resource), sets, name, w.quiet)
		})
	}
	m := &monitor{sections: map[string]bool{}, inactive: true, resource: w.resource, node: w.node, plain: true}
	if err := m.see(s); err != nil {
		return err
	}
	var r *surveyed
	if w.resource != "" {
		if r = m.find(w.resource); r == nil {
			return w.notFound()
		}
	}
	switch {
	case r == nil && (*move || *ban || *clear || *locate):
		return errNoResource
	case *move || *ban:
		return c.edit(s, func(s *source) error { return c.constrain(s, &w, m, r, *move) })
	case *clear:
		return c.clear(s, r.Name, w.node)
	case *locate:
		c.locate(m, &w)
		return nil
	case *some || *all:
		c.listOperations(m, *all)
		return nil
	case *raw:
		primitives(m.survey.Resources, func(r *surveyed) { fmt.Fprintln(c.out, r.ID) })
		return nil
	}
	if *format == "xml" {
		c.printXML(func(root *cib.Tree) { root.Add(m.resourcesXML()) })
		return nil
	}
	o := &outline{}
	m.resourcesText(o)
	fmt.Fprint(c.out, o.b.String())
	return nil
}

func (w *resourceWish) notFound() error {
	return fail(exitNone, "Resource '%s' not found\nError performing operation: No such object", w.resource)
}

// forget erases failures of resources, or all their history.
func (c *call) forget(s *source, w *resourceWish, failures bool) error {
	if s.file != "" {
		return fail(exitUsage, "cannot clear failures or history in a file; unset CIB_file")
	}
	state := s.seen.State
	if w.resource != "" && state.Config.FindResource(cluster.ConfiguredID(w.resource)) == nil && !state.Remembers(w.resource) {
		return w.notFound()
	}
	return c.request(cluster.Command{Forget: &cluster.HistoryForget{Node: w.node, Resource: w.resource, Failcount: failures}})
}

// resourceIn finds a configured resource in a CIB.
func resourceIn(doc *cib.Tree, id string) *cib.Tree {
	in := section(doc, "resources")
	if in == nil || id == "" {
		return nil
	}
	for e := range in.All() {
		if isResource(e) && (e.Get("id") == id || e.Get("id") == cluster.ConfiguredID(id)) {
			return e
		}
	}
	return nil
}

func isResource(e *cib.Tree) bool {
	return slices.Contains([]string{"primitive", "group", "clone", "master", "bundle", "template"}, e.Name)
}

// parameter finds a value of a resource, nil if it is not set.
func parameter(r *cib.Tree, sets, name string) *cib.Tree {
	for _, set := range r.Children {
		for _, p := range set.Children {
			if set.Name == sets && p.Name == "nvpair" && p.Get("name") == name {
				return p
			}
		}
	}
	return nil
}

// inheritsFrom returns a resource and all that it inherits values from, the nearest first.
func inheritsFrom(doc, r *cib.Tree) (all []*cib.Tree) {
	for ; r != nil && r.Name != "resources"; r = r.Parent {
		all = append(all, r, resourceIn(doc, r.Get("template")))
	}
	return slices.DeleteFunc(append(all, section(doc, "rsc_defaults")), func(e *cib.Tree) bool { return e == nil })
}

func (c *call) printParameter(doc, r *cib.Tree, sets, name string) error {
	for _, from := range inheritsFrom(doc, r) {
		if p := parameter(from, sets, name); p != nil {
			fmt.Fprintln(c.out, p.Get("value"))
			return nil
		}
	}
	if value := r.Get(name); value != "" && sets == "meta_attributes" {
		fmt.Fprintln(c.out, value)
		return nil
	}
	fmt.Fprintf(c.err, "Attribute '%s' not found for '%s'\n", name, r.Get("id"))
	return nil // the original calls this a success
}

// setParameter sets a value of a resource; a new block of values has an id in a file
// only, since a configuration that people read needs none.
func (c *call) setParameter(r *cib.Tree, sets, name, value string, named, quiet bool) error {
	p, in := parameter(r, sets, name), ""
	if p == nil {
		set := r.Child(sets)
		if set == nil || set.Child("rule") != nil || set.Get("id-ref") != "" {
			set = cib.NewTree(sets)
			if named {
				set.Set("id", r.Get("id")+"-"+sets)
			}
			set.Parent = r
			r.Children = append([]*cib.Tree{set}, r.Children...)
		}
		in = " set=" + r.Get("id") + "-" + sets
		p = set.Add(cib.NewTree("nvpair", "id", cib.CleanID(r.Get("id")+"-"+sets+"-"+name), "name", name))
	}
	p.Set("value", expand(p.Get("value"), value))
	if !quiet {
		fmt.Fprintf(c.out, "Set '%s' option: id=%s%s name=%s value=%s\n", r.Get("id"), p.Get("id"), in, name, value)
	}
	return nil
}

func (c *call) deleteParameter(r *cib.Tree, sets, name string, quiet bool) error {
	p := parameter(r, sets, name)
	if p == nil {
		return errUnchanged
	}
	p.Remove()
	if !quiet {
		fmt.Fprintf(c.out, "Deleted '%s' option: id=%s name=%s\n", r.Get("id"), p.Get("id"), name)
	}
	return nil
}

// listOperations prints what was done with resources, of active ones or all.
func (c *call) listOperations(m *monitor, all bool) {
	for i := range m.status.Nodes {
		n := &m.status.Nodes[i]
		at := slices.IndexFunc(m.survey.Nodes, func(x scheduler.SurveyedNode) bool { return x.ID == n.ID })
		if at < 0 || !m.survey.Nodes[at].Online && !m.survey.Options.Fencing || !m.wantsNode(n.Name) {
			continue
		}
		for j := range n.History {
			h := &n.History[j]
			r := m.find(h.ID)
			if r == nil {
				r = m.find(cluster.ConfiguredID(h.ID))
			}
			if m.resource != "" && (r == nil || !m.wantsResource(r)) || r == nil {
				continue
			}
			ops := slices.Clone(h.Operations)
			slices.SortStableFunc(ops, func(a, b cluster.HistoryEntry) int { return cmp.Compare(uint(a.CallID), uint(b.CallID)) })
			if !all {
				ops = ops[activeSince(ops):]
			}
			for k := range ops {
				op := &ops[k]
				when := ""
				if op.LastRCChange >= 0 {
					when = fmt.Sprintf(", last-rc-change='%s', exec=%sms", writtenDate(op.LastRCChange), op.ExecTime)
				}
				fmt.Fprintf(c.out, "%s: %s (node=%s, call=%d, rc=%d%s): %s\n", m.bare(r), cmp.Or(op.Key, op.ID), n.Name, op.CallID, op.RC, when, statusText(op.Status))
			}
		}
	}
}

// activeSince returns the index of the operation since which a resource is active; behind
// the last one if it is not.
func activeSince(ops []cluster.HistoryEntry) int {
	start, stop, found, changed := -1, -1, -1, -1
	for i := range ops {
		switch op := &ops[i]; op.Operation {
		case "stop":
			if op.Status == cluster.StatusDone {
				stop = i
			}
		case "start", "migrate_from":
			start = i
		case "promote", "demote":
			changed = i
		case "monitor":
			if found <= stop && (op.RC == cluster.CodeOK || op.RC == cluster.CodePromoted) {
				found = i
			}
		}
	}
	if start < 0 {
		if start = changed; start < 0 {
			start = found
		}
	}
	if start < stop {
		return len(ops)
	}
	return max(start, 0)
}

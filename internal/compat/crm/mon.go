package crm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/scheduler"
)

// monitor is what crm_mon is to show, and the picture that it shows it of.
type monitor struct {
	*picture
	sections   map[string]bool
	banPrefix  string // of constraints' ids
	node       string // the only one, or a tag's; "": all
	resource   string // likewise
	inactive   bool
	timing     bool
	byNode     bool
	detail     bool
	plain      bool                                 // without the nodes of primitives
	promotable map[*scheduler.SurveyedResource]bool // primitives in promotable clones
}

// Sections of crm_mon, by the names under which they are asked for.
var (
	summarySections = []string{"stack", "dc", "times", "counts", "options", "maint-mode"}
	fencingSections = []string{"fencing-failed", "fencing-pending", "fencing-succeeded"}
	otherSections   = []string{"attributes", "bans", "failcounts", "failures", "nodes", "operations", "resources", "tickets"}
)

func (m *monitor) shows(section string) bool {
	if section == "fencing" {
		return slices.ContainsFunc(fencingSections, m.shows)
	}
	return m.sections[section]
}

// sectionsOf expands the names of several sections, nil if there is no such name.
func sectionsOf(name string) []string {
	all := slices.Concat(summarySections, fencingSections, otherSections)
	switch name {
	case "all":
		return all
	case "summary":
		return summarySections
	case "fencing":
		return fencingSections
	case "default", "defaults":
		return []string{"stack", "dc", "times", "counts", "maint-mode", "nodes", "resources", "failures"}
	}
	if slices.Contains(all, name) {
		return []string{name}
	}
	return nil
}

// choose shows, or hides, the sections of a list such as "nodes,bans:cli-".
func (m *monitor) choose(list string, show bool) error {
	for _, name := range strings.Split(list, ",") {
		if prefix, is := strings.CutPrefix(name, "bans:"); is && show {
			name, m.banPrefix = "bans", prefix
		}
		show := show
		if name == "none" {
			name, show = "all", !show
		}
		names := sectionsOf(name)
		if names == nil {
			return fail(exitUsage, "unknown section %q; valid sections: all, none, default, summary, fencing, %s", name, strings.Join(sectionsOf("all"), ", "))
		}
		for _, n := range names {
			m.sections[n] = show
		}
	}
	return nil
}

// crmMon shows the cluster.
func crmMon(c *call) error {
	m := &monitor{sections: map[string]bool{}}
	c.flags.BoolP("one-shot", "1", false, "show the status once instead of at every --interval")
	format := c.flags.String("output-as", "text", "text, xml, html, none")
	to := c.flags.String("output-to", "-", "file to write to")
	old := c.flags.BoolP("as-xml", "X", false, "same as --output-as=xml, with a different root element")
	html := c.flags.StringP("as-html", "h", "", "same as --output-as=html --output-to=FILE")
	interval := c.flags.StringP("interval", "i", "5s", "time between refreshes")
	daemon := c.flags.BoolP("daemonize", "d", false, "run in the background")
	pidFile := c.flags.StringP("pid-file", "p", "/tmp/ClusterMon.pid", "PID file of the background process")
	c.flags.BoolVarP(&m.inactive, "inactive", "r", false, "also show inactive resources")
	c.flags.BoolVarP(&m.byNode, "group-by-node", "n", false, "list resources under their nodes")
	c.flags.BoolVarP(&m.timing, "timing-details", "t", false, "show operations with their timing")
	c.flags.BoolVarP(&m.detail, "show-detail", "R", false, "show more detail about nodes and instances")
	c.flags.StringVar(&m.node, "node", "", "show only this node")
	c.flags.StringVar(&m.resource, "resource", "", "show only this resource")
	include := c.flags.StringArrayP("include", "I", nil, "sections to show, comma-separated")
	exclude := c.flags.StringArrayP("exclude", "U", nil, "sections to hide")
	sections := map[string]*bool{}
	for _, x := range []struct{ name, letter, section, text string }{
		{"show-node-attributes", "A", "attributes", "show node attributes"}, {"failcounts", "f", "failcounts", "show fail counts"}, {"operations", "o", "operations", "show operations"},
		{"tickets", "c", "tickets", "show tickets"}, {"neg-locations", "L", "bans", "show constraints that ban resources from nodes"},
	} {
		sections[x.section] = c.flags.BoolP(x.name, x.letter, false, x.text)
	}
	c.flags.Lookup("neg-locations").NoOptDefVal = "true"
	fencing := c.flags.StringP("fence-history", "m", "1", "fencing events to show: 0 none, 1 failed and pending, 2 or 3 all")
	c.flags.Lookup("fence-history").NoOptDefVal = "2"
	hide := c.flags.BoolP("hide-headers", "D", false, "hide the summary")
	quiet := c.flags.BoolP("quiet", "Q", false, "hide timestamps")
	c.flags.BoolP("disable-ncurses", "N", false, "has no effect: there is no full-screen mode")
	c.flags.BoolP("brief", "b", false, "has no effect")
	c.flags.BoolP("pending", "j", false, "has no effect: pending operations are always shown")
	c.flags.BoolP("web-cgi", "w", false, "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	if *html != "" {
		*format, *to = "html", *html
	}
	if *old {
		*format = "xml"
	}
	if err := m.choose(map[bool]string{true: "all", false: "default"}[*format == "xml"], true); err != nil {
		return err
	}
	for name, show := range sections {
		if *show {
			m.sections[name] = true
		}
	}
	if *format != "xml" {
		if err := m.choose(map[string]string{"0": "maint-mode", "1": "fencing-failed,fencing-pending"}[*fencing]+map[string]string{"2": "fencing", "3": "fencing"}[*fencing], true); err != nil {
			return fail(exitUsage, "--fence-history: 0 to 3")
		}
	}
	if *hide {
		*exclude = append(*exclude, "summary")
	}
	if *quiet {
		*exclude = append(*exclude, "times")
	}
	for _, list := range *include {
		if err := m.choose(list, true); err != nil {
			return err
		}
	}
	for _, list := range *exclude {
		if err := m.choose(list, false); err != nil {
			return err
		}
	}
	write := map[string]func() string{
		"text": m.text, "plain": m.text, "console": m.text, "html": m.html, "none": func() string { return "" },
		"xml": func() string { return m.xml(c, *old) },
	}[*format]
	if write == nil {
		return fail(exitUsage, "--output-as: text, xml, html or none, not %q", *format)
	}
	pause, err := settings.ParseSeconds(*interval)
	if err != nil {
		return fail(exitUsage, "--interval: %v", err)
	}
	once := c.given("one-shot") || c.getenv("CIB_file") != "" || *format == "xml" && !*daemon
	if *daemon {
		if again, err := c.background(*pidFile); err != nil || again {
			return err
		}
	}
	for {
		err := m.take(c)
		if err == nil {
			err = c.writeTo(*to, write())
		}
		if once {
			return err
		}
		if err != nil {
			fmt.Fprintf(c.err, "%s: %v\n", c.name, err)
		}
		time.Sleep(pause)
	}
}

// take looks at the cluster anew.
func (m *monitor) take(c *call) error {
	s, err := c.open(true)
	if err != nil {
		return err
	}
	return m.see(s)
}

// see takes the picture of what a source has.
func (m *monitor) see(s *source) (err error) {
	if m.picture, err = s.look(); err != nil {
		return err
	}
	m.promotable = map[*scheduler.SurveyedResource]bool{}
	for _, top := range m.survey.Resources {
		primitives([]*scheduler.SurveyedResource{top}, func(r *scheduler.SurveyedResource) {
			m.promotable[r] = top.Promotable && (top.Kind != cluster.Bundle || inside(top, r))
		})
	}
	return nil
}

// inside tells whether a primitive is what the containers of a bundle are for.
func inside(bundle, r *scheduler.SurveyedResource) bool {
	return len(bundle.Config.Children) > 0 && cluster.ConfiguredID(r.ID) == bundle.Config.Children[0].ID
}

// writeTo prints a text, or gives a file this content, whole.
func (c *call) writeTo(file, text string) error {
	if file == "-" || file == "" {
		_, err := fmt.Fprint(c.out, text)
		return err
	}
	return atomicfile.WriteUnsynced(file, []byte(text), 0o644)
}

func (m *monitor) xml(c *call, old bool) string {
	if !old {
		return c.resultXML(m.writeXML)
	}
	root := cib.NewTree("crm_mon", "version", release)
	m.writeXML(root)
	return root.String()
}

func (m *monitor) wantsNode(name string) bool {
	return m.node == "" || strings.EqualFold(m.node, name) || m.tagged(m.node, name)
}

// wantsResource tells whether r, or something in it, is to be shown.
func (m *monitor) wantsResource(r *scheduler.SurveyedResource) bool {
	if m.resource == "" || m.resource == r.ID || m.resource == r.Name || m.tagged(m.resource, r.Name) {
		return true
	}
	return slices.ContainsFunc(r.Parts, m.wantsResource) ||
		slices.ContainsFunc(r.Replicas, func(parts []*scheduler.SurveyedResource) bool { return slices.ContainsFunc(parts, m.wantsResource) })
}

func (m *monitor) tagged(tag, id string) bool {
	return slices.ContainsFunc(m.config.Tags, func(t cluster.Tag) bool { return t.ID == tag && slices.Contains(t.References, id) })
}

// state is what a primitive does, or is about to do.
func (m *monitor) state(r *scheduler.SurveyedResource) string {
	doing := map[string]string{"start": "Starting", "stop": "Stopping", "migrate_to": "Migrating", "migrate_from": "Migrating", "promote": "Promoting", "demote": "Demoting"}
	if text := doing[r.Pending]; text != "" {
		return text
	}
	return m.role(r)
}

func (m *monitor) role(r *scheduler.SurveyedResource) string {
	if r.Role == "Started" && m.promotable[r] {
		return "Unpromoted"
	}
	return r.Role
}

// standbyOnFail tells whether a failure, and nobody's wish, keeps resources from a node.
func standbyOnFail(n *scheduler.SurveyedNode) bool {
	return n.Standby && !n.Pending && !settings.IsTrue(n.Attributes["standby"])
}

func ticketText(t cluster.TicketStatus) string {
	if settings.IsTrue(t.Granted) {
		return "granted"
	}
	return "revoked"
}

// history is what happened to one resource on one node.
type history struct {
	name       string
	resource   *scheduler.SurveyedResource // nil: it is not configured
	count      int                         // of failures
	last       int64                       // when it last failed
	operations []*cluster.HistoryEntry
}

// histories gives each online node with the resources that it has a history of, and
// tells whether there is such a node.
func (m *monitor) histories(take func(*scheduler.SurveyedNode, []history)) (any bool) {
	known := map[string]*scheduler.SurveyedResource{}
	primitives(m.survey.Resources, func(r *scheduler.SurveyedResource) {
		for _, name := range []string{r.ID, cluster.ConfiguredID(r.ID)} {
			if known[name] == nil {
				known[name] = r
			}
		}
	})
	for i := range m.status.Nodes {
		state := &m.status.Nodes[i]
		at := slices.IndexFunc(m.survey.Nodes, func(n scheduler.SurveyedNode) bool { return n.ID == state.ID })
		if at < 0 || !m.survey.Nodes[at].Online || !m.wantsNode(m.survey.Nodes[at].Name) {
			continue
		}
		any = true
		n := &m.survey.Nodes[at]
		var out []history
		for j := range state.History {
			h := history{name: state.History[j].ID, resource: known[state.History[j].ID], operations: operations(&state.History[j])}
			if len(h.operations) == 0 || h.resource != nil && !m.wantsResource(h.resource) {
				continue
			}
			if h.resource != nil {
				h.name = h.resource.Name
				h.count, h.last = failures(n, h.resource)
			}
			out = append(out, h)
		}
		if len(out) > 0 {
			take(n, out)
		}
	}
	return any
}

// task names an operation as people know it.
func task(op *cluster.HistoryEntry) string {
	if op.Operation == "monitor" && op.IntervalMS == 0 {
		return "probe"
	}
	return op.Operation
}

// failedOperation is an operation that did not end as it should have.
type failedOperation struct {
	*cluster.HistoryEntry
	node string
}

// failed lists the failed operations of nodes that are online.
func (m *monitor) failed() (out []failedOperation) {
	m.histories(func(n *scheduler.SurveyedNode, resources []history) {
		for _, h := range resources {
			for _, op := range h.operations {
				known := slices.ContainsFunc(out, func(f failedOperation) bool { return f.node == n.Name && f.Key == op.Key })
				if op.Failed() && !masked(op) && !known {
					out = append(out, failedOperation{op, n.Name})
				}
			}
		}
	})
	return out
}

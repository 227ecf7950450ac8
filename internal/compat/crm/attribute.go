package crm

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

// attributeWish is what crm_attribute is asked for.
type attributeWish struct {
	section string // status, nodes, crm_config, rsc_defaults, op_defaults, tickets
	node    string
	set     string // id of the set that the attribute is in; "": any
	id      string // of the attribute itself
	name    string
	pattern *regexp.Regexp // names, instead of name
	usage   bool           // it is about capacities of a node
}

// crmAttribute reads and changes cluster options and attributes of nodes.
func crmAttribute(c *call) error {
	const none = "-" // stands for no value where there may be one
	var w attributeWish
	kind := c.flags.StringP("type", "t", "", "section: crm_config, nodes, status, rsc_defaults, op_defaults, tickets")
	lifetime := c.flags.StringP("lifetime", "l", "", "node attribute lifetime: reboot, forever")
	promotion := c.flags.StringP("promotion", "p", "", "use the promotion score of this resource (default: the calling agent's)")
	c.flags.Lookup("promotion").NoOptDefVal = none
	pattern := c.flags.StringP("pattern", "P", "", "select all attributes whose names match this pattern")
	update := c.flags.StringP("update", "v", "", "set this value")
	c.flags.BoolP("query", "G", false, "print the value")
	remove := c.flags.BoolP("delete", "D", false, "remove the attribute, even if a value is given")
	otherwise := c.flags.StringP("default", "d", "", "value to print if the attribute is not set")
	quiet := c.flags.BoolP("quiet", "q", false, "print only the value")
	format := c.flags.String("output-as", "text", "text or xml")
	c.flags.BoolP("wait", "W", false, "has no effect: with a leader, the tool always waits for the commit")
	c.flags.StringVarP(&w.node, "node", "N", "", "node name (default: the local node)")
	c.flags.StringVarP(&w.name, "name", "n", "", "name of the attribute")
	c.flags.StringVarP(&w.set, "set-name", "s", "", "ID of the attribute set")
	c.flags.StringVarP(&w.id, "id", "i", "", "ID of the attribute")
	c.flags.BoolVarP(&w.usage, "utilization", "z", false, "use a node utilization attribute")
	c.alias("node", "uname", "U")
	c.alias("node", "node-uname", "")
	c.alias("name", "attr-name", "")
	c.alias("id", "attr-id", "")
	c.alias("update", "attr-value", "")
	c.alias("query", "get-value", "")
	c.alias("delete", "delete-attr", "")
	c.alias("quiet", "Quiet", "Q")
	rest, err := c.parse()
	if err != nil {
		return err
	}
	if c.given("promotion") {
		resource := *promotion
		switch {
		case resource == none && len(rest) == 1:
			resource, rest = rest[0], nil
		case resource == none:
			resource = c.getenv("OCF_RESOURCE_INSTANCE")
		}
		if resource == "" {
			return fail(exitUsage, "-p/--promotion must be called from an OCF resource agent or with a resource ID specified")
		}
		w.name = "master-" + resource
	}
	if len(rest) > 0 {
		return fail(exitUsage, "unexpected argument %q", rest[0])
	}
	if w.section, err = attributeSection(*kind, *lifetime, c.given("promotion"), w.node != ""); err != nil {
		return err
	}
	if *pattern != "" {
		if w.name != "" {
			return fail(exitUsage, "--name and --pattern are mutually exclusive")
		}
		if w.pattern, err = regexp.Compile(*pattern); err != nil {
			return fail(exitUsage, "--pattern: %v", err)
		}
	}
	changes := *remove || c.given("update")
	if changes && w.name == "" && w.id == "" && w.pattern == nil {
		return fail(exitUsage, "specify the attribute to change with --name")
	}

	s, err := c.open(false)
	if err != nil {
		return err
	}
	switch { // the cluster keeps one spelling of an option that was renamed
	case s.file == "" && w.section == "crm_config":
		w.name = cib.WrittenOptionName(w.name)
	case s.file == "" && w.section == "rsc_defaults":
		w.name = cib.WrittenMetaName(w.name)
	}
	switch {
	case *remove:
		return c.deleteAttribute(s, &w)
	case c.given("update"):
		return c.updateAttribute(s, &w, *update)
	}
	found, err := c.attributes(s, &w)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		if !c.given("default") {
			return nothing()
		}
		found = []cib.Attribute{{Name: w.name, Value: *otherwise}}
	}
	c.printAttributes(found, &w, *quiet, *format)
	return nil
}

// attributeSection is where an attribute is kept, going by what was said of it.
func attributeSection(kind, lifetime string, promotion, node bool) (string, error) {
	switch {
	case kind != "" && (lifetime == "" || kind != "nodes" && kind != "status"):
	case lifetime != "":
		kind = lifetime
	case promotion:
		return "status", nil
	case node:
		return "nodes", nil
	default:
		return "crm_config", nil
	}
	switch strings.ToLower(kind) {
	case "reboot", "status":
		return "status", nil
	case "forever", "nodes":
		return "nodes", nil
	case "crm_config", "rsc_defaults", "op_defaults", "tickets":
		return strings.ToLower(kind), nil
	}
	return "", fail(exitUsage, "unknown section %q", kind)
}

// printAttributes prints what was found as the originals do.
func (c *call) printAttributes(found []cib.Attribute, w *attributeWish, quiet bool, format string) {
	if format == "xml" {
		c.printXML(func(root *cib.Tree) {
			for _, a := range found {
				e := root.Add(cib.NewTree("attribute", "name", a.Name, "value", a.Value, "scope", w.section))
				if w.id != "" {
					e.Set("id", w.id)
				}
			}
		})
		return
	}
	for _, a := range found {
		if quiet {
			fmt.Fprintln(c.out, a.Value)
			continue
		}
		id := ""
		if w.id != "" {
			id = "id=" + w.id
		}
		fmt.Fprintf(c.out, "scope=%s %s name=%s value=%s\n", w.section, id, a.Name, a.Value)
	}
}

// expand carries out "value++" and "value+=N", which add to what is there.
func expand(old, value string) string {
	by, ok := strings.CutPrefix(value, "value+=")
	if value == "value++" {
		by, ok = "1", true
	}
	if !ok {
		return value
	}
	return strconv.Itoa(settings.ScoreOr(old, 0) + settings.ScoreOr(by, 0))
}

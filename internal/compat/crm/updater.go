package crm

import (
	"fmt"
	"regexp"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

// attrdUpdater reads and changes transient attributes of nodes.
func attrdUpdater(c *call) error {
	name := c.flags.StringP("name", "n", "", "name of the attribute")
	update := c.flags.StringP("update", "U", "", "set this value")
	both := c.flags.StringP("update-both", "B", "", "set this value, after --delay")
	delay := c.flags.StringP("delay", "d", "", "time to wait for newer values before this one takes effect")
	onlyDelay := c.flags.BoolP("update-delay", "Y", false, "accepted only with --delay 0: a delay applies to a single update")
	query := c.flags.BoolP("query", "Q", false, "print the value")
	remove := c.flags.BoolP("delete", "D", false, "remove the attribute, even if a value is given")
	refresh := c.flags.BoolP("refresh", "R", false, "has no effect: every value is replicated to all nodes")
	node := c.flags.StringP("node", "N", "", "node name (default: the local node)")
	all := c.flags.BoolP("all", "A", false, "show the values of all nodes")
	private := c.flags.BoolP("private", "p", false, "exclude the attribute from cluster decisions")
	pattern := c.flags.StringP("pattern", "P", "", "select all attributes whose names match this pattern")
	format := c.flags.String("output-as", "text", "text or xml")
	c.flags.BoolP("quiet", "q", false, "has no effect")
	c.flags.StringP("lifetime", "l", "", "has no effect: attributes last until the node reboots")
	c.flags.StringP("set", "s", "", "has no effect: there is only one set")
	c.flags.StringP("section", "S", "", "has no effect")
	usage := c.flags.BoolP("utilization", "z", false, "rejected for changes: node utilization attributes are permanent")
	c.flags.BoolP("wait", "W", false, "has no effect: with a leader, the tool always waits for the commit")
	c.alias("update", "attr-value", "v")
	rest, err := c.parse()
	if err == nil {
		err = c.oneCommand([]string{"update", "update-both"})
	}
	change := max(c.position("update"), c.position("update-both"), c.position("delete"))
	if change > c.position("query") { // fence_compute and fence_evacuate pass -Q before -U
		*query = false
	}
	switch {
	case err != nil:
		return err
	case len(rest) > 0:
		return fail(exitUsage, "unexpected argument %q", rest[0])
	case change >= 0 && (*query || *refresh || *onlyDelay):
		return fail(exitUsage, "--query, --refresh and --update-delay would cancel the change; run them as separate commands")
	case *refresh:
		return nil
	case *onlyDelay: // DRBD's drbd-attr resets the delay to 0, which it always is between updates
		if d, err := settings.ParseSeconds(*delay); err != nil || d != 0 {
			return fail(exitUsage, "--update-delay accepts only --delay 0, because an attribute stores no delay; pass --delay with each update")
		}
		return nil
	case *name == "" && *pattern == "":
		return fail(exitUsage, "Command requires --name or --pattern argument")
	}
	s, err := c.openLive(false)
	if err != nil {
		return err
	}
	if *query {
		return c.printHeld(s, *name, *node, *all, *format)
	}
	wish := attributeWish{section: "status", node: *node, name: *name, usage: *usage}
	if *pattern != "" {
		if wish.pattern, err = regexp.Compile(*pattern); err != nil {
			return fail(exitUsage, "--pattern: %v", err)
		}
	}
	x := transientChange{value: *update + *both, remove: *remove, private: *private}
	switch {
	case *remove:
	case !c.given("update") && !c.given("update-both"):
		return fail(exitUsage, "specify an action: --query, --update or --delete")
	case *delay != "":
		if x.delay, err = settings.ParseSeconds(*delay); err != nil {
			return fail(exitUsage, "--delay: %v", err)
		}
	}
	return c.setTransient(s, &wish, x)
}

// printHeld prints an attribute of one node or all as agents tell each other: the newest
// value, though it may be held back.
func (c *call) printHeld(s *source, name, node string, all bool, format string) error {
	members := s.seen.State.Members
	if !all {
		node, _, err := c.node(s, node)
		if err != nil {
			return err
		}
		members = []cluster.Member{*s.seen.State.Member(node)}
	}
	root := cib.NewTree("")
	for i := range members {
		if value, ok := newest(&members[i], name); ok {
			root.Add(cib.NewTree("attribute", "name", name, "value", value, "host", members[i].Name))
		}
	}
	if len(root.Children) == 0 {
		return fail(exitNone, "Could not query value of %s: attribute does not exist", name)
	}
	if format == "xml" {
		c.printXML(func(out *cib.Tree) { out.Children = root.Children })
		return nil
	}
	for _, a := range root.Children {
		fmt.Fprintf(c.out, "name=%q host=%q value=%q\n", a.Get("name"), a.Get("host"), a.Get("value"))
	}
	return nil
}

package crm

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
)

func now() time.Time { return time.Now() }

// status asks the daemon for what only its node sees, such as links.
func (c *call) status() (status *client.Status, err error) {
	err = c.connected(func(ctx context.Context, daemon *client.Client) (err error) {
		status, err = daemon.Status(ctx)
		return err
	})
	return status, err
}

// crmStandby is crm_attribute for whether a node runs resources.
func crmStandby(c *call) error {
	if !slices.ContainsFunc(c.args, func(a string) bool { return a == "-l" || strings.HasPrefix(a, "--lifetime") }) {
		c.args = append([]string{"--lifetime", "forever"}, c.args...)
		if slices.ContainsFunc(c.args, func(a string) bool { return a == "-G" || a == "--query" || a == "--get-value" }) {
			c.args = append([]string{"--default", "off"}, c.args...)
		}
	}
	c.args = append([]string{"--name", "standby"}, c.args...)
	return crmAttribute(c)
}

// crmFailcount tells how often a resource has failed on a node, or forgets it.
func crmFailcount(c *call) error {
	c.flags.BoolP("query", "G", false, "print the fail count (default)")
	c.alias("query", "get-value", "")
	remove := c.flags.BoolP("delete", "D", false, "clear the failures")
	c.alias("delete", "delete-attr", "")
	resource := c.flags.StringP("resource", "r", c.getenv("OCF_RESOURCE_INSTANCE"), "resource (default: $OCF_RESOURCE_INSTANCE)")
	node := c.flags.StringP("node", "N", "", "node name (default: the local node)")
	c.alias("node", "uname", "U")
	quiet := c.flags.BoolP("quiet", "q", false, "print only the fail count")
	c.alias("quiet", "Quiet", "Q")
	for _, x := range [][2]string{{"operation", "n"}, {"interval", "I"}} {
		c.flags.StringP(x[0], x[1], "", "has no effect: all operations are included")
	}
	if _, err := c.parse(); err != nil {
		return err
	}
	if err := c.oneCommand([]string{"delete"}, "query"); err != nil {
		return err
	}
	if *resource == "" {
		return fail(exitUsage, "specify the resource with --resource")
	}
	s, err := c.open(true)
	if err != nil {
		return err
	}
	name, _, err := c.node(s, *node)
	if err != nil {
		return err
	}
	if *remove {
		if err := c.oneValue("resource", "node"); err != nil {
			return err
		}
		return c.forget(s, &resourceWish{resource: *resource, node: name}, true)
	}
	m := &monitor{sections: map[string]bool{}}
	if err := m.see(s); err != nil {
		return err
	}
	r := m.find(*resource)
	if r == nil {
		r = &surveyed{Name: *resource}
	}
	count := 0
	for i := range m.survey.Nodes {
		if n := &m.survey.Nodes[i]; n.Name == name {
			count, _ = failures(n, r)
		}
	}
	text := strings.ToUpper(settings.ScoreText(count)) // the language writes infinity
	if *quiet {
		fmt.Fprintln(c.out, text)
		return nil
	}
	fmt.Fprintf(c.out, "scope=status  name=fail-count-%s value=%s\n", *resource, text)
	return nil
}

// crmVerify tells what is wrong with a CIB.
func crmVerify(c *call) error {
	file := c.flags.StringP("xml-file", "x", "", "read the CIB from this file")
	text := c.flags.StringP("xml-text", "X", "", "read the CIB from this string")
	pipe := c.flags.BoolP("xml-pipe", "p", false, "read the CIB from standard input")
	c.flags.BoolP("live-check", "L", false, "use the cluster's CIB, or CIB_file if set")
	if _, err := c.parse(); err != nil {
		return err
	}
	e, err := c.element(*text, *file, *pipe)
	if err != nil {
		return err
	}
	s := &source{file: "the CIB"}
	if e != nil {
		s.cib, s.text = e, e.String()
	} else if s, err = c.open(true); err != nil {
		return err
	}
	doc, err := s.tree()
	if err != nil {
		return err
	}
	return check(doc.String())
}

// check reads a CIB strictly.
func check(text string) error {
	if _, err := cib.Parse(text, cib.Options{}); err != nil {
		return fail(exitConfig, "Configuration invalid:\n%v", err)
	}
	return nil
}

package install

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// cobra's own generator reads help as Markdown. Ours is plain text, in which that would
// take stars and underscores for emphasis.

// documented lists a command and all below it that the help shows.
func documented(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() && sub.Name() != "completion" {
			all = append(all, documented(sub)...)
		}
	}
	return all
}

func pageName(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

// manualPage is the help of a command in the language of man(7).
func manualPage(c *cobra.Command, version string) string {
	p := &page{}
	fmt.Fprintf(p, ".TH %s 8 \"\" \"ha %s\" \"Linux-HA\"\n.nh\n.ad l\n", strings.ToUpper(pageName(c)), version)
	fmt.Fprintf(p, ".SH NAME\n%s \\- %s\n", pageName(c), escapes.Replace(c.Short))
	p.section("SYNOPSIS")
	if c.Runnable() {
		p.prose(c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		p.prose(c.CommandPath() + " COMMAND")
	}
	p.section("DESCRIPTION")
	p.prose(cmp.Or(c.Long, c.Short+"."))
	if c.HasAvailableSubCommands() {
		p.section("COMMANDS")
	}
	for _, sub := range documented(c) {
		if sub.Parent() == c {
			p.item(pageName(sub)+"(8)", sub.Short)
		}
	}
	p.section("OPTIONS")
	c.LocalFlags().VisitAll(p.flag)
	c.InheritedFlags().VisitAll(p.flag)
	if c.Example != "" {
		p.section("EXAMPLES")
		p.verbatim(c.Example)
	}
	if c.HasParent() {
		p.section("SEE ALSO")
		p.prose(pageName(c.Parent()) + "(8)")
	} else {
		p.commonToAll()
	}
	return p.String()
}

type page struct{ strings.Builder }

func (p *page) commonToAll() {
	p.section("EXIT STATUS")
	p.item("0", "Done.")
	p.item("1", "Understood, but not done.")
	p.item("2", "The command line or the input is wrong. Nothing was changed.")
	p.item("3", "The command succeeded and found a problem.")
	p.section("FILES")
	p.item("/etc/ha", "This node's settings and keys.")
	p.item("/var/lib/ha", "The cluster's state, and a copy of its configuration.")
	p.item("/run/ha", "The daemon's socket, and its records of running services.")
	p.item("/usr/share/doc/linux-ha", "The manual. Begin with start/HOWTO.md.")
	p.section("SEE ALSO")
	p.prose(configurationPage + "(5)")
}

func (p *page) section(title string) { fmt.Fprintf(p, ".SH %s\n", title) }

// prose fills paragraphs, except those with indented lines, which are tables or commands.
func (p *page) prose(text string) {
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		p.WriteString(".PP\n")
		if strings.Contains("\n"+paragraph, "\n ") {
			p.verbatim(paragraph)
		} else {
			p.WriteString(literal(paragraph) + "\n")
		}
	}
}

func (p *page) verbatim(text string) { fmt.Fprintf(p, ".nf\n%s\n.fi\n", literal(text)) }

func (p *page) item(term, text string) {
	fmt.Fprintf(p, ".TP\n\\fB%s\\fR\n%s\n", literal(term), literal(text))
}

func (p *page) flag(f *pflag.Flag) {
	if f.Hidden {
		return
	}
	value, text := pflag.UnquoteUsage(f)
	term := strings.TrimSpace("--" + f.Name + " " + value)
	if f.Shorthand != "" {
		term = "-" + f.Shorthand + ", " + term
	}
	if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		text += " (default: " + f.DefValue + ")"
	}
	p.item(term, text)
}

// escapes keep characters as they are typed, so that examples can be copied.
var escapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`, "\n.", "\n\\&.")

// literal is text that begins a line, where a dot would begin a request.
func literal(text string) string { return escapes.Replace("\n" + text)[1:] }

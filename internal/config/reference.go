package config

import (
	"fmt"
	"sort"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"

	"linuxha/internal/cluster/settings"
)

// Reference is the page about the language's names and values, made from the
// tables that the reader uses.
func Reference() string {
	var b strings.Builder
	b.WriteString(`# The configuration language

Generated from the parser's tables by ` + "`go test ./internal/cli -run Reference -update`" + `; the HOWTO has examples.

A configuration is one file or a directory of ` + "`*.hcl`" + ` (or ` + "`*.hcl.json`" + `) files. Options have Pacemaker's names with ` + "`_`" + ` for
` + "`-`" + `, and the same meanings and defaults, except for ` + "`resource_stickiness`" + `, which defaults to 1.
Durations are written "150ms", "5s", "30 seconds", "1h30m" or as ISO 8601 ("PT5M"); scores are whole numbers, infinity or -infinity.
file("PATH") as an agent's parameter stays a reference: the file is read on the node that runs the agent, when it runs.

## Blocks

`)
	b.WriteString("| block | fields |\n|---|---|\n")
	fields := map[string][]string{}
	for _, t := range topLevel {
		blockReference(&b, fields, t.name, t.labels, t.read)
	}
	b.WriteString("| `variable \"name\"` | `type`, `default`, `description`; see [variables](../operate/configuration.md#variables-and-locals) |\n" +
		"| `variable \"name\" { validation }` | `condition`, `error_message` |\n| `locals` | any names |\n")
	b.WriteString(`
[Constraint fields](#constraint-fields) are explained below. Settings that are accepted but have no
effect are listed [at the end](#accepted-and-not-acted-on).

Every map of values (` + "`params`, `meta`, `attributes`, `utilization`, options, defaults" + `) has a block form with a condition:

` + "```hcl" + `
resource "app" {
  agent = "systemd:app"
  meta_set "at-night" {
    score  = 10
    rule   = "date spec hours=22-23"
    values = { resource_stickiness = 0 }
  }
}
` + "```" + `

If several blocks of one parent set a value, the one with the highest score wins; with equal scores, the last one.

Conditions are not allowed for ` + fixed() + `: all nodes must agree on them at all times, even during a partition.

`)
	constraintReference(&b, fields)
	options(&b, "Cluster options (block `cluster`)", settings.ClusterOptions)
	b.WriteString("`detection` is extreme, fast, normal, patient or `{ interval = \"100ms\", dead_time = \"1s\" }`; `watchdog` is `{ device = \"/dev/watchdog\", timeout = \"5s\" }`, where the device `softdog` is the kernel's software watchdog.\n\n")
	tiebreakerReference(&b)
	options(&b, "Resource meta-attributes (`meta`)", settings.MetaAttributes)
	options(&b, "Alerts and their recipients (`meta`)", settings.AlertOptions)
	options(&b, "Operations (block `op \"NAME\"`)", settings.OperationOptions)
	b.WriteString("Operations are " + strings.Join(operationNames, ", ") + ".\n\n## Rules\n\n```\n" + ruleGrammar + "```\n")
	unactedReference(&b)
	return b.String()
}

// fixed lists the options that no condition can change.
func fixed() string {
	var names []string
	for _, table := range []*settings.Table{settings.ClusterOptions, settings.MetaAttributes} {
		for _, o := range table.Options() {
			if o.Fixed {
				names = append(names, "`"+o.Label()+"`")
			}
		}
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// unactedReference lists what is accepted and does not do here what it says.
func unactedReference(b *strings.Builder) {
	b.WriteString(`
## Accepted, and not acted on

For compatibility with Pacemaker configurations, these settings are accepted but have no effect. ` +
		"`ha config check`,\n`ha plan`, `ha apply` and `ha simulate`" + ` warn about them, with their location. For those in the first table, ` + "`ha status`" + ` also warns.

| setting | consequence and alternative |
|---|---|
`)
	for _, u := range allUnacted {
		fmt.Fprintf(b, "| %s | %s; %s |\n", u.what, u.text, u.hint)
	}
	for _, table := range []struct {
		title   string
		options *settings.Table
	}{{"cluster option", settings.ClusterOptions}, {"meta-attribute", settings.MetaAttributes}, {"operation's option", settings.OperationOptions}} {
		fmt.Fprintf(b, "\n| %s without effect | what happens instead |\n|---|---|\n", table.title)
		for _, o := range table.options.Options() {
			if o.Instead != "" {
				fmt.Fprintf(b, "| `%s` | %s |\n", o.Label(), o.Instead)
			}
		}
	}
}

// inner are the blocks within blocks, in the order in which they are read; blocks
// of values are described by themselves.
var inner = map[string][]string{
	"resource": {`op "monitor"`, "check"}, "location": {"set", `rule "name"`}, "bundle": {`port "name"`, `storage "name"`},
	"alert": {`recipient "name"`}, "role": {`allow "read"`},
}

// blockReference writes a row for a block, and one for each that it holds, by
// reading an empty one. It records their fields by header.
func blockReference(b *strings.Builder, fields map[string][]string, name string, labels []string, read func(*reader, *hcl.Block)) {
	header := name
	for _, l := range labels {
		header += " \"" + l + "\""
	}
	headers := []string{header}
	text := header + " {\n"
	for _, i := range inner[name] {
		headers = append(headers, header+" { "+i+" }")
		text += i + " {}\n"
	}
	file, diags := hclparse.NewParser().ParseHCL([]byte(text+"}"), name)
	if diags.HasErrors() {
		panic(diags) // the tables above are wrong
	}
	schema := hcl.BlockHeaderSchema{Type: name, LabelNames: labels}
	content, _ := file.Body.Content(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{schema}})
	r := newReader()
	row := 0
	r.opened = func(attrs []string) {
		if row == len(headers) {
			panic("the reference does not know a block in " + header)
		}
		fields[headers[row]] = attrs
		says := ""
		if len(attrs) > 0 {
			says = "`" + strings.Join(attrs, "`, `") + "`"
		}
		if name == "cluster" {
			says = "`detection`, `watchdog`, and the options below"
		}
		fmt.Fprintf(b, "| `%s` | %s |\n", headers[row], says)
		row++
	}
	read(r, content.Blocks[0])
}

// options writes a table of those options that have an effect, with their defaults
// and meanings.
func options(b *strings.Builder, title string, table *settings.Table) {
	fmt.Fprintf(b, "## %s\n\n| name | value | default | meaning |\n|---|---|---|---|\n", title)
	var others []string
	for _, o := range table.Options() {
		if o.Instead != "" {
			continue
		}
		fmt.Fprintf(b, "| `%s` | %s | %s | %s |\n", o.Label(), o.Takes(), o.Default, meaning(o))
		for _, name := range o.Also {
			if name = scored(name); name != o.Label() {
				others = append(others, fmt.Sprintf("`%s` for `%s`", name, o.Label()))
			}
		}
	}
	b.WriteString("\n")
	if len(others) > 0 {
		sort.Strings(others)
		b.WriteString("Also read: " + strings.Join(others, ", ") + ".\n\n")
	}
}

// meaning is the sentence about an option, and what each of its values means.
func meaning(o *settings.Option) string {
	text := o.Meaning
	for _, c := range o.Choices {
		text += fmt.Sprintf("<br>**%s**: %s", strings.ToLower(c.Value), c.Meaning)
	}
	return text
}

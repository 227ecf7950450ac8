package crm

import (
	"bytes"
	"fmt"
	"strings"
)

// Reference is the manual of the tools, as Markdown.
func Reference() string {
	var b strings.Builder
	b.WriteString(`# Pacemaker's tools

Made from the program by ` + "`go test ./internal/cli -run Reference -update`" + `.

Resource agents, exporters and scripts call Pacemaker's command-line tools and read what they print. ` + "`ha`" + ` is these tools, too: started under
one of the names below it takes the same options, prints the same text and ends with the same exit code. Agents find them without any set-up: they get the directory ` + "`/run/ha/sbin`" + ` by ` + "`PATH`" + `
and ` + "`HA_SBIN_DIR`" + `. For programs that the cluster does not start, a package has them in a directory of their own:

    PATH=/usr/libexec/ha:$PATH

A program that calls a tool by its full path, as the hooks of SAPHanaSR do, needs a link:

    ln -s /usr/libexec/ha/crm_attribute /usr/sbin/

People have better commands: ` + "`ha status`, `ha explain`, `ha plan`" + `.

With ` + "`CIB_file`" + ` set, tools that read or change the CIB do so in that file, and ask no daemon.

What a tool makes permanent, an attribute of a node say, outlives ` + "`ha apply`" + ` of a file that does not speak of it.
`)
	b.WriteString(`
## What is different

| | Pacemaker ` + release + ` | here |
|---|---|---|
| a change | is on its way when the tool ends | is committed. Only an attribute that lasts until the next boot may still be on its way, when nobody leads the cluster |
| a new value that waits (` + "`--delay`" + `) | counts when the delay of its attribute is over | counts when no newer one has come for its own delay, on all nodes at once |
| without quorum | the partition still records what its nodes stop | this node's resources are current, and nodes that it does not reach are unclean; the resources of other nodes are as last committed |
| a node's id | a number from corosync.conf | a number that follows from the node's name, and never changes |
| granting or revoking a ticket | needs ` + "`--force`" + ` | needs it only to grant one that the cluster has never heard of |
| a patch | has format 1 or 2, and is refused after any change of the CIB | has format 2, and is refused after a change of the configuration |
| capacities of a node | permanent, or until its next boot | permanent |
| alerts and ACLs | are in the CIB | are not, and a change to them is refused; so is one with an unknown element or attribute |
| ` + "`crm_resource --wait`, `--restart`, `--why`" + ` | have their own output | print that of ` + "`ha wait`, `ha resource restart` and `ha explain`" + ` |
| the status in the CIB | can be written to | is what the cluster has seen |
| ` + "`crm_simulate`" + ` | also gives the scores that groups and clones have on the way | gives the final scores of primitives, and the promotion scores of those that have a place; each step of a move is a line of its own |
`)
	all := tools()
	for _, name := range Names() {
		fmt.Fprintf(&b, "\n## %s\n\n`%s` %s.\n", name, name, all[name].does)
		if name == "crm_master" || name == "crm_standby" {
			b.WriteString("It takes the same options" + map[string]string{"crm_master": ", and `-r RESOURCE`"}[name] + ".\n")
			continue
		}
		var options bytes.Buffer
		c := &call{name: name, args: []string{"--help"}, out: &options, err: &options, getenv: func(string) string { return "a resource" }}
		run(c)
		b.WriteString("\n```\n" + c.flags.FlagUsages() + "```\n")
	}
	b.WriteString(`
## Exit codes

| code | meaning |
|---|---|
`)
	for _, x := range []struct {
		code int
		text string
	}{
		{exitOK, "done"}, {exitError, "not done, for another reason than those below"}, {exitNotAllowed, "it needs `--force`"}, {exitUsage, "wrong options"}, {exitData, "wrong content"},
		{exitNoInput, "a file cannot be read"}, {exitConfig, "a CIB that is wrong"}, {exitDisconnected, "no daemon runs here"}, {exitOld, "the configuration has changed since the patch was made"},
		{exitNone, "there is no such attribute, node or object"},
		{exitQuorum, "nobody leads the cluster now"}, {exitUnsafe, "refused, since it would be unsafe"}, {exitExists, "it exists already"},
		{exitMultiple, "several things fit: say which one"}, {exitTimeout, "no answer in time"},
	} {
		fmt.Fprintf(&b, "| %d | %s |\n", x.code, x.text)
	}
	return b.String()
}

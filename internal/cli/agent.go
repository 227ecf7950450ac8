package cli

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"linuxha/internal/agent"
	"linuxha/internal/agent/fence"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

func newAgent() *cobra.Command {
	cmd := &cobra.Command{Use: "agent", Short: "List the agents on this host, and show their parameters"}
	cmd.AddCommand(newAgentList(), newAgentShow())
	return cmd
}

// listedAgent is one row of 'ha agent list'.
type listedAgent struct {
	Name  string `json:"name"` // as a configuration has it
	Class string `json:"class"`
	Short string `json:"short"`
}

func agentName(a cluster.Agent) string {
	if a.IsFence() && strings.HasPrefix(a.Type, "fence_") {
		return a.Type
	}
	return a.String()
}

// fewAgents is how many are described without being asked for: each has to be run for that.
const fewAgents = 20

func newAgentList() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [WORD]",
		Short: "List the agents that are installed on this host",
		Long: `List the built-in, OCF and fence agents, systemd services and init scripts on this host, or those
with WORD in their name. Descriptions are shown for up to 20 results. No cluster is needed. The exit
code is 1 if there is no match.`,
		Example: "  ha agent list sql\n  ha agent list fence --describe",
		Args:    cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	describe := cmd.Flags().Bool("describe", false, "show descriptions even for more than 20 agents")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		catalog := agent.OpenCatalog()
		defer catalog.Close()
		word := strings.ToLower(strings.Join(args, ""))
		agents := slices.DeleteFunc(catalog.List(cmd.Context()), func(a cluster.Agent) bool { return !strings.Contains(strings.ToLower(a.String()), word) })
		if *describe && len(agents) > fewAgents {
			fmt.Fprintf(cmd.ErrOrStderr(), "querying %d agents\n", len(agents))
		}
		rows := make([]listedAgent, len(agents))
		var asking sync.WaitGroup
		places := make(chan struct{}, runtime.NumCPU())
		for i, a := range agents {
			rows[i] = listedAgent{Name: agentName(a), Class: a.Class}
			if *describe || len(agents) <= fewAgents || a.IsBuiltin() {
				places <- struct{}{}
				asking.Go(func() {
					defer func() { <-places }()
					if m, err := catalog.Metadata(cmd.Context(), a); err == nil { // 'ha agent show' tells the error
						rows[i].Short = strings.Join(strings.Fields(m.Short), " ")
					}
				})
			}
		}
		asking.Wait()
		var none error
		if len(rows) == 0 {
			none = fmt.Errorf("no agent on this host has %q in its name; the packages resource-agents and fence-agents provide most agents", word)
		}
		if *asJSON {
			return cmp.Or(printJSON(cmd.OutOrStdout(), rows), none)
		}
		t := &table{}
		for _, r := range rows {
			t.add(r.Name, r.Short)
		}
		t.print(cmd.OutOrStdout())
		return none
	}
	return cmd
}

func newAgentShow() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "show AGENT",
		Short:   "Show an agent's parameters and actions, and an example block",
		Long:    "Show the metadata of an agent on this host. The last part of its name is enough if it is unique.",
		Example: "  ha agent show ocf:heartbeat:pgsql\n  ha agent show fence_ipmilan\n  ha agent show Filesystem",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		catalog := agent.OpenCatalog()
		defer catalog.Close()
		a, err := config.ParseAgent(args[0])
		if err != nil && !strings.Contains(args[0], ":") {
			a, err = agentOfType(catalog.List(cmd.Context()), args[0])
		}
		if err != nil {
			return usage("%w", err)
		}
		m, err := catalog.Metadata(cmd.Context(), a)
		if err != nil {
			return usage("%w", err)
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), m)
		}
		printAgent(cmd.OutOrStdout(), styleOf(cmd.OutOrStdout()), m)
		return nil
	}
	return cmd
}

func agentOfType(all []cluster.Agent, name string) (found cluster.Agent, err error) {
	var types, matches []string
	for _, a := range all {
		if types = append(types, a.Type); strings.EqualFold(a.Type, name) {
			found, matches = a, append(matches, a.String())
		}
	}
	switch near := cluster.Nearest(name, types); {
	case len(matches) == 1:
		return found, nil
	case len(matches) > 1:
		return found, fmt.Errorf("the name is ambiguous; specify one of: %s", strings.Join(matches, ", "))
	case near != "":
		return found, fmt.Errorf("this host has no agent %q; did you mean %q?", name, near)
	}
	return found, fmt.Errorf("this host has no agent %q; see 'ha agent list'", name)
}

func printAgent(out io.Writer, st style, m *cluster.AgentMetadata) {
	fmt.Fprintf(out, "%s: %s\n", st.bold(agentName(m.Agent)), m.Short)
	if m.Long != "" && m.Long != m.Short {
		fmt.Fprintf(out, "\n%s", wrapped("", m.Long))
	}
	// The cluster itself tells a fence agent what to do, and to whom.
	params := slices.DeleteFunc(slices.Clone(m.Parameters), func(p cluster.AgentParameter) bool { return p.Deprecated || m.Agent.IsFence() && fence.Given(p.Name) })
	if len(params) > 0 {
		fmt.Fprintf(out, "\n%s\n", st.bold("PARAMETERS"))
	}
	var needed []string
	for _, p := range params {
		facts := []string{cmp.Or(strings.Join(p.Options, " | "), p.Type, "string")}
		if p.Default != "" {
			facts = append(facts, "default "+p.Default)
		} else if p.Required {
			facts, needed = append(facts, st.warn("required")), append(needed, p.Name+` = "..."`)
		}
		if p.Reloadable {
			facts = append(facts, "changes without a restart")
		}
		meaning := cmp.Or(p.Long, p.Short)
		if m.Agent.IsBuiltin() { // its long text goes on from the short one
			meaning = p.Short + ". " + p.Long
		}
		fmt.Fprintf(out, "  %s (%s)\n%s", st.bold(p.Name), strings.Join(facts, ", "), wrapped("      ", meaning))
	}
	t := &table{}
	for _, a := range m.Actions {
		row := []string{"  " + strings.TrimSpace(a.Name+" "+strings.ToLower(a.Role))}
		if a.Timeout > 0 {
			row = append(row, "timeout "+settings.DurationText(a.Timeout))
		}
		if a.Interval > 0 {
			row = append(row, "every "+span(a.Interval))
		}
		t.add(row...)
	}
	if len(m.Actions) > 0 {
		fmt.Fprintf(out, "\n%s\n", st.bold("ACTIONS"))
		t.print(out)
	}
	kind := "resource"
	if m.Agent.IsFence() {
		kind = "fence_device"
	}
	fmt.Fprintf(out, "\n%s\n  %s \"NAME\" {\n    agent  = %q\n", st.bold("EXAMPLE"), kind, agentName(m.Agent))
	if len(needed) > 0 {
		fmt.Fprintf(out, "    params = { %s }\n", strings.Join(needed, ", "))
	}
	fmt.Fprintln(out, "  }")
}

// wrapped indents the lines of a text, and breaks those that are too long to read.
func wrapped(indent, text string) string {
	const width = 100
	var b strings.Builder
	for given := range strings.Lines(strings.TrimSpace(text)) {
		line := indent
		for _, word := range strings.Fields(given) {
			if line != indent && len(line)+len(word) > width {
				b.WriteString(strings.TrimRight(line, " ") + "\n")
				line = indent
			}
			line += word + " "
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}

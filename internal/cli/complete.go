package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
	"linuxha/internal/testbed/lab"
)

// What a shell offers follows from the words in capitals of a command's usage line, and from the
// names of its flags. So a new command completes names without doing anything for it.

// completionTime is how long a shell may be kept waiting.
const completionTime = 3 * time.Second

// flagWords says what the values of flags are.
var flagWords = map[string]string{"node": "NODE", "on": "NODE", "fail": "NODE", "without": "NAME", "resource": "RESOURCE", "peer": "HOST", "detection": "DETECTION"}

// addCompletion completes the arguments and flags of cmd, and of all commands below it, that have
// no completion of their own.
func addCompletion(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		addCompletion(sub)
	}
	for flag, word := range flagWords {
		if _, has := cmd.GetFlagCompletionFunc(flag); !has && cmd.Flags().Lookup(flag) != nil {
			cmd.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
				return candidates(cmd, args, word), cobra.ShellCompDirectiveNoFileComp
			})
		}
	}
	if cmd.Runnable() && cmd.ValidArgsFunction == nil && cmd.ValidArgs == nil {
		cmd.ValidArgsFunction = completeArgument
	}
}

func completeArgument(cmd *cobra.Command, args []string, _ string) (out []string, how cobra.ShellCompDirective) {
	words := strings.Fields(strings.NewReplacer("[", "", "]", "", " | ", "|").Replace(cmd.Use))[1:]
	how = cobra.ShellCompDirectiveNoFileComp
	if len(words) == 0 || len(args) >= len(words) && !strings.HasSuffix(words[len(words)-1], "...") {
		return nil, how
	}
	for word := range strings.SplitSeq(strings.TrimSuffix(words[min(len(args), len(words)-1)], "..."), "|") {
		word, _, assigns := strings.Cut(word, "=")
		for _, name := range candidates(cmd, args, word) {
			if assigns {
				name, how = name+"=", how|cobra.ShellCompDirectiveNoSpace
			}
			out = append(out, name)
		}
		if word == "FILE" || word == "COMMAND" {
			how = cobra.ShellCompDirectiveDefault
		}
	}
	return out, how
}

// candidates lists what a word of a usage line can stand for. Whoever does not answer offers nothing.
func candidates(cmd *cobra.Command, args []string, word string) (out []string) {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
	defer cancel()
	switch word {
	case "NODE", "RESOURCE", "SERVICE", "DATABASE", "NAME", "WORD", "LINK", "STATE":
		if s, err := connect().Status(ctx); err == nil {
			return namesIn(s, args, word)
		}
	case "ACTION":
		return daemon.TestActions
	case "DETECTION":
		return slices.Sorted(maps.Keys(cluster.Presets))
	case "AGENT":
		catalog := agent.OpenCatalog()
		defer catalog.Close()
		for _, a := range catalog.List(ctx) {
			out = append(out, agentName(a))
		}
	case "REVISION":
		kept, _ := connect().History(ctx)
		for _, f := range kept {
			out = append(out, fmt.Sprintf("%d\t%s", f.Revision, f.Change))
		}
	case "PATH":
		if v, err := connect().Config(ctx); err == nil && cmd.Parent().Name() == "config" {
			return config.Paths(filesText(&v.Config))
		}
	case "HOST":
		name, _ := cmd.Flags().GetString("name")
		if l, err := lab.Open(name); err == nil {
			return l.Nodes()
		}
	}
	return out
}

func namesIn(s *client.Status, args []string, word string) []string {
	var nodes, resources, services, databases, links []string
	for _, n := range s.Nodes {
		nodes = append(nodes, n.Name)
		for len(links) < len(n.Addresses) {
			links = append(links, fmt.Sprintf("%d\t%s", len(links)+1, n.Addresses[len(links)]))
		}
	}
	for rest := s.Resources; len(rest) > 0; rest = append(rest[1:], rest[0].Members...) {
		resources = append(resources, rest[0].ID)
	}
	for _, r := range s.Resources {
		if !slices.ContainsFunc(s.Devices, func(d client.Device) bool { return d.ID == r.ID }) {
			services = append(services, r.ID)
		}
	}
	for _, d := range s.Databases {
		databases = append(databases, d.ID)
	}
	states := resourceStates
	if len(args) > 0 && slices.Contains(nodes, args[0]) {
		states = nodeStates
	}
	return map[string][]string{
		"NODE": nodes, "RESOURCE": resources, "SERVICE": services, "DATABASE": databases,
		"NAME": slices.Concat(resources, nodes), "WORD": resources, "LINK": links, "STATE": states,
	}[word]
}

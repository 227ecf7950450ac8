package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
)

// otherWords maps what users of other cluster managers type to the commands that do it here.
var otherWords = map[string][]string{
	"failover":   {"resource move", "drill"},
	"switchover": {"postgres switchover", "resource move"},
	"relocate":   {"resource move"},
	"log":        {"resource logs"},
}

// unknownCommand says that there is no such command, and which one may be meant;
// the library itself prints help for a group of commands, and calls that success.
func unknownCommand(root *cobra.Command, args []string) error {
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) {
		return nil
	}
	cmd, rest, err := root.Find(args)
	if err != nil {
		cmd, rest = root, args
	} else if cmd.Runnable() {
		return nil
	}
	// The flags after an unknown word belong to the command that was meant, so they are not parsed.
	if len(rest) == 0 || strings.HasPrefix(rest[0], "-") {
		cmd.InitDefaultHelpFlag()
		if cmd.ParseFlags(rest) != nil {
			return nil // the library says so
		}
		rest = cmd.Flags().Args()
	}
	if len(rest) == 0 {
		return nil
	}
	name := rest[0]
	if cmd.Name() == "node" && name == "rename" { // the nearest spelling would end a maintenance
		return usage("a node cannot be renamed in place: remove it with 'ha node remove', and add it again with 'ha join --node NEW'")
	}
	missing := "there is no command '" + cmd.CommandPath() + " " + name + "'"
	if name == "status" {
		return usage("%s; did you mean 'ha status'?", missing)
	}
	switch meant := commandsMeant(cmd, name); len(meant) {
	case 0:
	case 1:
		return usage("%s; did you mean '%s'?", missing, strings.Join(append([]string{meant[0].CommandPath()}, rest[1:]...), " "))
	default:
		return usage("%s; did you mean one of these?\n%s", missing, commandList(meant))
	}
	var known []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			known = append(known, c.Name())
		}
	}
	if near := cluster.Nearest(name, known); near != "" {
		return usage("%s; did you mean '%s %s'?", missing, cmd.CommandPath(), near)
	}
	return usage("%s; available commands: %s", missing, strings.Join(known, ", "))
}

// commandsMeant returns the commands that a word stands for, although group has none of that name.
// They come before a similar spelling, which would turn 'ha restart' into 'ha restore'.
func commandsMeant(group *cobra.Command, word string) []*cobra.Command {
	actsOnServices := !group.HasParent() || group.Name() == "resource" || group.Name() == "postgres"
	if !actsOnServices {
		return nil
	}
	root := wholeTree()
	var meant []*cobra.Command
	for _, path := range otherWords[word] {
		cmd, _, _ := root.Find(strings.Fields(path)) // a test checks the table
		meant = append(meant, cmd)
	}
	if meant != nil {
		return meant
	}
	searched := []string{"resource", "postgres"}
	if !group.HasParent() {
		searched = append(searched, "node", "cluster")
	}
	for _, name := range searched {
		parent, _, _ := root.Find([]string{name})
		for _, cmd := range parent.Commands() {
			if cmd.IsAvailableCommand() && (cmd.Name() == word || slices.Contains(cmd.Aliases, word)) {
				meant = append(meant, cmd)
			}
		}
	}
	return meant
}

// commandList returns a line with the usage and the purpose of each command.
func commandList(commands []*cobra.Command) string {
	t := &table{}
	for _, cmd := range commands {
		t.add("  "+cmd.Parent().CommandPath()+" "+cmd.Use, cmd.Short)
	}
	var text strings.Builder
	t.print(&text)
	return strings.TrimRight(text.String(), "\n")
}

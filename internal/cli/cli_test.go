package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestCommandsAreBuiltByTheirNames(t *testing.T) {
	for _, c := range commands {
		if name := c.build().Name(); name != c.name {
			t.Errorf("%s builds the command %s", c.name, name)
		}
	}
}

func TestEveryCommandAcceptsYes(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		isOurs := cmd.Name() != "help" && cmd.Name() != "completion"
		if !isOurs {
			return
		}
		if err := cmd.ParseFlags([]string{"--yes", "-y"}); err != nil && cmd.Runnable() {
			t.Errorf("%s: %v", cmd.CommandPath(), err)
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRoot())
}

func TestOtherWordsNameCommands(t *testing.T) {
	root := newRoot()
	for word, paths := range otherWords {
		for _, path := range paths {
			if cmd, _, _ := root.Find(strings.Fields(path)); cmd.CommandPath() != "ha "+path {
				t.Errorf("%s suggests 'ha %s', which does not exist", word, path)
			}
		}
	}
}

func TestOnlyDatabasesCompleteADatabase(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	w.database("", "beta")
	for _, command := range []string{"switchover", "psql", "reload", "rebuild", "promote", "adopt"} {
		out, _ := w.command(cobra.ShellCompRequestCmd, "postgres", command, "")
		if !strings.HasPrefix(out, "orders\n:4\n") {
			t.Errorf("ha postgres %s offers:\n%s", command, out)
		}
	}
}

// TestWrongCommandLines wants each to be refused with what is wrong and what to type.
func TestWrongCommandLines(t *testing.T) {
	for line, want := range map[string]string{
		"statsu":                    "did you mean 'ha status'?",
		"frobnicate bar":            "there is no command 'ha frobnicate'; available commands: a",
		"node evacuate":             "there is no command 'ha node evacuate'; available commands: list, maintenance,",
		"restart nginx":             "did you mean 'ha resource restart nginx'?",
		"logs nginx -f":             "did you mean 'ha resource logs nginx -f'?",
		"postgres restart db":       "did you mean 'ha resource restart db'?",
		"standby alpha":             "did you mean 'ha node standby alpha'?",
		"switchover":                "one of these?\n  ha postgres switchover DATABASE [NODE]  Make a replica",
		"failover db":               "one of these?\n  ha resource move RESOURCE [NODE]  Move",
		"stop nginx":                "\n  ha cluster stop ",
		"restor":                    "did you mean 'ha restore'?",
		"node rename a b":           "add it again with 'ha join --node NEW'",
		"node standy":               "did you mean 'ha node standby'?",
		"--root /tmp/x node standy": "did you mean 'ha node standby'?",
		"lab --name x upp":          "did you mean 'ha lab up'?",
		"explain":                   "missing argument; usage: 'ha explain RESOURCE'; see 'ha explain --help'",
		"node standby a b":          "2); usage: 'ha node standby NODE'",
		"status foo":                `'ha status' takes no arguments, but got "foo"`,
		"events --last x":           `--last needs a whole number, not "x"`,
		"token --valid x":           `--valid needs a duration such as 30s, not "x"`,
		"status --colour":           "unknown flag: --colour; see 'ha status --help'",
	} {
		args := strings.Fields(line)
		root := newRoot(args...)
		root.SetArgs(args)
		err := unknownCommand(root, args)
		if err == nil {
			err = root.Execute()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ha %s: %v; want %s", line, err, want)
		}
		if e, ok := errors.AsType[*ExitError](err); !ok || e.Code != ExitUsage {
			t.Errorf("ha %s: %v is no error of usage", line, err)
		}
	}
	for _, line := range []string{"", "--help", "node", "node --help", "help node", "help", "lab --name x", "__complete node s", "version", "--root /tmp/x version --json"} {
		args := strings.Fields(line)
		if err := unknownCommand(newRoot(args...), args); err != nil {
			t.Errorf("ha %s: %v", line, err)
		}
	}
}

// Package cli is the command line, with one file per command. Most commands send a request to the
// daemon's API and word the answer. Some, such as 'ha protect', run several steps themselves, and
// others, such as 'ha import', 'ha simulate' and 'ha lab', need no daemon.
package cli

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent/check"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/crm"
	"linuxha/internal/host/spawn"
	"linuxha/internal/testbed/lab"
)

// Exit codes. Commands return an *ExitError to choose one.
const (
	ExitOK      = 0
	ExitFailure = 1 // the command was understood and did not succeed
	ExitUsage   = 2 // the command line or input is wrong; nothing was changed
	ExitTrouble = 3 // the command has succeeded, and tells of trouble
)

// ExitError carries the exit code of a failed command. Without an Err the
// command has said all that there is to say.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}
func (e *ExitError) Unwrap() error { return e.Err }

// faces maps other names of the binary (the base name of argv[0]) to what it
// does under them; each gets all of argv and returns the exit code.
var faces = func() map[string]func(args []string) int {
	all := lab.Faces()
	maps.Copy(all, crm.Faces())
	all[spawn.Launcher] = spawn.Launch
	return all
}()

// Main runs the command line args (args[0] is the program's name) and returns
// the exit code.
func Main(args []string) int {
	if len(args) > 1 && args[1] == check.Subcommand {
		return check.Helper(args[2:])
	}
	if face, ok := faces[filepath.Base(args[0])]; ok {
		return face(args)
	}
	if len(args) > 1 && args[1] == "--version" {
		args = slices.Concat(args[:1], []string{"version"}, args[2:])
	}
	root := newRoot(args[1:]...)
	root.SetArgs(args[1:])
	root.SetOut(newScreen(os.Stdout))
	root.SetErr(newScreen(os.Stderr))
	err := unknownCommand(root, args[1:])
	if err == nil {
		err = root.Execute()
	}
	if err == nil {
		return ExitOK
	}
	e, ok := errors.AsType[*ExitError](err)
	if !ok {
		e = &ExitError{ExitFailure, err}
	}
	if r, refused := errors.AsType[*client.Refusal](err); refused && r.Kind == cluster.RefusedInvalid && !ok {
		e.Code = ExitUsage
	}
	if e.Err != nil {
		fmt.Fprintln(root.ErrOrStderr(), "ha:", err)
		fmt.Fprint(root.ErrOrStderr(), recoveryAfter(err))
	}
	return e.Code
}

// usage marks an error of the command line or of its input.
func usage(format string, args ...any) error {
	return &ExitError{Code: ExitUsage, Err: fmt.Errorf(format, args...)}
}

// newRoot returns the tree of commands; only that of one command where args begin
// with its name: for the whole tree every start of ha paid a quarter of a millisecond.
func newRoot(args ...string) *cobra.Command {
	root := &cobra.Command{
		Use:           "ha",
		Short:         "Keep services running through the loss of a process, a host, a disk or a network",
		SilenceUsage:  true,
		SilenceErrors: true,

		PersistentPreRunE: refuseRemote,
	}
	root.PersistentFlags().StringVar(&rootDir, "root", os.Getenv("HA_ROOT"), "root directory for /etc/ha, /run/ha and /var/lib/ha (default $HA_ROOT)")
	wanted := commands
	if i := slices.IndexFunc(commands, func(c command) bool { return len(args) > 0 && c.name == args[0] }); i >= 0 {
		wanted = commands[i : i+1]
	}
	for _, c := range wanted {
		root.AddCommand(c.build())
	}
	acceptYes(root)
	root.Long = root.Short + ".\n\n" + exitCodes + "\n\n" + yesHelp
	if len(wanted) > 1 {
		groupCommands(root)
		addCompletion(root)
	}
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return usage("%s; see '%s --help'", flagError(cmd, err), cmd.CommandPath())
	})
	markUsage(root)
	return root
}

// alias lets a command be called by the name that other cluster managers have for it.
func alias(cmd *cobra.Command, name string) *cobra.Command {
	cmd.Aliases = append(cmd.Aliases, name)
	return cmd
}

// acceptYes adds a hidden --yes to the commands that ask no question, so that a script can always pass it.
func acceptYes(cmd *cobra.Command) {
	if cmd.Runnable() && cmd.Flags().Lookup("yes") == nil {
		cmd.Flags().BoolP("yes", "y", false, "this command asks no question")
		cmd.Flags().Lookup("yes").Hidden = true
	}
	for _, sub := range cmd.Commands() {
		acceptYes(sub)
	}
}

// markUsage makes wrong arguments of every command usage errors.
func markUsage(cmd *cobra.Command) {
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return usage("%s; see '%s --help'", argumentError(cmd, args, err), cmd.CommandPath())
			}
			return nil
		}
	}
	for _, c := range cmd.Commands() {
		markUsage(c)
	}
}

// argumentError says what to type where the library only counts.
func argumentError(cmd *cobra.Command, args []string, err error) string {
	line := strings.TrimSuffix(cmd.UseLine(), " [flags]")
	switch text := err.Error(); {
	case strings.HasPrefix(text, "unknown command"): // cobra.NoArgs
		return fmt.Sprintf("'%s' takes no arguments, but got %q", cmd.CommandPath(), args[0])
	case !strings.HasPrefix(text, "accepts ") && !strings.HasPrefix(text, "requires "):
		return text
	case len(args) == 0:
		return fmt.Sprintf("missing argument; usage: '%s'", line)
	}
	return fmt.Sprintf("wrong number of arguments (%d); usage: '%s'", len(args), line)
}

// invalidFlag is how the library words a value that cannot be read.
var invalidFlag = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)^invalid argument "(.*)" for "(?:-., )?--([^"]+)" flag: `)
})

// flagError says what a flag wants, not how reading it failed.
func flagError(cmd *cobra.Command, err error) string {
	found := invalidFlag().FindStringSubmatch(err.Error())
	if found == nil {
		return err.Error()
	}
	wants := map[string]string{"int": "a whole number", "uint64": "a whole number", "float64": "a number", "duration": "a duration such as 30s", "bool": "true or false"}
	if f := cmd.Flags().Lookup(found[2]); f != nil && wants[f.Value.Type()] != "" {
		return fmt.Sprintf("--%s needs %s, not %q", found[2], wants[f.Value.Type()], found[1])
	}
	return err.Error()
}

// rootDir moves every fixed path below itself; "" for the real ones.
var rootDir string

type command struct {
	name  string
	build func() *cobra.Command
}

// commands holds every command; help.go says where the help lists it.
var commands = []command{
	{"init", newInit},
	{"join", newJoin},
	{"token", newToken},
	{"daemon", newDaemon},
	{"agent-web", newAgentWeb},
	{"agent-volume", newAgentVolume},
	{"agent-sandbox", newAgentSandbox},
	{"agent-compare", newAgentCompare},
	{"status", newStatus},
	{"top", newTop},
	{"ready", newReady},
	{"drill", newDrill},
	{"availability", newAvailability},
	{"explain", newExplain},
	{"web", newWeb},
	{"events", newEvents},
	{"config", newConfig},
	{"protect", newProtect},
	{"unprotect", newUnprotect},
	{"plan", newPlan},
	{"apply", newApply},
	{"files", newFiles},
	{"agent", newAgent},
	{"link", newLink},
	{"maintenance", newMaintenance},
	{"is", newIs},
	{"wait", newWait},
	{"check", newCheck},
	{"report", newReport},
	{"backup", newBackup},
	{"restore", newRestore},
	{"simulate", newSimulate},
	{"import", newImport},
	{"migrate", newMigrate},
	{"cluster", newCluster},
	{"node", newNode},
	{"resource", newResource},
	{"postgres", newPostgres},
	{"volume", newVolume},
	{"fence", newFence},
	{"quorum", newQuorum},
	{"tiebreaker", newTiebreaker},
	{"witness", newWitness},
	{"access", newAccess},
	{"keys", newKeys},
	{"ticket", newTicket},
	{"alert", newAlert},
	{"metrics", newMetrics},
	{"upgrade", newUpgrade},
	{"install-files", newInstallFiles},
	{"lab", newLab},
	{"demo", newDemo},
	{"sim", newSim},
	{"version", newVersion},
}

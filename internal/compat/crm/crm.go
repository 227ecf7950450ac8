// Package crm answers like the command-line tools of Pacemaker and corosync, which
// resource agents, exporters and scripts call and read: their options, their output and
// their exit codes, from the running cluster or from the file that CIB_file names.
package crm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/syslog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// release is the release of Pacemaker whose tools these are like. Agents compare it.
const release = "2.1.5"

// featureSet is that release's name for what it can do.
const featureSet = "3.16.1"

// Exit codes that callers compare with.
const (
	exitOK           = 0
	exitError        = 1
	exitNotAllowed   = 4
	exitUsage        = 64
	exitData         = 65
	exitNoInput      = 66
	exitConfig       = 78
	exitDisconnected = 102
	exitOld          = 103
	exitNone         = 105 // there is no such thing
	exitQuorum       = 106
	exitUnsafe       = 107
	exitExists       = 108
	exitMultiple     = 109
	exitTimeout      = 124
)

// failure ends a tool with an exit code and a line for people.
type failure struct {
	code int
	text string
}

func (f *failure) Error() string { return f.text }

func fail(code int, format string, args ...any) error {
	return &failure{code, fmt.Sprintf(format, args...)}
}

// nothing is what a tool says when what it was asked for is not there.
func nothing() error { return fail(exitNone, "Error performing operation: No such device or address") }

// call is one run of a tool.
type call struct {
	called string // argv[0]
	name   string
	args   []string
	in     io.Reader
	out    io.Writer
	err    io.Writer
	getenv func(string) string
	flags  *pflag.FlagSet
	parsed []option // in the order of the command line
}

// option is one occurrence of an option on a command line.
type option struct {
	flag pflag.Value // shared by the option's aliases
	text string
}

// tool is one of the commands, with what it is for.
type tool struct {
	run  func(*call) error
	does string
}

// tools are what there is, by name. It is made when it is needed: every start of ha would pay for it.
func tools() map[string]tool {
	return map[string]tool{
		"attrd_updater":       {attrdUpdater, "reads and sets transient node attributes, which last until the node reboots"},
		"cibadmin":            {cibadmin, "reads and changes the CIB, Pacemaker's representation of configuration and status"},
		"corosync-cfgtool":    {cfgtool, "shows the local node's links"},
		"corosync-cmapctl":    {cmapctl, "prints node names, IDs and addresses"},
		"corosync-quorumtool": {quorumtool, "shows votes and quorum, and exits with code 2 without quorum"},
		"crm_attribute":       {crmAttribute, "reads and sets node attributes, promotion scores and cluster options"},
		"crm_diff":            {crmDiff, "prints the patch between two CIBs for `cibadmin --patch`, and exits with 1 if they differ"},
		"crm_failcount":       {crmFailcount, "shows or clears a resource's fail count on a node"},
		"crm_master":          {crmMaster, "runs `crm_attribute` on the promotion score of the calling agent's resource"},
		"crm_mon":             {crmMon, "shows nodes, resources, attributes, operations and failures"},
		"crm_node":            {crmNode, "shows information about cluster nodes"},
		"crm_report":          {crmReport, "saves the output of the other tools in a directory"},
		"crm_resource":        {crmResource, "shows resources, sets their parameters, moves them and clears their failures"},
		"crm_simulate":        {crmSimulate, "shows the actions that the cluster would take now, and the scores behind them"},
		"crm_standby":         {crmStandby, "runs `crm_attribute` on a node's standby setting"},
		"crm_ticket":          {crmTicket, "shows, grants and revokes tickets"},
		"crm_verify":          {crmVerify, "reports errors in a CIB"},
		"crmadmin":            {crmadmin, "shows the leader and the state of nodes"},
		"ha_logger":           {haLogger, "writes a line to the system log"},
		"pacemakerd":          {pacemakerd, "prints the Pacemaker version that the tools emulate"},
		"stonith_admin":       {stonithAdmin, "fences nodes, and shows fence devices and fencing history"},
	}
}

// Names lists the tools.
func Names() []string {
	names := make([]string, 0, 24)
	for name := range tools() {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Faces maps the tools' names to what the binary does under them. The functions take
// all of argv and return the exit code.
func Faces() map[string]func(args []string) int {
	faces := map[string]func([]string) int{}
	for name := range tools() {
		faces[name] = func(args []string) int {
			return run(&call{called: args[0], name: name, args: args[1:], in: os.Stdin, out: os.Stdout, err: os.Stderr, getenv: os.Getenv})
		}
	}
	return faces
}

// run does what c asks, and returns the exit code.
func run(c *call) int {
	c.flags = pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	c.flags.SetOutput(io.Discard)
	c.flags.SortFlags = false
	err := tools()[c.name].run(c)
	if err == nil {
		return exitOK
	}
	if errors.Is(err, errAnswered) {
		return exitOK
	}
	f, ok := errors.AsType[*failure](err)
	if !ok {
		f = &failure{exitError, err.Error()}
	}
	if f.text != "" {
		fmt.Fprintf(c.err, "%s: %s\n", c.name, f.text)
	}
	return f.code
}

// errAnswered ends a tool that was only asked for its version or help.
var errAnswered = errors.New("answered")

// parse reads the options, beside those of c.flags the ones that every tool has. The
// originals take what follows an option for its value whatever it looks like, and the
// value of an option that may go without one from the next word: that is in the rest.
func (c *call) parse() (rest []string, err error) {
	version := c.flags.BoolP("version", "$", false, "print the emulated Pacemaker version")
	help := c.flags.BoolP("help", "?", false, "list the options")
	c.flags.CountP("verbose", "V", "has no effect")
	err = c.flags.ParseAll(c.args, func(f *pflag.Flag, value string) error {
		c.parsed = append(c.parsed, option{f.Value, value})
		return c.flags.Set(f.Name, value)
	})
	if err != nil {
		return nil, fail(exitUsage, "%v; the options are:\n%s", err, c.flags.FlagUsages())
	}
	switch {
	case *help:
		fmt.Fprintf(c.out, "%s, provided by ha. Options:\n%s", c.name, c.flags.FlagUsages())
		return nil, errAnswered
	case *version:
		fmt.Fprintf(c.out, "Pacemaker %s\nanswered by ha, which stands in for it here\n", release)
		return nil, errAnswered
	}
	// SAPHanaSR passes an option that it does not need as an empty word.
	return slices.DeleteFunc(c.flags.Args(), func(word string) bool { return word == "" }), nil
}

// alias makes a flag known under another name and letter, "" for none.
func (c *call) alias(flag, name, letter string) {
	f := *c.flags.Lookup(flag)
	f.Name, f.Shorthand, f.Hidden = name, letter, true
	c.flags.AddFlag(&f)
}

// given tells whether an option is there, by whichever name.
func (c *call) given(flag string) bool { return c.position(flag) >= 0 }

// position returns the index in c.parsed of an option's last occurrence, or -1.
func (c *call) position(flag string) int {
	for i, o := range slices.Backward(c.parsed) {
		if o.flag == c.flags.Lookup(flag).Value {
			return i
		}
	}
	return -1
}

// patience is how long a tool waits for the daemon: longer than that waits for a leader.
const patience = 15 * time.Second

// connected runs f with a client of this host's daemon.
func (c *call) connected(f func(context.Context, *client.Client) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return explained(f(ctx, c.daemon()))
}

// request has the cluster carry out commands.
func (c *call) request(commands ...cluster.Command) error {
	return c.connected(func(ctx context.Context, daemon *client.Client) error {
		_, err := daemon.Request(ctx, client.Request{By: c.requester(), Commands: commands})
		return err
	})
}

func (c *call) daemon() *client.Client {
	return client.NewClient(client.SocketPath(c.getenv("HA_ROOT"))).AsAgent()
}

// explained gives what came of a request to the daemon its exit code.
func explained(err error) error {
	if r, refused := errors.AsType[*client.Refusal](err); refused {
		return fail(refusalCode(r.Kind), "%s", r.Text)
	}
	if _, known := errors.AsType[*failure](err); err == nil || known {
		return err
	}
	return fail(exitDisconnected, "not connected to the cluster: %v", err)
}

// refusalCode is the exit code for a kind of refusal.
func refusalCode(kind cluster.RefusalKind) int {
	switch kind {
	case cluster.RefusedInvalid:
		return exitData
	case cluster.RefusedNotFound:
		return exitNone
	case cluster.RefusedUnsafe:
		return exitUnsafe
	case cluster.RefusedNoLeader, cluster.RefusedNoQuorum:
		return exitQuorum
	case cluster.RefusedTimeout:
		return exitTimeout
	}
	return exitError
}

// requester is who asks, for the event log: the agent, if one calls.
func (c *call) requester() string {
	if resource := c.getenv("OCF_RESOURCE_INSTANCE"); resource != "" {
		return resource + " (" + c.name + ")"
	}
	return c.name
}

// pacemakerd tells agents that the names of nodes are the cluster's, not the hosts'.
func pacemakerd(c *call) error {
	features := c.flags.BoolP("features", "F", false, "print the emulated Pacemaker version")
	if _, err := c.parse(); err != nil {
		return err
	}
	if *features {
		fmt.Fprintf(c.out, "Pacemaker %s\n", release)
		return nil
	}
	return fail(exitError, "ha manages the cluster on this host; run 'systemctl start ha'")
}

// haLogger writes a line to the system's log.
func haLogger(c *call) error {
	tag := c.flags.StringP("tag", "t", "ha", "tag that identifies the sender")
	c.flags.StringP("debug", "D", "", "message type: ha-log, ha-debug")
	words, err := c.parse()
	if err != nil {
		return err
	}
	log, err := syslog.New(syslog.LOG_DAEMON|syslog.LOG_NOTICE, *tag)
	if err != nil {
		return err // the agent then logs in another way
	}
	defer log.Close()
	return log.Notice(strings.Join(words, " "))
}

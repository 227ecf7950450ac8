package cli

import (
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/lab"
)

func newLabFault(o *labOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "fault",
		Short: "Inject a fault that is not a clean crash, until 'ha lab heal'",
		Long: `Faults of the disk, the log, the CPU and the memory need 'ha lab up --host-faults';
the last two also need root. Disk faults act on the syncs of the cluster's state,
and not on the data of services. CPU load, the leak and readers end when their
host loses power; the other faults outlast a reboot.`,
		Example: `  ha lab up --host-faults
  ha lab fault slow-disk host1 200ms
  ha lab heal`,
	}
	cmd.AddCommand(newLabDeadFence(o))
	for _, c := range faultCommands {
		cmd.AddCommand(c.build(o))
	}
	return cmd
}

// faultCommand describes the command of a kind of fault.
type faultCommand struct {
	kind          lab.FaultKind
	short         string
	time          string // an example of its second argument, if it takes one
	number, means string // the flag for Fault.Number, and its help
	network       bool
}

var faultCommands = []faultCommand{
	{kind: lab.SlowDisk, time: "200ms", short: "Delay each sync of a host's cluster state"},
	{kind: lab.StalledDisk, short: "Make the syncs of a host's cluster state hang"},
	{kind: lab.FailedDisk, short: "Make the syncs of a host's cluster state fail with an I/O error"},
	{kind: lab.BlockedLog, short: "Make the daemon's writes to its log hang"},
	{kind: lab.BusyCPU, number: "tasks", means: "number of busy tasks", short: "Limit a host to one CPU, and overload it"},
	{kind: lab.MemoryLeak, short: "Leak a host's memory until the OOM killer acts, again and again"},
	{kind: lab.Readers, number: "clients", means: "number of clients", short: "Have many clients read a host's API at once, each every second"},
	{kind: lab.MTUHole, number: "size", means: "the largest packet that passes, in bytes", network: true, short: "Drop a host's large packets without notice"},
	{kind: lab.BlockedTCP, number: "port", means: "the destination port; the default is the cluster's", network: true, short: "Drop a host's TCP to one port, as a firewall does"},
	{kind: lab.SlowClaim, time: "5s", short: "Make a host's claims in a routed lab take a time"},
	{kind: lab.LateClaim, time: "5s", short: "Make a host's claims in a routed lab succeed at once, and act after a time"},
	{kind: lab.FailedClaim, short: "Make a host's calls to the provider of a routed lab fail"},
	{kind: lab.CarrierLoss, time: "300ms", network: true, short: "Drop a host's carrier for a time, and wait until it is back"},
}

func (c faultCommand) build(o *labOptions) *cobra.Command {
	f := lab.Fault{Kind: c.kind}
	cmd := &cobra.Command{Use: string(c.kind) + " HOST", Short: c.short, Example: "  ha lab fault " + string(c.kind) + " host1", Args: cobra.ExactArgs(1)}
	if c.time != "" {
		cmd.Use, cmd.Example, cmd.Args = cmd.Use+" TIME", cmd.Example+" "+c.time, cobra.ExactArgs(2)
	}
	if c.number != "" {
		cmd.Flags().IntVar(&f.Number, c.number, c.kind.DefaultNumber(), c.means)
	}
	if c.network {
		cmd.Flags().IntVar(&f.Link, "link", 0, "the link, counted from 1 (default: every link)")
	}
	if c.kind == lab.BlockedTCP {
		cmd.Flags().StringVar((*string)(&f.Direction), "direction", string(lab.Both), "in (connections to the host), out or both")
	}
	return labAction(o, cmd, func(l *lab.Lab, args []string) (done string, err error) {
		if c.time != "" {
			if f.Time, err = time.ParseDuration(args[1]); err != nil {
				return "", usage("time %q: want a duration such as %s", args[1], c.time)
			}
		}
		if c.number != "" && f.Number == 0 {
			return "", usage("--%s 0: want a number above 0", c.number)
		}
		if err := f.Validate(); err != nil {
			return "", &ExitError{ExitUsage, err}
		}
		return args[0] + ": " + f.String(), l.Inject(args[0], f)
	})
}

func newLabDeadFence(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "dead-fence [HOST]",
		Short:   "Make the fence device of one host or of all fail every call after 2 s",
		Example: "  ha lab fault dead-fence host1",
		Args:    cobra.MaximumNArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		if len(args) == 0 {
			return "the fence device is dead", l.FailFence("")
		}
		return "the fence device of " + args[0] + " is dead", l.FailFence(args[0])
	})
}

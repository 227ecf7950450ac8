package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
)

// labOptions are the flags that every lab command has.
type labOptions struct {
	name string
	json bool
}

func newLab() *cobra.Command {
	o := &labOptions{}
	cmd := &cobra.Command{
		Use:   "lab",
		Short: "Run a test cluster on this machine, and inject failures",
		Long: `A lab is a set of hosts on this one machine, each with its own network
interfaces, processes, directories, boot id and power switch. They are named
host1, host2, ... and have the addresses 10.77.LINK.N; the host "client" is on
the first link only. A lab is isolated from the machine's own network.`,
		Example: `  ha lab up                          three hosts, two links, a cluster
  ha lab exec host1 -- ha status
  ha lab crash host1                 cut its power
  ha lab down                        remove the lab`,
	}
	cmd.PersistentFlags().StringVar(&o.name, "name", "lab", "name of the lab; several can run at once")
	cmd.PersistentFlags().BoolVar(&o.json, "json", false, "print JSON")
	cmd.AddCommand(
		newLabUp(o), newLabStatus(o), newLabExec(o), newLabCrash(o), newLabStart(o), newLabCut(o), newLabLoss(o),
		newLabFault(o), newLabHeal(o), newLabPause(o), newLabResume(o), newLabProbe(o), newLabBench(o), newLabChaos(o), newLabAgents(o), newLabDown(o),
	)
	return cmd
}

func newLabUp(o *labOptions) *cobra.Command {
	spec := lab.Spec{}
	bare := false
	detection := "normal"
	cmd := &cobra.Command{
		Use:   "up",
		Short: "Boot the hosts of a lab, and form a cluster",
		Example: `  ha lab up
  ha lab up --name big --nodes 5 --links 3 --detection fast
  ha lab up --watchdog               no fence device: partitioned hosts reset themselves
  ha lab up --fence-time 5s --boot-time 20s      as slow as real BMCs and hosts
  ha lab up --witness                two nodes, and host3 as a witness
  ha lab up --tiebreaker witness     two nodes with watchdogs, and a witness server
  ha lab up --tiebreaker disk --disks 3
  ha lab up --systemd                hosts with systemd: units, packages, reboot
  ha lab up --kernel --nodes 2       each boots a kernel of its own: DRBD, NFS, softdog
  ha lab up --bare                   hosts without a cluster`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			spec.Name = o.name
			if spec.Kernel != "" {
				var err error
				if spec.Kernel, err = filepath.Abs(spec.Kernel); err != nil {
					return err
				}
				if !cmd.Flag("detection").Changed {
					detection = "patient" // Such hosts stand still for seconds on a busy machine.
				}
			}
			if err := checkLab(spec, detection); err != nil {
				return err
			}
			binary, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find this executable: %w", err)
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			begun := time.Now()
			if spec.Kernel != "" && !o.json {
				fmt.Fprintf(cmd.ErrOrStderr(), "the hosts boot the kernel in %s ...\n", spec.Kernel)
			}
			l, err := lab.Up(ctx, spec, binary)
			if err != nil {
				return err
			}
			booted := time.Since(begun)
			if !bare {
				if err := l.Form(ctx, detection); err != nil {
					return errors.Join(err, l.Down(context.WithoutCancel(ctx)))
				}
			}
			status, err := l.Status()
			if err != nil {
				return err
			}
			if o.json {
				return printJSON(cmd.OutOrStdout(), status)
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "%d hosts and a client are up after %v; their disks are in %s (%s)\n",
				spec.Nodes, booted.Round(time.Millisecond), status.Dir, status.Filesystem)
			if !bare {
				which := ""
				if o.name != cmd.Flag("name").DefValue {
					which = " --name " + o.name
				}
				fmt.Fprintf(cmd.ErrOrStderr(), "the cluster has formed after %v: 'ha lab%s exec host1 -- ha status' shows it\n", time.Since(begun).Round(time.Millisecond), which)
			}
			if status.Filesystem == "tmpfs" {
				fmt.Fprintln(cmd.ErrOrStderr(), "that is in memory, so syncs take no time: set HA_LAB_DIR to a directory on a disk")
			}
			return printLabStatus(cmd.OutOrStdout(), status)
		},
	}
	setUpFlags(cmd, &spec)
	cmd.Flags().StringVar(&spec.Kernel, "kernel", "", "each host boots User-Mode Linux from this `directory`; detection is then patient by default")
	cmd.Flag("kernel").NoOptDefVal = lab.DefaultKernel
	cmd.Flags().BoolVar(&spec.KernelClient, "kernel-client", false, "the client boots that kernel too, and can mount NFS")
	cmd.Flags().IntVar(&spec.Links, "links", 2, "number of links")
	cmd.Flags().StringVar(&detection, "detection", detection, "failure detection: extreme, fast, normal or patient")
	cmd.Flags().BoolVar(&spec.Systemd, "systemd", false, "systemd is process 1 of each host (needs root)")
	cmd.Flags().BoolVar(&spec.HostFaults, "host-faults", false, "prepare the hosts for the disk, log, CPU and memory faults of 'ha lab fault'")
	cmd.Flags().BoolVar(&bare, "bare", false, "only the hosts, no cluster")
	return cmd
}

// setUpFlags are those that say what cluster a lab is to have.
func setUpFlags(cmd *cobra.Command, spec *lab.Spec) {
	cmd.Flags().IntVar(&spec.Nodes, "nodes", 3, "number of hosts besides the client")
	cmd.Flags().BoolVar(&spec.Watchdog, "watchdog", false, "rely on the hosts' watchdogs instead of a fence device")
	cmd.Flags().BoolVar(&spec.Witness, "witness", false, "make the last host a witness")
	cmd.Flags().StringVar((*string)(&spec.Tiebreaker), "tiebreaker", "", "two nodes with watchdogs, no fence device, and a tie-breaker of this `kind`: witness, disk or s3")
	cmd.Flags().IntVar(&spec.Disks, "disks", 0, "with --tiebreaker disk: 1 or 3 shared disks (default 1)")
	cmd.Flags().BoolVar(&spec.FenceDevice, "fence-device", false, "with --tiebreaker: use the fence device too; --fence-time implies it")
	cmd.Flags().DurationVar(&spec.FenceTime, "fence-time", 0, "how long the fence device takes to switch a host; a status query takes a fifth of it")
	cmd.Flags().DurationVar(&spec.BootTime, "boot-time", 0, "how long a host takes to boot, except the first time (default: 1s after a reset, none after a power-on)")
	cmd.Flags().BoolVar(&spec.Routed, "routed", false, "model a cloud on link 1: a router delivers a virtual IP only after '"+lab.CloudProgram+" claim'")
	cmd.Flags().BoolVar(&spec.Gateway, "gateway", false, "give the hosts a default route to "+lab.GatewayAddress.String()+", which answers ARP and ping")
	cmd.PreRun = func(*cobra.Command, []string) {
		if spec.Tiebreaker != "" && !cmd.Flag("nodes").Changed {
			spec.Nodes = 2
		}
	}
}

// checkLab refuses a lab that cannot be made, before anything is.
func checkLab(spec lab.Spec, detection string) error {
	if err := spec.Validate(); err != nil {
		return &ExitError{ExitUsage, err}
	}
	if _, ok := cluster.Presets[detection]; !ok {
		return usage("--detection %q: want extreme, fast, normal or patient", detection)
	}
	return nil
}

func newLabStatus(o *labOptions) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "Show each host's power, addresses and cables",
		Example: "  ha lab status --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := lab.Open(o.name)
			if err != nil {
				return err
			}
			status, err := l.Status()
			if err != nil {
				return err
			}
			if o.json {
				return printJSON(cmd.OutOrStdout(), status)
			}
			return printLabStatus(cmd.OutOrStdout(), status)
		},
	}
}

func printLabStatus(w io.Writer, status *lab.Status) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "HOST\tPOWER\tBOOTS\tWATCHDOG\tADDRESSES\tCABLES")
	for _, h := range status.Hosts {
		cables := describeCables(h.Links)
		for _, fault := range h.Faults {
			cables += "; " + fault
		}
		if h.Error != "" {
			cables = h.Error
		}
		dog := "-"
		if h.Watchdog > 0 {
			dog = h.Watchdog.String()
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%s\t%s\n", h.Name, h.State, h.Boots, dog, strings.Join(h.Addresses, " "), cables)
	}
	return table.Flush()
}

func describeCables(links []lab.LinkStatus) string {
	var parts []string
	for _, link := range links {
		var faults []string
		if link.Unplugged {
			faults = append(faults, "unplugged")
		}
		if link.Cut != "" {
			faults = append(faults, "cut "+link.Cut)
		}
		if link.LossIn > 0 || link.LossOut > 0 {
			faults = append(faults, fmt.Sprintf("loses %g%% in, %g%% out", link.LossIn, link.LossOut))
		}
		if link.MTU > 0 {
			faults = append(faults, fmt.Sprintf("drops packets above %d bytes", link.MTU))
		}
		if link.TCPIn > 0 {
			faults = append(faults, fmt.Sprintf("blocks incoming TCP to port %d", link.TCPIn))
		}
		if link.TCPOut > 0 {
			faults = append(faults, fmt.Sprintf("blocks outgoing TCP to port %d", link.TCPOut))
		}
		if len(link.DeafTo) > 0 {
			faults = append(faults, "cannot reach "+strings.Join(link.DeafTo, ", "))
		}
		if len(faults) > 0 {
			parts = append(parts, fmt.Sprintf("link %d %s", link.Link, strings.Join(faults, ", ")))
		}
	}
	if len(parts) == 0 {
		return "whole"
	}
	return strings.Join(parts, "; ")
}

func newLabExec(o *labOptions) *cobra.Command {
	return &cobra.Command{
		Use:   "exec HOST -- COMMAND...",
		Short: "Run a command on a host",
		Long:  "Run a command on a host, as root of that host. The exit code is the command's.",
		Example: `  ha lab exec host1 -- ip address
  ha lab exec host2 -- bash`,
		Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := lab.Open(o.name)
			if err != nil {
				return err
			}
			if o.json {
				stdout, stderr, err := l.Output(cmd.Context(), args[0], args[1:]...)
				code := 0
				if exit, ok := errors.AsType[*lab.ExitError](err); ok {
					code = exit.Code
				} else if err != nil {
					return err
				}
				if err := printJSON(cmd.OutOrStdout(), map[string]any{"host": args[0], "stdout": stdout, "stderr": stderr, "exit_code": code}); err != nil {
					return err
				}
				return exitCode(err)
			}
			return exitCode(l.Interact(cmd.Context(), args[0], args[1:]))
		},
	}
}

// exitCode makes the exit code of a command on a host this program's own; what
// went wrong the command has said itself, unless a signal ended it.
func exitCode(err error) error {
	exit, ok := errors.AsType[*lab.ExitError](err)
	switch {
	case !ok:
		return err
	case exit.Signal != 0:
		return &ExitError{exit.Code, err}
	}
	return &ExitError{Code: exit.Code}
}

// labAction is a command that does one thing to the lab and says what it did.
func labAction(o *labOptions, cmd *cobra.Command, do func(l *lab.Lab, args []string) (done string, err error)) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		l, err := lab.Open(o.name)
		if err != nil {
			return err
		}
		begun := time.Now()
		done, err := do(l, args)
		if err != nil {
			return err
		}
		took := time.Since(begun)
		if o.json {
			return printJSON(cmd.OutOrStdout(), map[string]any{"done": done, "seconds": took.Seconds()})
		}
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s (%v)\n", done, took.Round(100*time.Microsecond))
		return err
	}
	return cmd
}

func newLabCrash(o *labOptions) *cobra.Command {
	withDevice := false
	cmd := labAction(o, &cobra.Command{
		Use:     "crash HOST",
		Short:   "Cut a host's power, and wait until it is off",
		Example: "  ha lab crash host1\n  ha lab crash host1 --with-fence-device",
		Args:    cobra.ExactArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		if withDevice {
			return args[0] + " and its fence device are off", l.Blackout(args[0])
		}
		return args[0] + " is off", l.Crash(args[0])
	})
	cmd.Flags().BoolVar(&withDevice, "with-fence-device", false, "its fence device loses power too, as a BMC does, until 'ha lab start'")
	return cmd
}

func newLabStart(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "start HOST",
		Short:   "Power a host on",
		Example: "  ha lab start host1",
		Args:    cobra.ExactArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		return args[0] + " is on", l.Start(args[0])
	})
}

func newLabPause(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "pause HOST",
		Short:   "Freeze a host's processes and its network",
		Example: "  ha lab pause host1",
		Args:    cobra.ExactArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		return args[0] + " is paused", l.Pause(args[0])
	})
}

func newLabResume(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "resume HOST",
		Short:   "Resume a paused host",
		Example: "  ha lab resume host1",
		Args:    cobra.ExactArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		return args[0] + " is resumed", l.Resume(args[0])
	})
}

func newLabCut(o *labOptions) *cobra.Command {
	var c lab.Cut
	direction := string(lab.Both)
	cmd := labAction(o, &cobra.Command{
		Use:   "cut HOST",
		Short: "Drop a host's packets, on one link or on all",
		Example: `  ha lab cut host1 --link 1
  ha lab cut host1 --direction in    drop only incoming packets
  ha lab cut host1 --peer host2      only between these two
  ha lab cut host1 --peer gateway    it no longer reaches the gateway
  ha lab cut host1 --unplug          its interfaces lose their carrier too
  ha lab cut host1 --tiebreaker      it no longer reaches the tie-breaker
  ha lab cut tiebreaker --disk 2     no node reaches the second shared disk`,
		Args: cobra.ExactArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		c.Host, c.Direction = args[0], lab.Direction(direction)
		if c.Peer != "" && c.Unplug {
			return "", &ExitError{ExitUsage, errors.New("--unplug affects the whole link: use it without --peer")}
		}
		c.Tiebreaker = c.Tiebreaker || c.Disk != 0
		which := "every link"
		switch {
		case c.Tiebreaker && (c.Link != 0 || c.Peer != ""):
			return "", usage("--tiebreaker and --disk cut the path to the tie-breaker: use them without --link and --peer")
		case c.Disk != 0:
			which = "shared disk " + strconv.Itoa(c.Disk)
		case c.Tiebreaker:
			which = "path to the tie-breaker"
		case c.Link > 0:
			which = "link " + strconv.Itoa(c.Link)
		}
		done := fmt.Sprintf("%s: %s cut %s", args[0], which, direction)
		if c.Peer != "" {
			done += " from " + c.Peer
		}
		return done, l.Cut(c)
	})
	cmd.Flags().IntVar(&c.Link, "link", 0, "the link, counted from 1 (default: every link)")
	cmd.Flags().StringVar(&direction, "direction", direction, "in, out or both, as the host sees it")
	cmd.Flags().StringVar(&c.Peer, "peer", "", "cut only the traffic between the host and this peer")
	cmd.Flags().BoolVar(&c.Unplug, "unplug", false, "also drop the carrier")
	cmd.Flags().BoolVar(&c.Tiebreaker, "tiebreaker", false, "cut the path to the tie-breaker instead of the links")
	cmd.Flags().IntVar(&c.Disk, "disk", 0, "like --tiebreaker, for one of the shared disks, counted from 1")
	return cmd
}

func newLabLoss(o *labOptions) *cobra.Command {
	link, direction := 0, string(lab.Both)
	cmd := labAction(o, &cobra.Command{
		Use:     "loss HOST PERCENT",
		Short:   "Make a host's links lose packets at random",
		Example: "  ha lab loss host1 20 --link 2",
		Args:    cobra.ExactArgs(2),
	}, func(l *lab.Lab, args []string) (string, error) {
		percent, err := strconv.ParseFloat(strings.TrimSuffix(args[1], "%"), 64)
		if err != nil {
			return "", &ExitError{ExitUsage, fmt.Errorf("percent %q: want a number from 0 to 100", args[1])}
		}
		return fmt.Sprintf("%s loses %g%% of its packets", args[0], percent), l.Loss(args[0], link, lab.Direction(direction), percent)
	})
	cmd.Flags().IntVar(&link, "link", 0, "the link, counted from 1 (default: every link)")
	cmd.Flags().StringVar(&direction, "direction", direction, "in, out or both, as the host sees it")
	return cmd
}

func newLabHeal(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "heal [HOST]",
		Short:   "End all cuts, packet loss and faults, on one host or on all",
		Example: "  ha lab heal",
		Args:    cobra.MaximumNArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		if len(args) == 0 {
			return "all links are restored, and all faults have ended", l.Heal("")
		}
		return "the links of " + args[0] + " are restored, and its faults have ended", l.Heal(args[0])
	})
}

func newLabProbe(o *labOptions) *cobra.Command {
	var udp, http bool
	var limit time.Duration
	from := lab.Client
	cmd := &cobra.Command{
		Use:   "probe ADDRESS:PORT",
		Short: "Measure the outage of a service as a client sees it",
		Long: fmt.Sprintf(`Send requests to a service from the host "client": a new TCP connection,
or a datagram, every %v on schedule, each with its own timeout of %v. A gap is
the time between two consecutive successes. It runs until it is interrupted.`, lab.ProbeInterval, lab.ProbeTimeout),
		Example: `  ha lab probe 10.77.1.100:80
  ha lab probe 10.77.1.100:80 --http --for 10s --json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			target, err := netip.ParseAddrPort(args[0])
			if err != nil {
				return &ExitError{ExitUsage, fmt.Errorf("target %q: want ADDRESS:PORT, such as 10.77.1.100:80", args[0])}
			}
			kind := lab.ProbeTCP
			switch {
			case udp && http:
				return &ExitError{ExitUsage, errors.New("use --udp or --http, not both")}
			case udp:
				kind = lab.ProbeUDP
			case http:
				kind = lab.ProbeHTTP
			}
			l, err := lab.Open(o.name)
			if err != nil {
				return err
			}
			p, err := l.StartProbe(cmd.Context(), from, target, kind, limit)
			if err != nil {
				return err
			}
			interrupt := make(chan os.Signal, 1)
			signal.Notify(interrupt, syscall.SIGINT, syscall.SIGTERM)
			defer signal.Stop(interrupt)
			go func() {
				<-interrupt
				p.Stop()
			}()
			result, err := p.Wait()
			if err != nil {
				return err
			}
			if o.json {
				return printJSON(cmd.OutOrStdout(), result)
			}
			return printProbe(cmd.OutOrStdout(), result)
		},
	}
	cmd.Flags().BoolVar(&udp, "udp", false, "send datagrams, and count answers")
	cmd.Flags().BoolVar(&http, "http", false, "count only requests that are answered with status 200")
	cmd.Flags().DurationVar(&limit, "for", 0, "how long (default: until interrupted)")
	cmd.Flags().StringVar(&from, "from", from, "the host that sends the requests")
	return cmd
}

func printProbe(w io.Writer, r lab.ProbeResult) error {
	text := fmt.Sprintf("longest gap %.0f ms, which began %.1f s after the start; %d of %d attempts succeeded in %.1f s",
		r.LongestGap*1000, r.GapBegan, r.Succeeded, r.Sent, r.Duration)
	if r.LastError != "" {
		text += "\nlast error: " + r.LastError
	}
	_, err := fmt.Fprintln(w, text)
	return err
}

func newLabDown(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "down",
		Short:   "Stop and remove a lab",
		Example: "  ha lab down --name big",
		Args:    cobra.NoArgs,
	}, func(l *lab.Lab, _ []string) (string, error) {
		return "lab " + l.Spec.Name + " is removed", l.Down(context.Background())
	})
}

package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"sort"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/chaos"
	"linuxha/internal/testbed/lab"
)

func newLabChaos(l *labOptions) *cobra.Command {
	o := chaos.Options{}
	spec := lab.Spec{Links: 2, HostFaults: true}
	var minutes float64
	cmd := &cobra.Command{
		Use:   "chaos",
		Short: "Inject random faults into a cluster, and check its guarantees",
		Long: `Form a cluster in a new lab, let a client write through a service that it
protects, have a guest migrate live, and inject faults at
random: crashes, cuts (one-way too), pauses, loss, killed daemons, slow disks,
load. Ownership is sampled 100 times a second on
the hosts themselves. The exit code is 0 only if there was no split brain, no
acknowledged write was lost, all recovered, and the status on every node then
matched the hosts and the client.

With --tiebreaker, its store fails too. If nothing else fails meanwhile, any
reboot of a node or stop of the service fails the run.

--ride-out injects only faults that the cluster must ride out, one at a time:
an idle host paused for 20 s, the serving host for 3 s, the network down for
25 s (not with two nodes), 300 busy tasks, a memory leak, 500 API readers, the
log blocked for 60 s, one disk or all stalled for 15 s, no carrier for 0.3 s.
Any fencing or stop of the service then fails the run. Each fault has come once
after 4 minutes. By default the fence device takes 5 s, and there is a gateway.`,
		Example: `  ha lab chaos --minutes 10 --seed 7
  ha lab chaos --nodes 2 --minutes 5 --json
  ha lab chaos --ride-out --nodes 2
  ha lab chaos --tiebreaker disk --disks 3
  ha lab chaos --vrrp --nodes 2
  ha lab chaos --nodes 5 --watchdog --witness
  ha lab chaos --minutes 0.5 --plant double-owner     the checks must see it`,
		Args: cobra.NoArgs,
	}
	setUpFlags(cmd, &spec)
	cmd.Flags().Float64Var(&minutes, "minutes", 10, "duration of the run")
	cmd.Flags().Uint64Var(&o.Seed, "seed", 1, "seed for the kind, time and place of the faults")
	cmd.Flags().StringVar(&o.Detection, "detection", "normal", "failure detection: extreme, fast, normal or patient")
	cmd.Flags().StringVar(&o.Plant, "plant", "", "plant a defect to verify that the checks detect it: double-owner or lost-write; with --ride-out also restart or fencing")
	cmd.Flags().BoolVar(&o.RideOut, "ride-out", false, "inject only faults that must cause no fencing and no downtime")
	cmd.Flags().BoolVar(&o.VRRP, "vrrp", false, "also run a stateless service whose virtual IP moves by VRRP (needs root)")
	cmd.Flags().BoolVar(&o.Balance, "balance", false, "like --vrrp, and balance that service over all hosts (needs nft)")
	cmd.Flags().BoolVar(&o.IPv6, "ipv6", false, "like --vrrp, with an IPv6 address")
	keep := cmd.Flags().Bool("keep", false, "keep the lab if the run fails")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		spec.Name = l.name
		if err := checkLab(spec, o.Detection); err != nil {
			return err
		}
		if o.VRRP = o.VRRP || o.Balance || o.IPv6; o.VRRP && os.Getuid() != 0 {
			return usage("--vrrp, --balance and --ipv6 need root, because the hosts load a BPF filter")
		}
		plants := []string{"double-owner", "lost-write"}
		if o.RideOut {
			if err := chaos.CheckRideOut(spec, o.Detection); err != nil {
				return &ExitError{ExitUsage, err}
			}
			if !cmd.Flag("fence-time").Changed {
				spec.FenceTime = lab.RideOutFenceTime
			}
			spec.Gateway = spec.Gateway || !cmd.Flag("gateway").Changed
			plants = append(plants, "restart", "fencing")
		}
		if o.Plant != "" && !slices.Contains(plants, o.Plant) {
			return usage("cannot plant %q; use %s", o.Plant, strings.Join(plants, " or "))
		}
		o.For = time.Duration(minutes * float64(time.Minute))
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		talk := cmd.ErrOrStderr()
		begin := time.Now()
		report, err := runChaos(ctx, spec, o, *keep, func(text string) {
			fmt.Fprintf(talk, "%7.1fs  %s\n", time.Since(begin).Seconds(), text)
		})
		if err != nil {
			return err
		}
		if l.json {
			if err := printJSON(cmd.OutOrStdout(), report); err != nil {
				return err
			}
		} else {
			printChaos(cmd.OutOrStdout(), report)
		}
		if !report.Clean() {
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("the cluster violated its guarantees (seed %d)", o.Seed)}
		}
		return nil
	}
	return cmd
}

// runChaos makes the lab, runs, and takes the lab down also after a failure.
func runChaos(ctx context.Context, spec lab.Spec, o chaos.Options, keep bool, tell func(string)) (report *chaos.Report, err error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this executable: %w", err)
	}
	spec.Temporary = !keep
	l, err := lab.Up(ctx, spec, binary)
	if err != nil {
		return nil, err
	}
	defer func() {
		if keep && (err != nil || report == nil || !report.Clean()) {
			return
		}
		if downErr := l.Down(context.WithoutCancel(ctx)); err == nil {
			err = downErr
		}
	}()
	if err := l.Form(ctx, o.Detection); err != nil {
		return nil, err
	}
	return chaos.Run(ctx, l, o, tell)
}

func printChaos(out io.Writer, r *chaos.Report) {
	fmt.Fprintf(out, "%d nodes (%s), detection %s, seed %d, %.1f minutes\n", r.Nodes, r.SetUp, r.Detection, r.Seed, r.Minutes)
	fmt.Fprintf(out, "faults        %d, one every %.1f s:", r.FaultsTotal, r.Minutes*60/float64(max(r.FaultsTotal, 1)))
	var names []string
	for name := range r.Faults {
		names = append(names, name)
	}
	sort.Slice(names, func(i, j int) bool {
		if a, b := r.Faults[names[i]], r.Faults[names[j]]; a != b {
			return a > b
		}
		return names[i] < names[j]
	})
	for _, name := range names {
		fmt.Fprintf(out, " %s %d", name, r.Faults[name])
	}
	if r.RideOut {
		fmt.Fprintf(out, "\nharm          %d fencings and stops", len(r.Harm))
	} else {
		fmt.Fprintf(out, "\nmigrations    %d completed", r.Migrations)
	}
	fmt.Fprintf(out, "\nwrites        %d acknowledged, %.0f a second outside outages, %d lost\n", r.Acknowledged, r.Rate, len(r.Lost))
	fmt.Fprintf(out, "ownership     %d violations in %d samples, at most %.0f ms apart\n", len(r.Violations), r.Samples, r.SlowestMS)
	fmt.Fprintf(out, "status        %d false statements in %d answers\n", len(r.FalseStatus), r.StatusChecks)
	fmt.Fprintf(out, "availability  %.2f %%, %d outages, the longest %.0f ms (at %.0f s); longest recovery after a fault %.0f ms\n",
		r.Availability*100, r.Outages, r.LongestMS, r.LongestAt, r.RecoveryMS)
	for _, v := range r.Violations {
		fmt.Fprintf(out, "VIOLATION     %s: %s owned by %v\n", v.At.Format(time.RFC3339Nano), v.What, v.Owners)
	}
	for _, wrong := range r.FalseStatus {
		fmt.Fprintf(out, "FALSE STATUS  %s\n", wrong)
	}
	for _, harm := range r.Harm {
		fmt.Fprintf(out, "HARM          %s\n", harm)
	}
	for i, line := range r.Lost {
		if i == 20 {
			fmt.Fprintf(out, "LOST          and %d more\n", len(r.Lost)-i)
			break
		}
		fmt.Fprintf(out, "LOST          %s\n", line)
	}
	if r.Unrecovered != "" {
		fmt.Fprintf(out, "UNRECOVERED   %s\n", r.Unrecovered)
	}
}

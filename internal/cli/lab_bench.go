package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/bench"
	"linuxha/internal/testbed/lab"
)

// benchFlags choose what 'ha lab bench' measures.
type benchFlags struct {
	runs, hosts  int
	sizes, peers bool
	only         []string
	previous     string
}

func newLabBench(o *labOptions) *cobra.Command {
	var f benchFlags
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure failover on this machine, as a client sees it",
		Long: `Form clusters of three nodes in a lab and measure how long a client gets no
answer from an address and a server when a host crashes, is partitioned, loses the
server, or hands it over. State is on disk, with every write synced. It takes
several minutes, and needs an otherwise idle machine.

--peers does the same to keepalived and to Pacemaker, at their defaults and
tuned, and compares. That needs root, and Debian's packages as
scripts/lab-peers unpacks them; they run on the lab's hosts only.
It then gives ha and Pacemaker a fence device that takes 5 s, and compares a
crash, and the hosts fenced and the downtime after pauses, CPU load, stalled
disks, a network outage and a pulled cable. Last come VRRP and keepalived in
front of nginx on two hosts, and the balancer on three under wrk.
The rows tiebreaker-witness, tiebreaker-disk and tiebreaker-s3 crash the serving
one of two hosts that have watchdogs and no fence device. The rows watchdogs and
watchdogs-fast do the same with a witness node as the third vote.`,
		Example: `  ha lab bench --runs 11 --json
  ha lab bench --peers
  ha lab bench --only extreme,keepalived-tuned
  ha lab bench --only normal-bmc,pacemaker-bmc
  ha lab bench --only vrrp,keepalived-nginx
  ha lab bench --only tiebreaker-witness,tiebreaker-disk
  ha lab bench --hosts 16`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			contenders, err := f.contenders(cmd.Flags().Changed)
			if err != nil {
				return err
			}
			if f.previous != "" {
				binary, err := exec.LookPath(f.previous)
				if err != nil {
					return usage("--previous: want the binary of an earlier release: %v", err)
				}
				contenders = bench.WithPrevious(contenders, binary)
			}
			var possible []bench.Contender
			for _, c := range contenders {
				switch err := c.Check(); {
				case err == nil:
					possible = append(possible, c)
				case c.Optional() && len(f.only) == 0:
					fmt.Fprintf(cmd.ErrOrStderr(), "... skipping %s: %v\n", c.Name, err)
				default:
					return err
				}
			}
			b, err := f.measure(cmd, o.name, possible)
			if errors.Is(err, context.Canceled) {
				err = errors.New("the measurement was interrupted")
			}
			switch {
			case b == nil || len(b.Measurements) == 0:
				return err
			case o.json:
				return errors.Join(err, printJSON(cmd.OutOrStdout(), b))
			}
			printMeasurements(cmd.OutOrStdout(), b)
			printComparison(cmd.OutOrStdout(), b.Results)
			printOutcomes(cmd.OutOrStdout(), b.Results)
			return err
		},
	}
	cmd.Flags().IntVar(&f.runs, "runs", 0, "number of runs of each measurement, at least 7 (default 7, and fewer for slow peers)")
	cmd.Flags().BoolVar(&f.sizes, "sizes", false, "measure instead, once each, how long 100 to 10,000 resources take to start")
	cmd.Flags().BoolVar(&f.peers, "peers", false, "also measure detection extreme, keepalived and Pacemaker, and compare")
	cmd.Flags().StringSliceVar(&f.only, "only", nil, "measure only these `rows` of the table of --peers")
	cmd.Flags().IntVar(&f.hosts, "hosts", 0, "instead, compare a crash in a cluster of this size with one in a cluster of three")
	cmd.Flags().StringVar(&f.previous, "previous", "", "repeat the rows normal, fast, extreme and vrrp with this `binary` of an earlier release")
	_ = cmd.RegisterFlagCompletionFunc("only", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) { // the flag exists
		return contenderNames(), cobra.ShellCompDirectiveNoFileComp
	})
	return cmd
}

func contenderNames() (names []string) {
	for _, c := range bench.Field() {
		names = append(names, c.Name)
	}
	return names
}

func (f *benchFlags) contenders(given func(flag string) bool) ([]bench.Contender, error) {
	for _, name := range f.only {
		if !slices.Contains(contenderNames(), name) {
			return nil, usage("--only %q: want some of %s", name, strings.Join(contenderNames(), ", "))
		}
	}
	field, hosts := f.peers || len(f.only) > 0, given("hosts")
	switch {
	case given("runs") && f.runs < bench.MinRuns:
		return nil, usage("--runs %d: want at least %d", f.runs, bench.MinRuns)
	case f.sizes && hosts, field && (f.sizes || hosts):
		return nil, usage("--sizes, --hosts and --peers (or --only) are different measurements: choose one")
	case f.previous != "" && (f.sizes || hosts):
		return nil, usage("--previous does not apply to --sizes or --hosts: run that binary itself")
	case hosts && (f.hosts < 4 || f.hosts > lab.MaxNodes):
		return nil, usage("--hosts %d: want 4 to %d", f.hosts, lab.MaxNodes)
	case hosts:
		return bench.FewAndMany(f.hosts), nil
	case field:
		return slices.DeleteFunc(bench.Field(), func(c bench.Contender) bool { return len(f.only) > 0 && !slices.Contains(f.only, c.Name) }), nil
	}
	return bench.Presets(), nil
}

// measure returns what was measured, also if it did not come to the end.
func (f *benchFlags) measure(cmd *cobra.Command, name string, contenders []bench.Contender) (*bench.Bench, error) {
	binary, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this executable: %w", err)
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	b, talk, begun := bench.New(), cmd.ErrOrStderr(), time.Now()
	o := bench.Options{
		Name: name, Binary: binary, Runs: f.runs,
		Say: func(text string) { fmt.Fprintln(talk, "... "+text) },
		Tell: func(m bench.Measurement) {
			fmt.Fprintf(talk, "%6s  %s: median %.1f %s\n", span(time.Since(begun)), m.Name, m.Median, m.Unit)
		},
	}
	if f.sizes {
		return b, b.MeasureSizes(ctx, o)
	}
	if f.hosts == 0 && len(f.only) == 0 {
		if err := b.MeasureForming(ctx, o); err != nil {
			return nil, err
		}
	}
	return b, b.Measure(ctx, o, contenders)
}

func printMeasurements(out io.Writer, b *bench.Bench) {
	fmt.Fprintf(out, "state on %s; load of the machine before: %s\n", b.Filesystem, b.Load)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	defer table.Flush()
	fmt.Fprintln(table, "RUNS\tMEDIAN\tP90\tMAX\tGOAL\t  ")
	for _, m := range b.Measurements {
		goal := "-"
		if m.Goal > 0 {
			goal = fmt.Sprintf("%.0f", m.Goal)
		}
		fmt.Fprintf(table, "%d\t%.1f\t%.1f\t%.1f\t%s\t  %s, %s\n", len(m.Samples), m.Median, m.P90, m.Max, goal, m.Name, m.Unit)
	}
}

// printComparison prints the medians side by side, and then in words what figures would hide.
func printComparison(out io.Writer, results []bench.Result) {
	results = slices.DeleteFunc(slices.Clone(results), func(r bench.Result) bool { return len(r.Medians) == 0 && len(r.Outcomes) > 0 })
	if len(results) == 0 {
		return
	}
	columns := []struct{ key, format string }{
		{"crash", "%.0f ms"}, {"cut", "%.0f ms"}, {"kill", "%.0f ms"}, {"move", "%.0f ms"}, {"cpu", "%.2f %%"}, {"memory", "%.1f MiB"}, {"wakeups", "%.0f/s"},
	}
	var t table
	var notes strings.Builder
	t.add("MEDIANS", "FENCES", "CRASH", "CUT", "KILL", "MOVE", "CPU", "MEMORY", "WAKEUPS")
	for _, r := range results {
		medians, ratios := []string{r.Name, "yes"}, []string{"  / ha " + r.Against, ""}
		var ahead []string
		for _, c := range columns {
			medians, ratios = append(medians, figure(r.Medians, c.key, c.format)), append(ratios, figure(r.Ratios, c.key, "%.2fx"))
			if ratio, ok := r.Ratios[c.key]; ok && ratio < 1 && r.Version != "" {
				ahead = append(ahead, c.key)
			}
		}
		if r.Version == "" {
			medians[0] = "ha " + r.Name
		} else {
			fmt.Fprintf(&notes, "\n%s: %s\n  (%s)\n", r.Name, r.Setting, r.Version)
		}
		if len(ahead) > 0 {
			fmt.Fprintf(&notes, "  It does better than ha %s in: %s.\n", r.Against, strings.Join(ahead, ", "))
		}
		if !r.Fences {
			medians[1] = "no"
		}
		if !r.Fences && r.Version != "" {
			notes.WriteString("  It does not fence: a partitioned host keeps the address and its server.\n")
		}
		if r.Mistakes > 0 {
			fmt.Fprintf(&notes, "\n%s was not stable here. Healthy hosts fenced: %d.\n", medians[0], r.Mistakes)
		}
		if t.add(medians...); len(r.Ratios) > 0 {
			t.add(ratios...)
		}
	}
	fmt.Fprintln(out)
	t.print(out)
	fmt.Fprint(out, notes.String())
}

func figure(figures map[string]float64, key, format string) string {
	if value, ok := figures[key]; ok {
		return fmt.Sprintf(format, value)
	}
	return "-"
}

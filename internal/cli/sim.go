package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/sim"
)

// newSim is for developers: the real core in simulated worlds.
func newSim() *cobra.Command {
	cmd := &cobra.Command{
		Use:    "sim",
		Hidden: true,
		Short:  "Test the core in a deterministic simulation with faults",
		Long: `Run the real core in a simulation whose clocks, networks, disks, power, fence devices, agents and
administrators fail as a seed determines. Each run is checked against what really happened in the
simulation. The same seed gives the same run.`,
		Example: "  ha sim --seeds 500 --minutes 10\n  ha sim --seed 17 --trace\n  ha sim --seed 17 --shrink",
		Args:    cobra.NoArgs,
	}
	seeds := cmd.Flags().Int("seeds", 100, "number of seeds to run")
	first := cmd.Flags().Uint64("first", 1, "the first seed")
	seed := cmd.Flags().Uint64("seed", 0, "run this seed only")
	minutes := cmd.Flags().Float64("minutes", 10, "simulated minutes of faults in each run")
	trace := cmd.Flags().Bool("trace", false, "with --seed: print what happens")
	shrink := cmd.Flags().Bool("shrink", false, "minimize every failed run by removing faults while it still fails (always done for one failure of each kind)")
	limit := cmd.Flags().Duration("for", 0, "begin no further seed after this time (0: all seeds)")
	rideOut := cmd.Flags().Bool("ride-out", false, "inject only faults that the cluster must ride out; any fencing or stop of a service fails the run")
	lostHost := cmd.Flags().Bool("lost-host", false, "let one host stay lost and unfenced, and check that shutdowns, restarts and updates on the others end in time")
	database := cmd.Flags().Bool("database", false, "give each run a replicated database, and check that no acknowledged commit is lost")
	revocation := cmd.Flags().Bool("revocation", false, "like --database, with promote_after set to sealing or lease; with --volume, the volume has sealing")
	volume := cmd.Flags().Bool("volume", false, "give each run a mirrored volume, and check that no acknowledged write is lost")
	tiebreaker := cmd.Flags().Bool("tiebreaker", false, "give each run two nodes and a tie-breaker, whose store fails too")
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *minutes <= 0 || *seeds <= 0 {
			return usage("--minutes and --seeds must be above 0")
		}
		if *volume && (*database || *rideOut || *lostHost) {
			return usage("--volume cannot be combined with --database, --ride-out or --lost-host")
		}
		choosesWorld := *database || *revocation || *tiebreaker
		if *rideOut && choosesWorld {
			return usage("--ride-out cannot be combined with --database, --revocation or --tiebreaker")
		}
		if *lostHost && (*rideOut || choosesWorld) {
			return usage("--lost-host cannot be combined with --ride-out, --database, --revocation or --tiebreaker")
		}
		o := sim.Options{
			Length:  time.Duration(*minutes * float64(time.Minute)),
			RideOut: *rideOut, LostHost: *lostHost, Database: *database, Revocation: *revocation, Tiebreaker: *tiebreaker, Volume: *volume,
		}
		out := bufio.NewWriter(cmd.OutOrStdout())
		defer out.Flush()
		if *seed == 0 {
			return runSeeds(out, *first, *seeds, o, *limit, *shrink, *asJSON)
		}
		if *trace {
			o.Trace = out
		}
		r := sim.Run(*seed, o)
		if r.Failed() && *shrink {
			r = sim.Shrink(r, o, 2*tries)
		}
		if *asJSON {
			if err := printJSON(out, r); err != nil {
				return err
			}
		} else {
			printRun(out, r, o)
		}
		if r.Failed() {
			return &ExitError{Code: ExitFailure}
		}
		return nil
	}
	return cmd
}

// tries bounds how many runs the shrinking of one failed run may take.
const tries = 200

func runSeeds(out *bufio.Writer, first uint64, count int, o sim.Options, limit time.Duration, shrink, asJSON bool) error {
	progress := newSimProgress(count, o)
	failed := 0
	s := sim.Many(first, count, o, func(r *sim.Result) bool {
		progress.add(r)
		failed += len(r.Breaches)
		return (limit == 0 || time.Since(progress.began) < limit) && failed < 20
	})
	classes := classesOf(s)
	for _, rule := range slices.Sorted(maps.Keys(classes)) {
		for i, r := range classes[rule] {
			if i > 0 && !shrink {
				break // one of each class is made small in any case
			}
			fmt.Fprintf(os.Stderr, "ha: shrinking seed %d\n", r.Shape.Seed)
			*r = *sim.Shrink(r, o, tries)
		}
	}
	if asJSON {
		if err := printJSON(out, s); err != nil {
			return err
		}
	} else {
		printSummary(out, s, classes, o)
	}
	if len(s.Failures) > 0 {
		return &ExitError{Code: ExitFailure}
	}
	return nil
}

// simProgress says on stderr how far a long run is.
type simProgress struct {
	count, done, failed int
	options             sim.Options
	began, told         time.Time
}

func newSimProgress(count int, o sim.Options) *simProgress {
	return &simProgress{count: count, options: o, began: time.Now(), told: time.Now()}
}

func (p *simProgress) add(r *sim.Result) {
	p.done++
	if r.Failed() {
		p.failed++
		fmt.Fprintf(os.Stderr, "ha: seed %d failed: %v; see it: %s\n", r.Shape.Seed, r.Breaches[0], repeat(r, p.options))
	}
	if time.Since(p.told) < 10*time.Second && p.done < p.count {
		return
	}
	p.told = time.Now()
	rate := float64(p.done) / time.Since(p.began).Seconds()
	left := time.Duration(float64(p.count-p.done) / rate * float64(time.Second))
	fmt.Fprintf(os.Stderr, "ha: %d of %d seeds, %.1f a second, %d failed, %v left\n", p.done, p.count, rate, p.failed, left.Round(time.Second))
}

// classesOf sorts failed runs by the rule that was broken.
func classesOf(s *sim.Summary) map[string][]*sim.Result {
	classes := map[string][]*sim.Result{}
	for _, r := range s.Failures {
		classes[r.Breaches[0].Rule] = append(classes[r.Breaches[0].Rule], r)
	}
	return classes
}

// repeat is the command that makes the same run again. Another length would draw
// other faults.
func repeat(r *sim.Result, o sim.Options) string {
	command := fmt.Sprintf("ha sim --seed %d --minutes %v --trace", r.Shape.Seed, o.Length.Minutes())
	if o.RideOut {
		command += " --ride-out"
	}
	if o.LostHost {
		command += " --lost-host"
	}
	if o.Revocation {
		command += " --revocation"
	}
	if o.Database {
		command += " --database"
	}
	if o.Volume {
		command += " --volume"
	}
	if o.Tiebreaker {
		command += " --tiebreaker"
	}
	return command
}

func printRun(out *bufio.Writer, r *sim.Result, o sim.Options) {
	fmt.Fprintf(out, "seed %d: %v; %d faults, %d events, %v simulated, recovered in %v (%v allowed)\n",
		r.Shape.Seed, r.Shape.String(), len(r.Faults), r.Events, r.Simulated.Round(time.Millisecond), r.Recovery.Round(time.Millisecond), r.Bound)
	if r.Failed() {
		for _, f := range r.Faults {
			fmt.Fprintf(out, "  fault %v\n", f)
		}
	}
	for _, b := range r.Breaches {
		fmt.Fprintf(out, "  BROKEN %v\n", b)
		if b.Stack != "" {
			fmt.Fprintf(out, "%s\n", b.Stack)
		}
	}
	if r.Failed() {
		fmt.Fprintf(out, "  see it: %s\n", repeat(r, o))
	}
}

func printSummary(out *bufio.Writer, s *sim.Summary, classes map[string][]*sim.Result, o sim.Options) {
	names := slices.SortedFunc(maps.Keys(s.Stats), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.Stats[b], s.Stats[a]), cmp.Compare(a, b))
	})
	t := &table{}
	t.add("WHAT HAPPENED", "TIMES", "A SEED", "IN SEEDS")
	for _, name := range names {
		t.add(name, fmt.Sprint(s.Stats[name]), fmt.Sprintf("%.2f", float64(s.Stats[name])/float64(s.Seeds)), fmt.Sprint(s.Seen[name]))
	}
	t.print(out)
	if rare := s.Rare(); len(rare) > 0 && !o.RideOut {
		fmt.Fprintf(out, "\nless than once in 20 seeds: %s\n", strings.Join(rare, ", "))
	}
	fmt.Fprintln(out)
	t = &table{}
	t.add("seeds", fmt.Sprint(s.Seeds))
	t.add("simulated", s.Simulated.Round(time.Second).String())
	t.add("took", s.Took.Round(100*time.Millisecond).String())
	t.add("events a seed", fmt.Sprint(s.Events/max(s.Seeds, 1)))
	t.add("recovery", fmt.Sprintf("median %v, 99 %% within %v, longest %v", s.Recovery.Median.Round(time.Millisecond), s.Recovery.P99.Round(time.Millisecond), s.Recovery.Longest.Round(time.Millisecond)))
	t.add("failed", fmt.Sprint(len(s.Failures)))
	for _, rule := range slices.Sorted(maps.Keys(classes)) {
		var seeds []string
		for _, r := range classes[rule] {
			seeds = append(seeds, fmt.Sprint(r.Shape.Seed))
		}
		t.add("  "+rule, fmt.Sprintf("%d: %s", len(seeds), strings.Join(seeds, " ")))
	}
	t.print(out)
	for _, rule := range slices.Sorted(maps.Keys(classes)) {
		fmt.Fprintln(out)
		printRun(out, classes[rule][0], o)
	}
}

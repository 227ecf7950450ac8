package sim

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/mutation"
)

// TestMutants proves that random worlds can fail, with each mutation that they are expected to
// detect. HA_SIM_SEEDS is the last seed that each may take, HA_SIM_FIRST the
// first, HA_SIM_MINUTES how long each is, HA_SIM_FOR how long all may take;
// HA_SIM_MUTANT picks those whose name contains one of its words, which commas part,
// HA_SIM_QUICK those that few seeds find. What is not found soon is looked for again,
// from there on, after the others. It prints the table of docs/internals/SIMULATOR.md.
func TestMutants(t *testing.T) {
	mutants := slices.DeleteFunc(needMutations(t), func(m mutation.Mutation) bool { return m.Random == "" || !picked(m) })
	if len(mutants) == 0 {
		t.Fatal("HA_SIM_MUTANT matches no mutation that random worlds detect")
	}
	seeds, first, minutes := uint64(2000), uint64(1), 10.0
	if n, err := strconv.ParseUint(os.Getenv("HA_SIM_SEEDS"), 10, 64); err == nil {
		seeds = n
	}
	if n, err := strconv.ParseUint(os.Getenv("HA_SIM_FIRST"), 10, 64); err == nil {
		first = n
	}
	if n, err := strconv.ParseFloat(os.Getenv("HA_SIM_MINUTES"), 64); err == nil {
		minutes = n
	}
	limit := 10 * time.Minute
	if d, err := time.ParseDuration(os.Getenv("HA_SIM_FOR")); err == nil {
		limit = d
	}
	end := time.Now().Add(limit)
	defer func() { mutation.Active = "" }()
	results, next := make([]*Result, len(mutants)), make([]uint64, len(mutants))
	for _, most := range []uint64{50, 200, seeds} {
		for i, m := range mutants {
			next[i] = max(next[i], first)
			if last := min(most, seeds); results[i] == nil && next[i] <= last && time.Now().Before(end) {
				began, from := time.Now(), next[i]
				results[i], next[i] = search(m.Name, m.Random == mutation.Liveness, from, last, Options{Length: time.Duration(minutes * float64(time.Minute))}, end)
				t.Logf("%s: seeds %d to %d in %v, found: %v", m.Name, from, next[i]-1, time.Since(began).Round(time.Second), results[i] != nil)
			}
		}
	}
	for i, m := range mutants {
		if results[i] == nil {
			t.Errorf("rule %s, %s: not found by seed %d", m.Rule, m.Name, next[i]-1)
			fmt.Printf("| %s | %s | not by %d | |\n", m.Rule, m.Name, next[i]-1)
		} else {
			fmt.Printf("| %s | %s | %d | %s |\n", m.Rule, m.Name, results[i].Shape.Seed, results[i].Breaches[0].Rule)
		}
	}
}

func picked(m mutation.Mutation) bool {
	named := slices.ContainsFunc(strings.Split(os.Getenv("HA_SIM_MUTANT"), ","), func(word string) bool { return strings.Contains(m.Name, word) })
	return named && (m.Random == mutation.Quick || os.Getenv("HA_SIM_QUICK") == "")
}

// search breaks a rule and runs the seeds from first to last, until one fails that
// does not fail with all rules intact. It returns that, and the seed to go on with.
func search(name string, live bool, first, last uint64, o Options, end time.Time) (found *Result, next uint64) {
	mutation.Active = name
	for found == nil && first <= last && time.Now().Before(end) {
		s := Many(first, int(last-first+1), o, func(r *Result) bool {
			if r.Failed() && (r.Breaches[0].Rule != "live" || live) && (found == nil || r.Shape.Seed < found.Shape.Seed) {
				found = r
			}
			return found == nil && time.Now().Before(end)
		})
		first += uint64(s.Seeds)
		if found != nil && soundFails(found.Shape.Seed, o, name) {
			found = nil // that is no proof
		}
	}
	return found, first
}

// soundFails tells whether a seed fails with no rule broken on purpose.
func soundFails(seed uint64, o Options, broken string) bool {
	mutation.Active = ""
	defer func() { mutation.Active = broken }()
	return Run(seed, o).Failed()
}

// TestShrink: a failed run keeps failing with fewer faults.
func TestShrink(t *testing.T) {
	needMutations(t)
	defer func() { mutation.Active = "" }()
	mutation.Active = "lost means off"
	o := Options{Length: 2 * time.Minute}
	for seed := uint64(1); seed < 100; seed++ {
		r := Run(seed, o)
		if !r.Failed() || r.Breaches[0].Rule == "live" || len(r.Faults) < 3 {
			continue
		}
		small := Shrink(r, o, 60)
		if !small.Failed() || small.Breaches[0].Rule != r.Breaches[0].Rule || len(small.Faults) >= len(r.Faults) {
			t.Fatalf("seed %d: %d faults became %d, %v", seed, len(r.Faults), len(small.Faults), small.Breaches)
		}
		t.Logf("seed %d: %d faults became %v", seed, len(r.Faults), small.Faults)
		return
	}
	t.Fatal("nothing failed")
}

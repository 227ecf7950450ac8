package faults_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/tier"
)

var (
	routineTime = flag.Duration("routine", 20*time.Minute, "how long TestHealthySite runs")
	firstSeed   = flag.Uint64("seed", 1, "the first seed of TestRandomWebPairs")
	pairCount   = flag.Uint64("pairs", 30, "how many seeds TestRandomWebPairs runs")
)

// sample is the part of the table that CI runs.
var sample = []string{"typo-and-restart.all.vrrp", "backend-hangs.all.vrrp", "port-closed.spare.fence"}

// fixedPairs run in CI: a site that fails everywhere must not hide the failure of another.
var fixedPairs = []string{
	"maintenance-page.all,php-stopped.serving.vrrp",
	"php-stopped.all,backend-down.serving.haproxy",
	"backend-down.all,php-stopped.serving.fence",
}

func eachCase(visit func(name string, row faults.Row, place faults.Place, takeover faults.Takeover)) {
	for _, row := range webFaults {
		for _, place := range row.On {
			for _, takeover := range row.With {
				visit(fmt.Sprintf("%s.%s.%s", row.Name, place, takeover), row, place, takeover)
			}
		}
	}
}

func TestWebFaults(t *testing.T) {
	tier.CI(t)
	service := site(t)
	eachCase(func(name string, row faults.Row, place faults.Place, takeover faults.Takeover) {
		t.Run(name, func(t *testing.T) {
			if !slices.Contains(sample, name) {
				tier.Release(t)
			}
			t.Parallel()
			faults.Run(t, service, row, place, takeover)
		})
	})
}

func TestWebPairs(t *testing.T) {
	tier.CI(t)
	service, pairs := site(t), faults.Pairs(webFaults)
	for _, name := range fixedPairs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i := slices.IndexFunc(pairs, func(p faults.Pair) bool { return p.String() == name })
			if i < 0 {
				t.Fatal("the table has no such pair")
			}
			faults.RunPair(t, service, pairs[i])
		})
	}
}

func TestRandomWebPairs(t *testing.T) {
	tier.Release(t)
	service := site(t)
	for seed := *firstSeed; seed < *firstSeed+*pairCount; seed++ {
		pair := faults.RandomPair(webFaults, seed)
		t.Run(fmt.Sprintf("%d,%v", seed, pair), func(t *testing.T) {
			t.Parallel()
			faults.RunPair(t, service, pair)
		})
	}
}

func TestTwentySharedFaults(t *testing.T) {
	tier.Release(t)
	runWithEachTakeover(t, site(t), deployments(20))
}

func runWithEachTakeover(t *testing.T, service faults.Service, row faults.Row) {
	t.Parallel()
	for _, takeover := range row.With {
		t.Run(string(takeover), func(t *testing.T) {
			t.Parallel()
			faults.Run(t, service, row, faults.All, takeover)
		})
	}
}

func TestHealthySite(t *testing.T) {
	tier.Release(t)
	service := site(t)
	for _, takeover := range both {
		t.Run(string(takeover), func(t *testing.T) {
			t.Parallel()
			faults.RunRoutine(t, service, takeover, *routineTime, "systemctl reload nginx", rotateLogs)
		})
	}
}

func TestTableIsComplete(t *testing.T) {
	var reported, full, limits, sampled int
	for _, row := range webFaults {
		cases := len(row.On) * len(row.With)
		if cases == 0 {
			t.Errorf("%s never runs", row.Name)
		}
		if cases >= len(everywhere)*len(both) {
			full++
		}
		if row.Report != "" {
			reported++
		}
		if row.Limit != nil {
			limits++
			if row.Report == "" {
				t.Errorf("%s: only a row from a public report may be a limit", row.Name)
			}
		}
	}
	if rows := len(webFaults); rows < 25 || 2*reported < rows || full < 5 || limits > 3 {
		t.Errorf("%d rows (want 25), %d from reports (want half), %d in every place (want 5), %d limits (at most 3)", rows, reported, full, limits)
	}
	eachCase(func(name string, _ faults.Row, _ faults.Place, _ faults.Takeover) {
		if slices.Contains(sample, name) {
			sampled++
		}
	})
	if sampled != len(sample) {
		t.Errorf("the table has only %d of %q", sampled, sample)
	}
}

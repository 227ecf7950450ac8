package dbmodel

import (
	"flag"
	"os"
	"testing"
)

var (
	seeds     = flag.Uint64("seeds", Seeds, "the number of random runs")
	traceSeed = flag.Uint64("trace-seed", 0, "make only this run, and print its steps")
)

func TestExplore(t *testing.T) {
	if *traceSeed != 0 {
		if _, err := Explore(*traceSeed, os.Stdout); err != nil {
			t.Fatal(err)
		}
		return
	}
	var epochs, failures uint64
	for seed := uint64(1); seed <= *seeds && failures < 5; seed++ {
		r, err := Explore(seed, nil)
		if err != nil {
			failures++
			t.Errorf("-trace-seed %d: %v", seed, err)
		}
		epochs += r.Epoch
	}
	t.Logf("%d epochs", epochs)
	if !t.Failed() && epochs < 4**seeds {
		t.Errorf("%d runs had only %d epochs, too few to test failovers", *seeds, epochs)
	}
}

package cli

import (
	"bufio"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/sim"
	"linuxha/internal/testbed/sim/truth"
)

// TestAFailedSeedSaysHowToSeeIt: the length belongs to it, since another one draws
// other faults.
func TestAFailedSeedSaysHowToSeeIt(t *testing.T) {
	var said strings.Builder
	out := bufio.NewWriter(&said)
	printRun(out, &sim.Result{Shape: sim.Shape{Seed: 17}, Breaches: []truth.Breach{{Rule: "owner"}}}, sim.Options{Length: 150 * time.Second})
	if err := out.Flush(); err != nil {
		t.Fatal(err)
	}
	if want := "see it: ha sim --seed 17 --minutes 2.5 --trace\n"; !strings.HasSuffix(said.String(), want) {
		t.Errorf("got %q, want it to end with %q", said.String(), want)
	}
}

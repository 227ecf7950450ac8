package sim

import (
	"testing"
	"time"

	"linuxha/internal/testbed/tier"
)

func TestWorkBesideALostHost(t *testing.T) {
	s := Many(1, tier.Pick(6, 30, 200), Options{Length: 3 * time.Minute, LostHost: true}, nil)
	for _, r := range s.Failures {
		t.Errorf("seed %d: %v (see it: ha sim --lost-host --seed %[1]d --minutes 3 --trace)", r.Shape.Seed, r.Breaches[0])
	}
}

package acceptance

import (
	"errors"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// Two hosts with watchdogs and no fence device. A crashed host stays off until commits have
// resumed, so the other one must be promoted without it, and without an administrator.
func TestBuiltinPostgresWithTiebreaker(t *testing.T) {
	tier.Release(t)
	for _, store := range lab.Stores() {
		t.Run(string(store), func(t *testing.T) {
			if err := store.Check(); err != nil {
				t.Skip(err)
			}
			t.Parallel()
			d := newDatabase(t, lab.Spec{Nodes: 2, Links: 2, Tiebreaker: store}, "")
			failover := primaryCrashes
			failover.moves = true
			d.measure([]mishap{
				failover, replicaCrashes,
				{"all lose power, and only the replica boots", func(d *database, primary, replica string) error {
					return errors.Join(d.lab.Crash(primary), d.lab.Crash(replica), d.lab.Start(replica))
				}, powerOn, true},
				{"the replica and then the primary crash, and only the primary boots", func(d *database, primary, replica string) error {
					d.must(d.lab.Crash(replica))
					d.awaitWrites()
					return errors.Join(d.lab.Crash(primary), d.lab.Start(primary))
				}, powerOn, false},
			})
			d.checkIntegrity()
		})
	}
}

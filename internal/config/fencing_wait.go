package config

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
)

// plausibleFencingWait covers the pause of a snapshot or a live migration.
const plausibleFencingWait = 2 * time.Minute

// longFencingWait warns of a fencing_wait that was probably meant in another unit.
func longFencingWait(cfg *cluster.Config) []Problem {
	wait := cluster.Agree(cfg).FenceWait
	if wait <= plausibleFencingWait {
		return nil
	}
	return []Problem{{
		At: "cluster " + cfg.Name, Member: "fencing_wait",
		Text: fmt.Sprintf("fencing_wait is %v: a failover may be delayed that long", wait),
		Hint: `a number without a unit means seconds; write the unit, as in "30s"`,
	}}
}

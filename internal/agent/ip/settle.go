package ip

import (
	"context"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/cadence"
)

// settlePoll is how often a link without carrier is looked at.
const settlePoll = 20 * time.Millisecond

// findSettled is find, but gives a link without carrier some time to get it back.
func findSettled(ctx context.Context, c config, mine added, grace time.Duration) (p *place, err error) {
	settle(ctx, grace, func() bool {
		p, err = find(c, mine)
		return err != nil || p == nil || p.flags&unix.IFF_LOWER_UP != 0
	})
	return p, err
}

// settle waits until a condition holds or the grace period ends.
func settle(ctx context.Context, grace time.Duration, done func() bool) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	for !done() {
		if !cadence.Sleep(ctx, settlePoll) {
			return
		}
	}
}

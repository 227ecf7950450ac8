package ip

import (
	"context"
	"time"

	"golang.org/x/sys/unix"
)

// settlePoll is how often a link without carrier is looked at.
const settlePoll = 20 * time.Millisecond

// findSettled is find, but gives a link without carrier some time to get it back.
func findSettled(ctx context.Context, c config, mine added, grace time.Duration) (*place, error) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	for {
		p, err := find(c, mine)
		if err != nil || p == nil || p.flags&unix.IFF_LOWER_UP != 0 {
			return p, err
		}
		select {
		case <-ctx.Done():
			return p, nil
		case <-time.After(settlePoll):
		}
	}
}

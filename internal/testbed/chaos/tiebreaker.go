package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/testbed/lab"
)

// storeRounds is the percentage of rounds in which only the tie-breaker's store fails.
const storeRounds = 12

// storeFaults break the store or the paths to it. Alone, none may interrupt anything.
func storeFaults(s lab.Spec) []fault {
	all := []fault{
		{"cut from store", 12, func(c *chaos, _ context.Context, host string) error { return c.cutFromStore(host, 0) }},
		{"cut both from store", 6, func(c *chaos, _ context.Context, _ string) error { return c.cutFromStore(lab.TiebreakerHost, 0) }},
		{"crash store", 8, func(c *chaos, _ context.Context, _ string) error { return c.lab.Crash(lab.TiebreakerHost) }},
	}
	if s.Disks == 3 {
		all = append(all,
			fault{"cut from one disk", 10, func(c *chaos, _ context.Context, host string) error { return c.cutFromStore(host, 1+c.rand.IntN(3)) }},
			fault{"lose one disk", 10, func(c *chaos, _ context.Context, _ string) error {
				return c.cutFromStore(lab.TiebreakerHost, 1+c.rand.IntN(3))
			}})
	}
	return all
}

// tiebreakerFaults are what a tie-breaker adds to the default mix.
func tiebreakerFaults(s lab.Spec) []fault {
	if s.Tiebreaker == "" {
		return nil
	}
	return append(storeFaults(s),
		fault{"store fault and partition", 10, func(c *chaos, ctx context.Context, host string) error {
			return errors.Join(c.draw(storeFaults(s)).strike(c, ctx, c.host()), c.lab.Cut(lab.Cut{Host: host, Peer: c.other(host), Direction: lab.Both}))
		}},
		fault{"crash both, boot one", 6, func(c *chaos, ctx context.Context, host string) error {
			// The pause decides whether the record still lists the host that crashed first.
			return errors.Join(c.lab.Crash(host), lab.Sleep(ctx, time.Duration(c.rand.IntN(3000))*time.Millisecond),
				c.lab.Crash(c.other(host)), c.lab.Start(c.host()), lab.Sleep(ctx, time.Duration(c.rand.IntN(25000))*time.Millisecond))
		}})
}

// cutFromStore cuts a host from one shared disk, or with 0 from the whole store.
func (c *chaos) cutFromStore(host string, disk int) error {
	return c.lab.Cut(lab.Cut{Host: host, Direction: lab.Both, Tiebreaker: true, Disk: disk})
}

// storeRound breaks only the store, now and then for so long that the cluster deactivates the
// tie-breaker. It returns what it did.
func (c *chaos) storeRound(ctx context.Context) (string, error) {
	f, host := c.draw(storeFaults(c.lab.Spec)), c.host()
	c.announce(f, host)
	if err := f.strike(c, ctx, host); err != nil {
		return "", fmt.Errorf("%s: %w", f.name, err)
	}
	lasts := time.Duration(c.rand.IntN(15000)) * time.Millisecond
	if c.rand.IntN(100) < 15 {
		lasts += 35 * time.Second
	}
	return fmt.Sprintf("%s on %s for %v", f.name, host, lasts), lab.Sleep(ctx, lasts)
}

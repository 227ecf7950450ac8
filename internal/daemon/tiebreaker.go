package daemon

import (
	"context"

	"linuxha/client"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/register/caller"
)

// callTiebreaker carries out the core's request off the loop.
func (l *coreRun) callTiebreaker(q tiebreaker.Request) {
	l.working.Go(func() {
		ctx, cancel := l.context()
		defer cancel()
		l.post(event.TiebreakerAnswered(l.tiebreaker.Call(ctx, q)))
	})
}

// testStore tests a store, which need not be the configured one, from this node.
func (d *Daemon) testStore(ctx context.Context, store *tiebreaker.Store) *client.TiebreakerTest {
	state, _ := d.State()
	found, err := caller.Probe(ctx, store, state.Origin())
	test := &client.TiebreakerTest{Node: d.settings.Node, Tested: true, Latency: found.Latency, Degraded: found.Degraded, Identity: found.Identity}
	if err != nil {
		test.Error = err.Error()
	}
	return test
}

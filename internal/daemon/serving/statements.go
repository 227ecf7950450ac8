package serving

import (
	"context"
	"slices"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/view/health"
)

// keepStating has this node's heartbeats say what its clients get, as far as the log cannot. It also
// records that for the availability history.
func (sv *Serving) keepStating(ctx context.Context) {
	var stated []heartbeat.Address
	samples := sampler{sv: sv}
	for {
		changed := sv.Daemon.Changed()
		var flags []heartbeat.Address
		for _, id := range sv.addressesWithoutGateway() {
			flags = append(flags, heartbeat.NoGatewayFor(id))
		}
		for _, name := range sv.runner.Preparing() {
			flags = append(flags, heartbeat.StillServes(name))
		}
		state, local := sv.Daemon.State()
		if !local.CanCommit() {
			flags = append(flags, health.Statements(sv.View())...)
		}
		if !slices.Equal(flags, stated) {
			stated = flags
			sv.Daemon.Notify(event.Stated{Flags: flags})
		}
		samples.sample(state, local, flags)
		select {
		case <-ctx.Done():
			return
		case <-sv.runner.PreparingChanged():
		case <-changed: // The core refreshes its view at least every heartbeat, or twice a second.
		}
	}
}

package daemon

import (
	"slices"
	"time"

	"linuxha/internal/core/event"
)

// granted implements plugin.Host.Granted. A node is quorate only while it leads or holds a lease.
func (d *Daemon) granted(op event.Operation) bool {
	state, local := d.State()
	g := state.GrantFor(op.Instance, local.Node)
	return local.Quorate && !local.Behind && g != nil && slices.Contains(g.Holders, local.Incarnation) &&
		!slices.Contains(state.LeftAlone(local.Node, time.Now()).Instances, g.Instance)
}

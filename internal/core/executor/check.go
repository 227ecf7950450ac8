package executor

import (
	"cmp"
	"time"

	"linuxha/internal/core/event"
)

// recheck is how often the configuration is read again for a resource that it does not monitor.
const recheck = time.Minute

// CheckUnmonitored stands in for the monitors that only a leader can order. A node without quorum
// would otherwise report a resource as running for ever if contact ended during its start, or
// if the daemon has restarted since. intervals returns those of the configuration, by resource.
func (x *Executor) CheckUnmonitored(now event.Time, intervals func() map[string]time.Duration) {
	if x.monitorsRest() {
		return
	}
	var configured map[string]time.Duration
	for _, r := range x.resources {
		active := r.role >= started && r.last.Action != "migrate_to"
		if !active || len(r.recurring)+len(r.running)+len(r.queue) > 0 || now.Mono < r.checkAt {
			continue
		}
		if configured == nil {
			configured = intervals()
		}
		every, due := configured[r.last.Resource], r.checkAt > 0
		r.checkAt = now.Mono + cmp.Or(every, recheck)
		if due && every > 0 {
			x.run(now, r, &running{op: r.derive("monitor", 0), kind: checking})
		}
	}
}

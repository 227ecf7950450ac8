package daemon

import "linuxha/internal/core/event"

// replicaReports returns nothing without quorum, because the other nodes' reports are then outdated.
func (d *Daemon) replicaReports() []event.Replica {
	if _, local := d.State(); local.Quorate {
		return local.Replicas
	}
	return nil
}

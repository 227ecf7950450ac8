package status

import (
	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

const lagUnknown = "its lag is unknown"

// lagsBeyond returns why a node's copy of a database may lack more than some bytes of WAL, or "".
// unknown is true if the only reason is that the lag has not been measured.
func (v *View) lagsBeyond(d *client.Database, node string, limit uint64) (why string, unknown bool) {
	if d.Primary == node || d.Primary == "" && !v.outdated() { // nothing is written during a failover
		return "", false
	}
	written := v.replicaOn(d, d.Primary).Report.Position.Offset
	if v.outdated() || written == 0 {
		return lagUnknown, true
	}
	received := v.replicaOn(d, node).Report.Position.Offset
	lag, known := written-min(written, received), received != 0
	for _, c := range d.Copies {
		if c.Node == node && c.State == client.CopyStreaming { // the primary has read both positions at once
			lag, known = c.Lag, true
		}
	}
	if !known { // a new daemon has yet to inspect its copy
		return lagUnknown, true
	}
	if lag > limit {
		return "it is " + Size(lag) + " behind", false
	}
	return "", false
}

// replicaOn returns a node's report on its copy, which may be empty.
func (v *View) replicaOn(d *client.Database, node string) event.Replica {
	for _, r := range v.Local.Replicas {
		if r.Node == node && cluster.ConfiguredID(r.Resource) == d.Resource {
			return r
		}
	}
	return event.Replica{}
}

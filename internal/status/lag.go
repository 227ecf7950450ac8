package status

import (
	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/replication"
)

// LagsBeyond returns why a node's copy of a database may lack more than some bytes of WAL, or "".
func (v *View) LagsBeyond(d *client.Database, node string, limit uint64) string {
	if d.Primary == node || d.Primary == "" && v.Current() { // nothing is written during a failover
		return ""
	}
	written := v.reportOf(d, d.Primary).Position.Offset
	if !v.Current() || written == 0 {
		return "its lag is unknown"
	}
	lag := written - min(written, v.reportOf(d, node).Position.Offset)
	for _, c := range d.Copies {
		if c.Node == node && c.State == client.CopyStreaming { // the primary has read both positions at once
			lag = c.Lag
		}
	}
	if lag > limit {
		return "it is " + Size(lag) + " behind"
	}
	return ""
}

// reportOf returns a node's report on its copy, which may be empty.
func (v *View) reportOf(d *client.Database, node string) replication.Report {
	for _, r := range v.Local.Replicas {
		if r.Node == node && cluster.ConfiguredID(r.Resource) == d.Resource {
			return r.Report
		}
	}
	return replication.Report{}
}

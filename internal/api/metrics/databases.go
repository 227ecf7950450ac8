package metrics

import "linuxha/client"

func (s *scrape) databases() {
	var (
		writable      = s.gauge("ha_database_writable", "Whether a database is known to take commits.", "database")
		protected     = s.gauge("ha_database_protected", "Whether a replica could be promoted without loss if the primary's host failed now.", "database")
		confirmations = s.gauge("ha_database_confirmations", "How many replicas must have a commit before it is acknowledged; 0: the primary commits alone.", "database")
		epoch         = s.gauge("ha_database_epoch", "A number that grows with each promotion.", "database")
		state         = s.gauge("ha_database_copy_state", "1 for the state of a node's copy, such as primary, streaming or rebuilding.", "database", "node", "state")
		confirms      = s.gauge("ha_database_copy_confirms", "Whether a replica's confirmation of a commit counts.", "database", "node")
		lag           = s.gauge("ha_database_copy_lag_bytes", "The WAL that a replica has yet to replay; absent unless it is streaming.", "database", "node")
		progress      = s.gauge("ha_database_copy_progress_ratio", "How far a rewind or rebuild has come; absent if that is unknown.", "database", "node")
		unarchived    = s.gauge("ha_database_copy_unarchived_files", "The complete WAL files that a node has yet to archive.", "database", "node")
		diskUsed      = s.gauge("ha_database_copy_disk_used_ratio", "How full the fullest file system of a copy is; absent if that is unknown.", "database", "node")
	)
	for _, d := range s.status.Databases {
		writable(truth(d.State == client.DatabaseServing), d.ID)
		protected(truth(d.Protected), d.ID)
		confirmations(float64(d.Confirmations), d.ID)
		epoch(float64(d.Epoch), d.ID)
		for _, c := range d.Copies {
			state(1, d.ID, c.Node, string(c.State))
			confirms(truth(c.Confirms), d.ID, c.Node)
			if c.State == client.CopyStreaming {
				lag(float64(c.Lag), d.ID, c.Node)
			}
			if c.State != client.CopyUnknown {
				unarchived(float64(c.Unarchived), d.ID, c.Node)
			}
			if c.DiskUsed > 0 {
				diskUsed(float64(c.DiskUsed)/100, d.ID, c.Node)
			}
			if c.Total > 0 {
				progress(min(1, float64(c.Done)/float64(c.Total)), d.ID, c.Node)
			}
		}
	}
}

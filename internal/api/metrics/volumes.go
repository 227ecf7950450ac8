package metrics

import "linuxha/client"

func (s *scrape) volumes() {
	var (
		current  = s.gauge("ha_volume_current_copies", "How many copies of a volume have every acknowledged write.", "volume")
		frozen   = s.gauge("ha_volume_frozen", "Whether the writes to a volume wait for the exclusion of a lost copy.", "volume")
		state    = s.gauge("ha_volume_copy_state", "1 for the state of a node's copy: current, synchronising, stale, set-aside or missing.", "volume", "node", "state")
		primary  = s.gauge("ha_volume_copy_primary", "Whether a node's copy is the one that may be written.", "volume", "node")
		fault    = s.gauge("ha_volume_copy_fault", "1 for the fault of a node's copy: failed, disk-hangs, diverged or unprepared; absent without one.", "volume", "node", "fault")
		progress = s.gauge("ha_volume_copy_progress_ratio", "How far the resync of a copy has come; absent unless it is synchronising.", "volume", "node")
	)
	for _, v := range s.status.Volumes {
		currentCopies := 0
		for _, c := range v.Copies {
			state(1, v.ID, c.Node, string(c.State))
			primary(truth(c.Node == v.Primary), v.ID, c.Node)
			if c.Fault != "" {
				fault(1, v.ID, c.Node, string(c.Fault))
			}
			switch c.State {
			case client.VolumeCopyCurrent:
				currentCopies++
			case client.VolumeCopySynchronising:
				progress(float64(c.Percent)/100, v.ID, c.Node)
			}
		}
		current(float64(currentCopies), v.ID)
		frozen(truth(v.Frozen), v.ID)
	}
}

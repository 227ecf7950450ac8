package migrate

import (
	"fmt"

	"linuxha/internal/cluster"
)

// parkHA keeps the resources, because ha would have to stop removed ones.
func (r *run) parkHA() error {
	return await(r.ctx, briefly, func() error { // another change may come in between
		state, err := r.state()
		if err != nil || len(state.Config.Resources) == 0 {
			return err
		}
		paused := withMaintenance(&state.Config, true)
		_, err = r.configure(cluster.ConfigChange{Base: state.Revision, Config: *paused, Park: true, Note: "handed back to Pacemaker"})
		return err
	})
}

// lostSettings reports what an interrupted command of version 0.6 has removed from the configuration.
func (m *Migration) lostSettings() []string {
	if len(m.record.Parked) == 0 || m.state.Agreed().Fencing {
		return nil
	}
	return []string{fmt.Sprintf("version 0.6 has turned off ha's fencing, and removed its options and alerts; 'ha config diff %d' shows what to restore", m.record.Parked[0].Revision)}
}

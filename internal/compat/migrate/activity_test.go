package migrate

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/compat/migrate/steps"
)

func TestTheLastActiveManagerHasTheRecords(t *testing.T) {
	type activity = client.ManagerActivity
	var (
		paused = activity{Version: 11, Managed: 9}
		behind = activity{Version: 9, Manages: true}
		active = activity{Version: 12, Manages: true}
		was    = activity{Version: 13, Managed: 12}
	)
	for _, c := range []struct {
		stored        steps.Phase
		ha, pacemaker activity
		want          steps.Phase
		err           error
	}{
		{steps.Loading, paused, active, steps.Loading, nil},
		{steps.Loading, behind, paused, steps.Loading, nil},
		{steps.Loading, active, was, steps.Switching, nil},
		{steps.Loading, was, paused, steps.Switching, nil},
		{steps.Releasing, was, paused, steps.Switching, nil},
		{steps.Returning, active, behind, steps.Returning, nil},
		{steps.Returning, was, active, steps.Releasing, nil},
		{steps.Returning, paused, was, steps.Releasing, nil},
		{steps.Switching, paused, was, steps.Releasing, nil},
		{steps.Switching, was, was, steps.Switching, errBothHave},
		{steps.Loading, active, active, steps.Loading, errBothManage},
	} {
		m := Migration{record: client.HandoverRecord{Phase: string(c.stored), SinceRevision: 10, SinceEpoch: 10}}
		views := []*client.HandoverView{{HA: c.ha, Pacemaker: c.pacemaker}, {HA: behind, Pacemaker: behind}}
		if got, err := actualPhase(m.record, views...); got != c.want || err != c.err {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
		if err := m.checkRecord(views...); (err == nil) != (c.want == c.stored && c.err == nil) {
			t.Errorf("%+v: a running command gets %v", c, err)
		}
	}
}

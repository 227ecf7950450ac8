package migrate

import (
	"errors"

	"linuxha/client"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
)

// The current records are those of the manager that was last out of maintenance. The stored phase
// names that manager only until an administrator ends a maintenance by hand.

var (
	errBothManage = errors.New("neither Pacemaker nor ha is in maintenance; put the one that should not manage the services in maintenance, and repeat the command")
	errBothHave   = errors.New("both Pacemaker and ha have been out of maintenance since the interruption, so it is unknown whose records of the replicas are current; " +
		"end the maintenance of the one that managed the services last, and repeat the command")
	errResumed = errors.New("a maintenance was ended by hand while this command ran")
)

// actualPhase corrects a record's phase by what the nodes have seen since it was written.
func actualPhase(r client.HandoverRecord, views ...*client.HandoverView) (steps.Phase, error) {
	ha, pacemaker := activities(r, views)
	withHA, withPacemaker, both := ha.Manages, pacemaker.Manages, errBothManage
	if !withHA && !withPacemaker {
		withHA, withPacemaker, both = ha.Managed > r.SinceRevision, pacemaker.Managed > r.SinceEpoch, errBothHave
	}
	p := steps.Phase(r.Phase)
	switch {
	case withHA && withPacemaker:
		return p, both
	case withHA && p != steps.Returning:
		return steps.Switching, nil
	case withPacemaker && p != steps.Loading:
		return steps.Releasing, nil
	}
	return p, nil
}

// activities combines the nodes' answers. A node that is behind says nothing about the present.
func activities(r client.HandoverRecord, views []*client.HandoverView) (ha, pacemaker client.ManagerActivity) {
	if steps.Phase(r.Phase).Unfinished() { // otherwise either cluster may have been rebuilt since
		ha.Version, pacemaker.Version = r.SinceRevision, r.SinceEpoch
	}
	merge := func(all *client.ManagerActivity, one client.ManagerActivity) {
		if one.Version > all.Version || one.Version == all.Version && one.Manages {
			all.Version, all.Manages = one.Version, one.Manages
		}
		all.Managed = max(all.Managed, one.Managed)
	}
	for _, v := range views {
		merge(&ha, v.HA)
		merge(&pacemaker, v.Pacemaker)
	}
	return ha, pacemaker
}

// checkRecord fails if the command's record no longer holds.
func (m *Migration) checkRecord(views ...*client.HandoverView) error {
	if views[0].Record.Serial > m.record.Serial {
		return host.ErrSuperseded
	}
	if !m.Phase().Unfinished() {
		return nil
	}
	actual, err := actualPhase(m.record, views...)
	if err == nil && actual != m.Phase() {
		return errResumed
	}
	return err
}

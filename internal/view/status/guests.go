package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
)

// describeGuest adds what the nodes have reported about a guest and its migrations.
func (v *View) describeGuest(r *client.Resource, now time.Time) {
	source, target := v.State.MigrationOf(r.ID)
	frozen := v.State.Frozen(r.ID)
	instanceOn := func(node string) int {
		return slices.IndexFunc(r.On, func(i client.Instance) bool { return i.Node == node && !i.Unknown })
	}
	for i := range v.State.Members {
		m := &v.State.Members[i]
		c := m.Condition(r.ID)
		if x := c.Migrated; x != nil && instanceOn(x.Target) >= 0 && (r.Migrated == nil || x.Ended.After(r.Migrated.Ended)) {
			r.Migrated = &client.Migrated{Source: m.Name, Target: x.Target, Ended: x.Ended.UTC(), Duration: x.Duration, Pause: x.Pause}
		}
		here := instanceOn(m.Name)
		if here < 0 {
			continue
		}
		guest := &r.On[here]
		guest.Paused, guest.Unwatched = c.Paused, c.Unwatched
		if frozen {
			guest.Paused, guest.Failed = true, cmp.Or(guest.Failed, client.FailedHandover)
		}
		if x := c.Migrating; x != nil && v.Quorate && m.Name == source && x.Target == target {
			r.Migration = &client.Migration{Source: source, Target: target, Done: x.Done, Total: x.Total}
			r.Migration.Summary = progress(r.Migration, c.Unwatched != "")
		}
		for _, d := range m.Declines(now) {
			if d.Resource == r.ID {
				r.Declined = append(r.Declined, client.DeclinedMigration{Source: m.Name, Target: d.Target, Reason: d.Reason, At: d.At.UTC()})
			}
		}
	}
}

// progress describes a migration. Its data passes through libvirt, so it stalls with that.
func progress(x *client.Migration, stalled bool) string {
	switch {
	case x.Total == 0:
		return "migrating to " + x.Target
	case stalled:
		return fmt.Sprintf("migrating to %s: stalled at %d %% of %s", x.Target, x.Percent(), Size(x.Total))
	}
	return fmt.Sprintf("migrating to %s: %d %% of %s", x.Target, x.Percent(), Size(x.Total))
}

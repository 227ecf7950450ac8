package speaker

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/vrrp"
)

// failedNotification stands until the same command succeeds for the same state, or a cleanup.
type failedNotification struct {
	notification
	resource, ending string
}

func (set *Set) recorderFor(resource string) func(notification, error) {
	return func(n notification, err error) {
		set.mu.Lock()
		set.failed = slices.DeleteFunc(set.failed, func(f failedNotification) bool {
			return f.resource == resource && f.parameter == n.parameter && f.line == n.line && f.state == n.state
		})
		if err != nil {
			set.failed = append(set.failed, failedNotification{n, resource, spawn.Ending(err, notifyTimeout)})
		}
		set.mu.Unlock()
		set.host.NoteFinding()
	}
}

// NotifyFailures returns the most important failure of each resource that has one.
func (set *Set) NotifyFailures() map[string]cluster.NotifyFailure {
	set.mu.Lock()
	defer set.mu.Unlock()
	worst := map[string]cluster.NotifyFailure{}
	for _, f := range set.failed {
		if !worst[f.resource].AsMaster {
			worst[f.resource] = cluster.NotifyFailure{Text: fmt.Sprintf("%s %s in the state %s", f.parameter, f.ending, f.state), AsMaster: f.state == vrrp.Master}
		}
	}
	return worst
}

// ForgetNotifyFailures forgets those of a resource.
func (set *Set) ForgetNotifyFailures(resource string) {
	set.mu.Lock()
	defer set.mu.Unlock()
	set.failed = slices.DeleteFunc(set.failed, func(f failedNotification) bool { return f.resource == resource })
}

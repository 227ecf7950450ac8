package systemd

import (
	"maps"
	"slices"
)

// WithoutProcess returns the running resources whose unit has neither a process nor parts.
func (a *Agent) WithoutProcess() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Keys(a.withoutProcess))
}

// noteProcesses records that for a resource. s is nil if the resource does not run.
func (a *Agent) noteProcesses(resource string, s service) {
	lacks := len(s) == 1 && s[0].isEmptyWrapper()
	a.mu.Lock()
	defer a.mu.Unlock()
	if lacks {
		a.withoutProcess[resource] = true
	} else {
		delete(a.withoutProcess, resource)
	}
}

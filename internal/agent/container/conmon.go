package container

import (
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// followConmon has conmon watched from the first result that shows its container running, and names
// it in a failure that its death has caused.
func (a *Agent) followConmon(op event.Operation, result event.Result) event.Result {
	died, watched := a.conmons.Load(op.Name)
	switch ok := result.Code == cluster.CodeOK; {
	case op.Action == "stop":
		a.conmons.Delete(op.Name)
	case ok && (op.Action == "start" || op.Action == "monitor" && !watched):
		died := new(atomic.Bool)
		a.conmons.Store(op.Name, died)
		go a.watchConmon(op.Name, a.process.Latest(op.Name), died)
	case !ok && op.Action == "monitor" && watched && died.(*atomic.Bool).Load():
		result.Reason = "conmon, which supervises the container, has died"
	}
	return result
}

// exitTime is how long podman may take to exit after conmon and the container have.
const exitTime = 2 * time.Second

// watchConmon kills podman if conmon has died. podman would wait 20 s for an exit status that
// nobody writes any more. The stop that follows ends the container in the usual way.
func (a *Agent) watchConmon(instance string, client *spawn.Process, died *atomic.Bool) {
	if client == nil {
		return
	}
	conmon := a.findConmon(instance) // nil if it has died while no daemon was running
	if conmon != nil {
		defer conmon.Forget()
		select {
		case <-a.life.Done():
			return
		case <-conmon.Done():
		}
	}
	patience := exitTime
	switch pid, service, alive := firstProcess(filepath.Join(a.run, nameOf(instance)+".pid")); {
	case conmon == nil && (alive || pid == 0):
		return // nothing shows a failure
	case alive && service == instance:
		patience = 0
	}
	select {
	case <-a.life.Done():
	case <-client.Done():
	case <-time.After(patience):
		died.Store(true)
		client.Signal(syscall.SIGKILL) // otherwise it exits by itself
	}
}

// findConmon returns that of an instance, or nil. Those of 'podman exec' are in other cgroups.
func (a *Agent) findConmon(instance string) *spawn.Process {
	for _, id := range spawn.Search(a.boot, func(name string) bool { return name == "conmon" }, func(args []string) bool { return slices.Contains(args, nameOf(instance)) }) {
		if service, _ := spawn.ServiceOf(id.PID); service == instance {
			p, _ := spawn.Find(id, a.boot) // without it, podman's own exit reports the failure
			return p
		}
	}
	return nil
}

package vm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// qemu is the process of a guest.
type qemu struct {
	*spawn.Process
	uuid string
}

// activity returns a text that changes whenever a virtual CPU has run. QEMU can pause a guest
// while libvirt is not there to notice it.
func (q *qemu) activity() (text string) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", q.PID)) // the pattern is valid
	for _, thread := range threads {
		if name, _ := os.ReadFile(thread + "/comm"); strings.Contains(string(name), "CPU") { // such as "CPU 0/KVM"
			times, _ := os.ReadFile(thread + "/schedstat")
			text += string(times)
		}
	}
	return text
}

// lastRun returns a function that samples the activity, and tells when it last changed. Where the
// kernel does not tell, the guest counts as running.
func (q *qemu) lastRun() func() time.Time {
	activity, ran := q.activity(), time.Now()
	return func() time.Time {
		if now := q.activity(); now != activity || now == "" {
			activity, ran = now, time.Now()
		}
		return ran
	}
}

// search returns the records for the QEMU processes that may be a resource's: those with the UUID
// of its record, of its definition, or of a guest that has its mark. It does not ask libvirt.
func (a *Agent) search(resource, definition string) ([]record, error) {
	var uuids []string
	if rec, known := a.records.Get(resource); known {
		uuids = append(uuids, rec.UUID)
	}
	if domain, err := builtin.ParseDomain(definition); err == nil {
		uuids = append(uuids, domain.UUID)
		a.lastUUIDs.Store(resource, domain.UUID)
	}
	last, _ := a.lastUUIDs.Load(resource)
	saved, err := a.savedStates()
	if err != nil {
		return nil, err
	}
	for uuid, s := range saved {
		if s.mark.Resource == resource || s.mark.Resource == "" && uuid == last {
			uuids = append(uuids, uuid)
		}
	}
	// A copied definition must not claim another resource's guest. A renamed resource does take its own.
	uuids = slices.DeleteFunc(uuids, func(uuid string) bool {
		owner := saved[uuid].mark.Resource
		return owner != resource && a.host.Configured(owner)
	})
	slices.Sort(uuids)
	var found []record
	for _, uuid := range slices.Compact(uuids) {
		for _, id := range a.processesOf(uuid) {
			found = append(found, record{UUID: uuid, Process: id})
		}
	}
	return found, nil
}

// processesOf returns the QEMU processes that have a UUID.
func (a *Agent) processesOf(uuid string) []spawn.ID {
	isQEMU := func(name string) bool { return strings.Contains(name, "qemu") || strings.Contains(name, "kvm") }
	hasUUID := func(args []string) bool {
		i := slices.Index(args, "-uuid")
		return i >= 0 && i+1 < len(args) && args[i+1] == uuid
	}
	return spawn.Search(a.host.Boot, isQEMU, hasUUID)
}

// find returns a guest's process, or nil if it has none. From then on it is recorded and watched.
func (a *Agent) find(g *guest, definition string) (*qemu, error) {
	a.mu.Lock()
	q := g.qemu
	a.mu.Unlock()
	if q != nil && q.Alive() {
		return q, nil
	}
	candidates, err := a.search(g.name, definition)
	if err != nil {
		return nil, err
	}
	if rec, known := a.records.Get(g.name); known {
		candidates = slices.Insert(candidates, 0, rec)
	}
	for _, rec := range candidates {
		p, err := spawn.Find(rec.Process, a.host.Boot)
		if err != nil {
			return nil, err
		}
		if p != nil {
			q = &qemu{p, rec.UUID}
			return q, a.watch(g, q, rec)
		}
	}
	return nil, nil
}

// watch records a guest's process, and reports its end.
func (a *Agent) watch(g *guest, q *qemu, rec record) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.life.Err(); err != nil {
		q.Forget()
		return err
	}
	if err := a.records.Put(g.name, rec); err != nil {
		// A stop must work with a full run directory, and the mark identifies the guest as well.
		a.host.Log.Error("cannot record the process of a guest", "resource", g.name, "error", err)
	}
	g.qemu, g.ending, g.condition.Migrated, g.condition.FrozenSince = q, false, nil, time.Time{}
	a.watchers.Go(func() {
		select {
		case <-a.life.Done():
			q.Forget()
			return
		case <-q.Done():
		}
		a.mu.Lock()
		news := g.qemu == q && !g.ending
		if g.qemu == q {
			g.qemu, g.condition.Paused, g.condition.PausedFor, g.condition.Unwatched, g.condition.Fault = nil, false, "", "", ""
		}
		a.mu.Unlock()
		if news {
			a.host.Notify(event.ResourceNotice{Name: g.name, Reason: ended(q.PID)})
		}
	})
	a.watchers.Go(func() { a.keepPreserving(g, q) })
	a.subscribe.Do(func() { a.watchers.Go(a.followEvents) })
	return nil
}

func ended(pid int) string { return fmt.Sprintf("QEMU process %d has ended", pid) }

// expectEnd sets whether the end of a guest's process is intended.
func (a *Agent) expectEnd(g *guest, expected bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	g.ending = expected
}

// await reports whether the process ends within a time.
func (q *qemu) await(ctx context.Context, limit time.Duration) bool {
	select {
	case <-q.Done():
	case <-ctx.Done():
	case <-time.After(limit):
	}
	return !q.Alive()
}

// powerOff ends a guest's process, and returns when it is gone.
func (a *Agent) powerOff(ctx context.Context, g *guest, q *qemu, flushTime time.Duration) error {
	a.expectEnd(g, true)
	// As 'virsh destroy' does, but without libvirt: on SIGTERM, QEMU flushes its disks and exits.
	if err := q.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	if !q.await(ctx, flushTime) && ctx.Err() == nil {
		if err := q.Signal(syscall.SIGKILL); err != nil {
			return err
		}
	}
	select {
	case <-q.Done():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("QEMU process %d does not end; its storage may hang", q.PID)
	}
}

// forget removes the record of a guest that has no process.
func (a *Agent) forget(g *guest) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	g.condition.FrozenSince = time.Time{}
	return a.records.Remove(g.name)
}

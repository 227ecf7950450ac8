package vm

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// stopPatience is how long a stop waits for a step that it can do without.
const stopPatience = 2 * time.Second

// preserve sees to it that the end of a guest's process loses neither its TPM nor its current disks.
func (a *Agent) preserve(ctx context.Context, g *guest, q *qemu) {
	g.inTurn(ctx, func() {
		a.examine(ctx, g, q)
		a.recordDisks(ctx, g)
	})
}

// inTurn keeps an older view of the disks from replacing a newer one. It gives up when ctx ends.
func (g *guest) inTurn(ctx context.Context, call func()) {
	select {
	case g.preserving <- struct{}{}:
		defer func() { <-g.preserving }()
		call()
	case <-ctx.Done():
	}
}

// examine notes the disks of a running guest, and holds its TPM.
func (a *Agent) examine(ctx context.Context, g *guest, q *qemu) {
	a.ask(ctx, func(s *session) error { // a monitor reports the error
		live, err := s.DomainGetXMLDesc(domainOf(q.uuid), 0)
		if err != nil || !q.Alive() { // libvirt then returns an inactive definition
			return err
		}
		a.noteDisks(g, q, live)
		if err := s.holdTPM(q.uuid, g.name, live); err != nil {
			a.host.Log.Error("cannot keep libvirt from deleting a guest's TPM at its stop", "resource", g.name, "error", err)
		}
		return nil
	})
}

// noteDisks brings the local record of a guest's disks up to date.
func (a *Agent) noteDisks(g *guest, q *qemu, live string) {
	if domain, err := builtin.ParseDomain(live); err == nil {
		a.mu.Lock()
		g.statusFile = domain.Name + ".xml"
		a.mu.Unlock()
	}
	rec, _ := a.records.Get(g.name)
	if disks, err := currentDisks(live, rec.Disks, a.recordedDisks(q.uuid)); err == nil && !slices.EqualFunc(disks, rec.Disks, cluster.GuestDisk.Equal) {
		a.amend(g, func(rec *record) { rec.Disks = disks })
	}
}

// keepPreserving calls preserve after each change, for as long as the process lives.
func (a *Agent) keepPreserving(g *guest, q *qemu) {
	for {
		a.preserve(a.life, g, q)
		select {
		case <-g.changed:
		case <-q.Done():
			return
		case <-a.life.Done():
			return
		}
	}
}

func (g *guest) mayHaveChanged() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

// watchStatusFiles follows them until it is canceled or the agent is closed.
func (a *Agent) watchStatusFiles() context.CancelFunc {
	ctx, cancel := context.WithCancel(a.life)
	if err := a.followStatusFiles(ctx); err != nil {
		a.host.Log.Warn("a guest's snapshot is noticed only by its next monitor", "error", err)
	}
	return cancel
}

// followStatusFiles notices when libvirt saves the state of a guest, because a snapshot has no event.
// If that fails, the next monitor finds the change.
func (a *Agent) followStatusFiles(ctx context.Context) error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return err
	}
	events := os.NewFile(uintptr(fd), "inotify")
	_, err = unix.InotifyAddWatch(fd, filepath.Join(a.libvirt, "qemu"), unix.IN_MOVED_TO)
	if context.AfterFunc(ctx, func() { events.Close() }); err != nil {
		return err
	}
	go func() {
		for buffer, n := make([]byte, 4096), 0; ; {
			// All guests at first. A name that only ends alike costs a needless look.
			for _, g := range a.watched(func(g *guest) bool { return n == 0 || bytes.Contains(buffer[:n], []byte(g.statusFile)) }) {
				g.mayHaveChanged()
			}
			if n, _ = events.Read(buffer); n == 0 {
				return
			}
		}
	}()
	return nil
}

package vm

import (
	"time"

	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// followEvents has guests monitored whenever libvirt reports a change, goes away or returns. It
// runs from the first guest until the agent is closed, and connects only while there is a guest.
func (a *Agent) followEvents() {
	all := func(*guest) bool { return true }
	// This outlasts a session: a restarted libvirt takes snapshots before the next one begins.
	unwatch := a.watchStatusFiles()
	for again := true; again; again = cadence.Sleep(a.life, time.Second) {
		if a.watched(all) == nil {
			continue
		}
		if s, err := a.connect(a.life); err == nil {
			unwatch() // the directory may be a new one
			unwatch = a.watchStatusFiles()
			a.follow(s)
			a.notice("the connection to libvirt has ended", all)
		}
	}
}

// follow returns when the session ends.
func (a *Agent) follow(s *session) {
	defer s.close()
	for _, kind := range []libvirt.DomainEventID{libvirt.DomainEventIDLifecycle, libvirt.DomainEventIDWatchdog, libvirt.DomainEventIDReboot} {
		var events <-chan any
		if s.briefly(func() (err error) { events, err = s.SubscribeEvents(s.ctx, kind, nil); return err }) != nil {
			return
		}
		go func() {
			for e := range events {
				a.handle(e)
			}
		}()
	}
	a.notice("libvirt is back", func(g *guest) bool { return g.condition.Unwatched != "" })
	<-s.ctx.Done()
}

func (a *Agent) handle(e any) {
	switch e := e.(type) {
	case *libvirt.DomainEventCallbackWatchdogMsg:
		switch libvirt.DomainEventWatchdogAction(e.Msg.Action) {
		case libvirt.DomainEventWatchdogReset, libvirt.DomainEventWatchdogPoweroff:
			a.fail(e.Msg.Dom, watchdogFired)
		case libvirt.DomainEventWatchdogPause: // the failure counts once the guest is resumed
			a.note(e.Msg.Dom, watchdogFired, func(rec *record) { rec.Failure, rec.Waits = watchdogFired, cluster.PausedForWatchdog })
		default:
			a.expectReboot(e.Msg.Dom, watchdogFired)
		}
	case *libvirt.DomainEventCallbackRebootMsg:
		a.note(e.Msg.Dom, "the guest has rebooted", func(rec *record) { rec.Fault = "" })
	case *libvirt.DomainEventCallbackLifecycleMsg:
		switch libvirt.DomainEventType(e.Msg.Event) {
		case libvirt.DomainEventCrashed:
			if e.Msg.Detail == int32(libvirt.DomainEventCrashedCrashloaded) {
				a.expectReboot(e.Msg.Dom, crashed)
			} else {
				a.fail(e.Msg.Dom, crashed)
			}
		case libvirt.DomainEventSuspended, libvirt.DomainEventPmsuspended:
			a.notice("the guest was paused", func(g *guest) bool { return g.is(e.Msg.Dom) && !g.starting && !g.ending })
		case libvirt.DomainEventResumed, libvirt.DomainEventStarted:
			for _, g := range a.watched(func(g *guest) bool { return g.is(e.Msg.Dom) }) {
				a.amend(g, func(rec *record) { rec.Waits = "" })
			}
			a.notice("the guest was resumed", func(g *guest) bool { return g.is(e.Msg.Dom) && g.condition.Paused })
		}
	}
}

// fail makes a guest's monitors fail until it is stopped.
func (a *Agent) fail(domain libvirt.Domain, reason string) {
	a.note(domain, reason, func(rec *record) { rec.Failure = reason })
}

// expectReboot gives a guest time to handle a fault by itself. Another fault does not extend it.
func (a *Agent) expectReboot(domain libvirt.Domain, reason string) {
	a.note(domain, reason, func(rec *record) {
		if rec.Fault == "" {
			rec.Fault, rec.FaultAt = reason, sinceBoot()
		}
	})
}

// note changes a guest's record, and has it monitored at once.
func (a *Agent) note(domain libvirt.Domain, reason string, change func(*record)) {
	for _, g := range a.watched(func(g *guest) bool { return g.is(domain) }) {
		a.amend(g, change)
		a.host.Notify(event.ResourceNotice{Name: g.name, Reason: reason})
	}
}

// notice has the matching guests monitored at once.
func (a *Agent) notice(reason string, match func(*guest) bool) {
	for _, g := range a.watched(match) {
		a.host.Notify(event.ResourceNotice{Name: g.name, Reason: reason})
	}
}

// watched returns the matching guests among those that have a process.
func (a *Agent) watched(match func(*guest) bool) (found []*guest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, g := range a.guests {
		if g.qemu != nil && a.life.Err() == nil && match(g) {
			found = append(found, g)
		}
	}
	return found
}

func (g *guest) is(domain libvirt.Domain) bool { return domainOf(g.qemu.uuid).UUID == domain.UUID }

package vm

import (
	"github.com/digitalocean/go-libvirt"

	"linuxha/internal/core/event"
)

// followEvents has guests monitored whenever libvirt reports a change, goes away or returns. It
// ends with the agent, or when there is neither a guest nor a libvirt.
func (a *Agent) followEvents() {
	for {
		if s, err := a.connect(a.life); err == nil {
			a.follow(s)
			a.noticeAll("the connection to libvirt has ended")
		}
		a.mu.Lock()
		a.subscribed = a.life.Err() == nil && len(a.watched()) > 0
		again := a.subscribed
		a.mu.Unlock()
		if !again || !sleep(a.life, 4*retryPause) {
			return
		}
	}
}

// follow returns when the session ends.
func (a *Agent) follow(s *session) {
	defer s.close()
	for _, kind := range []libvirt.DomainEventID{libvirt.DomainEventIDLifecycle, libvirt.DomainEventIDWatchdog} {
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
	a.noticeAll("libvirt is available")
	<-s.ctx.Done()
}

func (a *Agent) handle(e any) {
	var domain libvirt.Domain
	var failure string
	switch e := e.(type) {
	case *libvirt.DomainEventCallbackWatchdogMsg:
		domain, failure = e.Msg.Dom, watchdogFired
	case *libvirt.DomainEventCallbackLifecycleMsg:
		if domain = e.Msg.Dom; e.Msg.Event == int32(libvirt.DomainEventCrashed) {
			failure = crashed
		}
	}
	a.mu.Lock()
	watched := a.watched()
	a.mu.Unlock()
	for g, q := range watched {
		if domainOf(q.uuid).UUID != domain.UUID {
			continue
		}
		if failure != "" {
			a.amend(g, func(rec *record) { rec.Failure = failure })
		}
		a.host.Notices(event.ResourceNotice{Name: g.name, Reason: "libvirt reports a change"})
	}
}

func (a *Agent) noticeAll(reason string) {
	a.mu.Lock()
	watched := a.watched()
	a.mu.Unlock()
	for g := range watched {
		a.host.Notices(event.ResourceNotice{Name: g.name, Reason: reason})
	}
}

// watched returns the guests that have a process. The caller holds the mutex.
func (a *Agent) watched() map[*guest]*qemu {
	all := map[*guest]*qemu{}
	for _, g := range a.guests {
		if g.qemu != nil && a.life.Err() == nil {
			all[g] = g.qemu
		}
	}
	return all
}

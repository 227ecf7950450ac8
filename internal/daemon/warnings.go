package daemon

import (
	"context"
	"net"
	"syscall"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/health"
)

// Warnings are the problems that only this daemon can see.
func (d *Daemon) Warnings() []client.Warning { return health.OfHost(d.hostFacts()) }

// hostFacts measures this host.
func (d *Daemon) hostFacts() *health.Host {
	state, local := d.State()
	h := &health.Host{Node: d.settings.Node, Now: time.Now(), State: state, Local: local, Links: d.settings.Links, LostLinks: d.lostLinks(local)}
	if o := d.outside.Load(); o != nil {
		h.Outside = o.describe(d.root)
		return h
	}
	if l := d.coreRun.Load(); l != nil {
		l.addHostFacts(h)
	}
	h.UnboundPorts = d.healthPorts.Failures()
	if found := d.managers.facts.Load(); found != nil {
		h.Managers = *found
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(d.root.path("var/lib/ha"), &disk); err == nil {
		h.DiskFree, h.DiskSize = disk.Bavail*uint64(disk.Bsize), disk.Blocks*uint64(disk.Bsize)
	}
	if r := d.refused.Load(); r != nil && persists(r.since, r.last) {
		host, _, _ := net.SplitHostPort(r.from)
		h.Refused = &health.Refused{Node: r.node, Address: host, Why: r.why}
	}
	keys := d.credentials.shared.Load()
	if h.RotatingKeys = len(keys.Ring.Keys) > 1; keys.Previous != nil {
		h.PreviousCA = d.root.Authority()
	}
	m := &d.measures
	m.drops.add(m.dropped.Swap(0))
	h.SyncDelay, h.LoopDelay, h.HeartbeatDelay, h.DropsHeartbeats = m.sync.recurring(), m.loop.recurring(), m.beat.recurring(), m.drops.recurring() > 0
	h.Certificate, h.Strangers = d.ownCertificate.describe(d.root, d.log), d.strangers.recent()
	return h
}

// persists reports whether something that repeats has gone on for a while, and has not ended.
func persists(since, last time.Time) bool {
	return time.Since(last) < asksAnew && last.Sub(since) > asksAnew/2
}

func (l *coreRun) addHostFacts(h *health.Host) {
	if beats := l.beats.Load(); beats != nil {
		l.d.measures.beat.add(beats.Delay())
		if f := beats.Foreign(); f != nil && persists(f.Since, f.Last) {
			l.d.strangers.beats(f.From.Unmap())
		}
		for _, x := range beats.BlackHoles() {
			h.BlackHoles = append(h.BlackHoles, health.BlackHole{Peer: x.Peer, Link: x.Link, Size: x.Size})
		}
	}
	if device := l.watchdog.Load(); device != nil {
		h.WatchdogTimeout = device.Timeout()
	}
	l.serving.AddHostFacts(h)
	h.PlanningError = l.schedule.recentFailure()
	l.addSpareFacts(h)
	h.GuardError = l.units.GuardError()
}

// tellTroubles has the troubles of this host logged when they begin and when they are over,
// so that every node shows them.
func (l *coreRun) tellTroubles() {
	ctx, cancel := l.context()
	defer cancel()
	began := time.Now()
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(plugin.ReportPause):
		case <-l.tellNow:
		}
		// A restarted daemon cannot report a problem as resolved before it has looked.
		premature := l.spare.Load() == nil && time.Since(began) < time.Minute
		h := l.d.hostFacts()
		if !h.Local.Quorate {
			continue
		}
		var events []cluster.Command
		for _, e := range health.Unreported(h) {
			if !premature || e.Severity != "info" {
				events = append(events, cluster.Command{Event: e})
			}
		}
		if m := plugin.ReportingMember(h.State, h.Local); m != nil {
			// They share an entry, because an event has the reason why a resource is unprepared.
			l.d.Report(ctx, h.State, append(l.unpreparedChanges(m), events...))
		} else if len(events) > 0 {
			l.d.Commit(ctx, events...) // they may explain why this node cannot finish joining
		}
		if m := h.State.Member(h.Node); m != nil && m.Attribute(cluster.TestedAttribute) != "" {
			limited, done := context.WithTimeout(ctx, plugin.CommitTime)
			l.d.endInterruptedTest(limited)
			done()
		}
	}
}

package sim

import (
	"math/rand/v2"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
)

// Faults that hit the stateless site on all hosts at once.
const (
	badFile     = "bad file everywhere"   // it ends, and cannot start
	deadBackend = "backend down"          // its check fails, whatever is restarted
	siteHangs   = "site hangs everywhere" // its check fails until it is restarted
)

// common is the state of those faults.
type common struct {
	badFiles, deadBackends int
	checking               bool
}

// siteCheck is the health check of one process of the site.
type siteCheck struct {
	hangs    bool
	fails    int
	started  time.Duration // if it has not passed since; otherwise 0
	recovery fitness.Confirmation
}

// commonFaults draws them for every second world with a site.
func commonFaults(s Shape, length time.Duration, rng *rand.Rand) []Fault {
	if !s.Stateless || rng.IntN(2) == 0 {
		return nil
	}
	kinds := []string{badFile, deadBackend, siteHangs}
	return []Fault{{Kind: kinds[rng.IntN(len(kinds))], At: time.Duration(rng.Int64N(int64(length))), For: time.Duration(5+rng.IntN(40)) * time.Second}}
}

func (w *World) beginCommon(f Fault) {
	for _, h := range w.hosts {
		switch p := h.agents.active[siteName]; {
		case p == nil || !h.power:
		case f.Kind == badFile:
			h.agents.die(siteName)
		case f.Kind == siteHangs:
			p.check.hangs = true
		}
		if !w.common.checking { // no check can fail earlier
			w.after(w.between(0, time.Second), h.checkSite)
		}
	}
	w.common.checking = true
	if count := map[string]*int{badFile: &w.common.badFiles, deadBackend: &w.common.deadBackends}[f.Kind]; count != nil {
		*count++
		w.ending(f.For, func() { *count-- })
	}
}

// hasBadFile reports whether a service cannot start on any host.
func (w *World) hasBadFile(name string) bool {
	return name == siteName && w.common.badFiles > 0 && !w.healed
}

// passesCheck reports whether the site runs on h, and would pass its health check.
func (h *Host) passesCheck() bool {
	p := h.agents.active[siteName]
	if !h.power || p == nil {
		return false
	}
	return h.w.healed || h.w.common.deadBackends == 0 && !p.check.hangs && !h.suffers(checkFails)
}

// checkSite stands in for agent/check with its default times. The decision is the real one.
func (h *Host) checkSite() {
	w := h.w
	w.after(time.Second, h.checkSite)
	if !h.answers() {
		return
	}
	state, local, p := h.daemon.state, h.daemon.local, h.agents.active[siteName]
	m := state.Member(h.name)
	if m == nil || p == nil && !w.healed {
		return
	}
	findings := map[string]cluster.Finding{}
	switch {
	case p == nil:
	case h.passesCheck():
		p.check = siteCheck{}
	case p.check.fails < 2:
		p.check.fails++
		return
	default:
		findings[siteName] = cluster.Finding{State: cluster.CheckFailed, Reason: "GET / timed out"}
		p.check.recovery.Add(epoch.Add(w.now), fitness.DecideRecovery(fitness.Situation{
			Failure: fitness.Failure{Resource: siteName, Futile: p.check.started > 0 && w.now-p.check.started < fitness.RetryAfter},
			State:   state, Now: h.clocks().Wall, Node: h.name, Quorate: local.Quorate, Unwritable: local.Unwritable, Holders: h.view().Holders,
		}))
		if p.check.recovery.Confirmed {
			defer h.daemonStep(event.ResourceNotice{Name: siteName, Reason: "its check fails"})
		}
	}
	if commands := m.SetFindings(findings); len(commands) > 0 && local.CanCommit() && state.FormatInUse() >= cluster.FormatChecks {
		w.ask(h, event.Request{Commands: commands}, func(event.Reply) {})
	}
}

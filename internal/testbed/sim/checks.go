package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// page is one of the things that the site serves, each with its own check.
type page struct {
	check cluster.Check
	key   string
	fault string // the kind that breaks only this page
}

func newPage(c cluster.Check, fault string) page { return page{c, cluster.CheckKey(c), fault} }

// allPages are those of an administered world. As with 'ha protect', only the first restarts the site.
var allPages = []page{
	newPage(cluster.Check{HTTP: "/"}, homeFails),
	newPage(cluster.Check{HTTP: "/blog", OnFail: settings.CheckWithdraws}, blogFails),
	newPage(cluster.Check{HTTP: "/shop", OnFail: settings.CheckWithdraws}, shopFails),
}

func (w *World) pages() []page {
	if w.shape.Admin == nil {
		return allPages[:1]
	}
	return allPages
}

const checkFall, checkRise = 3, 2

// siteCheck has the health checks of one process of the site.
type siteCheck struct {
	hangs    bool
	pages    []pageCheck   // nil until the first probe
	began    time.Time     // that probe
	started  time.Duration // if the first page has not passed since; otherwise 0
	recovery fitness.Confirmation
}

type pageCheck struct {
	traffic.Check
	fails int
}

// fetch returns how a request for a page on h would end now.
func (h *Host) fetch(x page) (symptom traffic.Symptom, ok bool) {
	w, p := h.w, h.agents.active[siteName]
	switch {
	case !h.power || p == nil:
		return traffic.NoAnswer, false
	case w.healed:
	case p.check.hangs:
		return traffic.Hang, false
	case w.common.deadBackends > 0 || h.suffers(checkFails, x.fault):
		return traffic.Other, false
	case w.now < h.busyUntil && x.fault != blogFails:
		return traffic.Timeout, false
	}
	return "", true
}

func (h *Host) serves(x page) bool {
	_, ok := h.fetch(x)
	return ok
}

// pagesServed returns how many pages really work on h.
func (h *Host) pagesServed() (count int) {
	for _, x := range h.w.pages() {
		if h.serves(x) {
			count++
		}
	}
	return count
}

// checkSite stands in for agent/check with its default times. The decisions are the real ones.
func (h *Host) checkSite() {
	w := h.w
	w.after(time.Second, h.checkSite)
	if !h.answers() {
		return
	}
	p := h.agents.active[siteName]
	if h.daemon.state.Member(h.name) == nil || p == nil && !w.healed {
		return
	}
	if p != nil {
		h.probePages(&p.check)
		h.askPeers()
		if h.decideRecovery(&p.check) {
			defer h.daemonStep(event.ResourceNotice{Name: siteName, Reason: "its check fails"})
		}
	}
	h.reportChecks()
}

func (h *Host) probePages(c *siteCheck) {
	for i, x := range h.w.pages() {
		if i == len(c.pages) {
			isNew := c.started > 0
			c.began = h.monotonic()
			c.pages = append(c.pages, pageCheck{Check: traffic.Check{Key: x.key, Page: true, Failed: isNew, Inherited: isNew}})
		}
		h.probePage(&c.pages[i], x)
	}
}

func (h *Host) probePage(c *pageCheck, x page) {
	symptom, ok := h.fetch(x)
	if ok {
		c.Pass(h.monotonic(), checkRise)
		c.fails, c.Failed, c.Inherited = 0, false, false
		return
	}
	c.Fail(h.monotonic(), symptom, checkFall)
	c.fails++
	if c.fails >= checkFall {
		c.Failed, c.Inherited = true, false
	}
}

// monotonic is a time that means nothing on another host.
func (h *Host) monotonic() time.Time { return epoch.Add(h.clocks().Mono) }

// decideRecovery reports whether the check of the first page fails the site's monitor.
func (h *Host) decideRecovery(c *siteCheck) bool {
	w, local, first := h.w, h.daemon.local, c.pages[0]
	if first.fails == 0 {
		c.started, c.recovery = 0, fitness.Confirmation{}
	}
	if first.fails < checkFall {
		return false
	}
	x := fitness.Situation{
		Failure: fitness.Failure{Resource: siteName, Check: first.Key, Futile: c.started > 0 && w.now-c.started < fitness.RetryAfter},
		State:   h.daemon.state, Now: h.clocks().Wall, Node: h.name, Quorate: local.Quorate, Unwritable: local.Unwritable, Holders: h.view().Holders,
	}
	x.Answers = h.checkResults().Answers()
	if comparison := h.compare(); comparison != nil {
		x.Reprieve = comparison.Reprieve(first.Key)
	}
	c.recovery.Add(epoch.Add(w.now), fitness.DecideRecovery(x))
	return c.recovery.Confirmed
}

// checkResults returns what the checks on h have found.
func (h *Host) checkResults() traffic.Results {
	r := traffic.Results{Taken: h.monotonic()}
	if p := h.agents.active[siteName]; p != nil {
		r.Runs, r.Started = p.check.pages != nil, p.check.began
		for _, c := range p.check.pages {
			r.Checks = append(r.Checks, c.Check)
		}
	}
	return r
}

func (h *Host) reportChecks() {
	state, results := h.daemon.state, h.checkResults()
	report := cluster.CheckReport{Serves: results.Serves(), Silent: results.Silent()}
	for _, x := range h.w.pages() {
		if slices.Contains(results.Failed(), x.key) {
			report.Results = append(report.Results, cluster.CheckResult{
				Key: x.key, Name: x.check.HTTP, State: cluster.CheckFailed, Reason: "GET " + x.check.HTTP + " timed out",
			})
		}
	}
	reports := map[string]cluster.CheckReport{}
	if report.Results != nil {
		if comparison := h.compare(); comparison != nil {
			report = comparison.Annotate(report)
		}
		reports[siteName] = report
	}
	commands := cluster.SetCheckReports(state, state.Member(h.name), reports)
	if len(commands) > 0 && h.daemon.local.CanCommit() && state.FormatInUse() >= cluster.FormatChecks {
		h.w.ask(h, event.Request{Commands: commands}, func(event.Reply) {})
	}
}

package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/traffic"
)

// comparing is one daemon's real comparison of the site's checks. Only administered worlds have it.
type comparing struct {
	comparison *traffic.Comparison
	state      *cluster.State // from which around was derived
	around     traffic.Surroundings
}

// compare returns the comparison of h, brought up to date, or nil.
func (h *Host) compare() *traffic.Comparison {
	if h.w.shape.Admin == nil || !h.answers() {
		return nil
	}
	c, s := &h.daemon.tasks.comparing, h.daemon.state
	v := s.Agreed().ServiceOf(siteName)
	if v == nil {
		return nil
	}
	if c.comparison == nil {
		c.comparison = traffic.NewComparison()
	}
	if c.state != s {
		c.state, c.around = s, fitness.In(s).Surroundings(v, h.name)
	}
	around, own := c.around, h.checkResults()
	for i, p := range around.Peers {
		around.Peers[i].Reachable = h.hearsNode(p.Name)
	}
	if !h.daemon.local.CanCommit() {
		around.Reported = nil
	}
	own.HasTraffic = h.holdsAddress() || h.w.shape.Admin.Balanced
	c.comparison.Observe(own, around)
	return c.comparison
}

func (h *Host) hearsNode(name string) bool {
	return slices.ContainsFunc(h.daemon.local.Peers, func(p event.PeerView) bool { return p.Node == name && p.Heard })
}

// keepsTraffic reports whether h finds no better node.
func (h *Host) keepsTraffic() bool {
	c := h.compare()
	return c != nil && c.Judge(h.w.shape.address()).Keeps()
}

func (h *Host) resultsForPeers() traffic.Results {
	r := h.compare().Message()
	lacksSpeaker := !h.w.shape.Admin.Fenced && h.agents.active[addressName] == nil
	if lacksSpeaker || h.suffers(claimFails) {
		r.CutOff = []string{h.w.shape.address()}
	}
	return r
}

// askPeers exchanges results while a check fails on h.
func (h *Host) askPeers() {
	if !h.checkResults().Suspect() || h.compare() == nil {
		return
	}
	question := h.resultsForPeers()
	for _, p := range h.daemon.tasks.comparing.around.Peers {
		peer := h.w.byName[p.Name]
		h.deliver(peer, func() {
			answer := peer.answerResults(h, question)
			peer.deliver(h, func() { h.compare().Answered(peer.name, question, answer) })
		})
	}
}

// deliver calls arrive on the daemon that another host has now, unless the network loses the message.
func (h *Host) deliver(to *Host, arrive func()) {
	receiver := to.daemon
	h.w.after(h.w.between(time.Millisecond, 50*time.Millisecond), func() {
		if to.daemon == receiver && h.w.net.reaches(h, to) && h.w.net.reaches(to, h) && to.compare() != nil {
			arrive()
		}
	})
}

func (h *Host) answerResults(from *Host, question traffic.Results) traffic.Results {
	h.compare().Hear(from.name, question)
	if p := h.agents.active[siteName]; p != nil {
		for i, c := range p.check.pages {
			if slices.Contains(question.Retry, c.Key) && c.fails == 0 {
				h.probePage(&p.check.pages[i], allPages[i])
			}
		}
	}
	return h.resultsForPeers()
}

// noticeTime is how long the nodes may take to notice a change of their pages, and to act on it.
const noticeTime = 10 * time.Second

// trafficWatch checks that the VRRP address leaves its holder only if another host serves more pages,
// and that it then does. It goes by the hosts, and not by package traffic. Each time is the last at
// which something was true.
type trafficWatch struct {
	holder    *Host
	split     time.Duration           // not all daemons could exchange results
	disturbed map[*Host]time.Duration // it had a fault other than of its pages
	outdone   map[*Host]time.Duration // another host served more pages
	best      time.Duration           // no undisturbed host served more than the holder, or any page changed
	changes   int
	sites     map[*Host]*process // as last seen: a restart can fit between two observations
}

func (w *World) watchTraffic() {
	x := &w.traffic
	if x.disturbed == nil {
		x.disturbed, x.outdone = map[*Host]time.Duration{}, map[*Host]time.Duration{}
		x.sites = map[*Host]*process{}
	}
	former := x.holder
	x.holder = nil
	for _, h := range w.hosts {
		x.observe(h)
	}
	isPast := func(at time.Duration) bool { return w.now-at > noticeTime }
	isCalm := func(h *Host) bool { return h != nil && isPast(x.split) && isPast(x.disturbed[h]) }
	if x.holder != former && isCalm(former) {
		w.count("address moved by checks")
		if isPast(x.outdone[former]) {
			w.truth.Misdirected(w.now, "the address has left %s, although no host served more pages", former.name)
		}
	}
	isBetter := func(h *Host) bool { return isCalm(h) && h.pagesServed() > x.holder.pagesServed() }
	changes := w.stats[siteFaultChanged]
	if changes != x.changes || !isCalm(x.holder) || w.now < x.holder.busyUntil || !slices.ContainsFunc(w.hosts, isBetter) {
		x.best, x.changes = w.now, changes
	}
	if isPast(x.best) {
		w.truth.Misdirected(w.now, "the address stays on %s, although another host serves more pages", x.holder.name)
	}
}

func (x *trafficWatch) observe(h *Host) {
	w := h.w
	if h.holds {
		x.holder = h
	}
	if slices.ContainsFunc(w.hosts, func(o *Host) bool { return o.pagesServed() > h.pagesServed() }) {
		x.outdone[h] = w.now
	}
	isApart := func(o *Host) bool { return o != h && !(w.net.reaches(h, o) && h.hearsNode(o.name)) }
	if !h.answers() || slices.ContainsFunc(w.hosts, isApart) {
		x.split = w.now
		return
	}
	site := h.agents.active[siteName]
	runs := site == x.sites[h] && h.checkResults().Runs && h.agents.active[addressName] != nil
	x.sites[h] = site
	// The state counts too, because a report can commit after its fault has ended.
	isReportedUnfit := !w.reportedReachable(h.daemon.state, h) || h.reportedOutdated()
	if !runs || h.suffers(portClosed, gatewayLost, claimFails, pushMissed) || isReportedUnfit {
		x.disturbed[h] = w.now
	}
}

// reportedOutdated reports whether the host's state says that it has missed a push.
func (h *Host) reportedOutdated() bool {
	m := h.daemon.state.Member(h.name)
	return m != nil && m.Files(filesName).Missed
}

package sim

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/portprobe"
)

// Faults of the site on one host. The cluster learns of them only by reports.
const (
	checkFails     = "check fails" // of every page
	portClosed     = "port closed"
	gatewayLost    = "clients' gateway lost"
	claimFails     = "claim fails"
	balancerBroken = "balancer broken"
	validateFails  = "validate fails"       // so does the next start
	unprepared     = "prerequisite missing" // likewise
	pullFails      = "pull fails"
	pushMissed     = "push missed"
	unwatched      = "site unwatched"
)

var siteFaultKinds = []string{
	checkFails, checkFails, portClosed, portClosed, portClosed, gatewayLost, claimFails, balancerBroken,
	validateFails, unprepared, pullFails, pushMissed, unwatched,
}

// Faults of single pages.
const (
	homeFails           = "home page fails"
	blogFails           = "blog fails"
	shopFails           = "shop fails"
	blogFailsEverywhere = "blog fails everywhere"
)

var pageFaultKinds = []string{homeFails, blogFails, shopFails, blogFailsEverywhere}

const siteFaultChanged = "site fault began or ended"

// beginSiteFault begins a fault, and reports whether it is one of those.
func (w *World) beginSiteFault(f Fault, h *Host) bool {
	if f.Kind == blogFailsEverywhere {
		for _, h := range w.hosts {
			w.beginSiteFault(Fault{Kind: blogFails, For: f.For}, h)
		}
		return true
	}
	if !slices.Contains(siteFaultKinds, f.Kind) && !slices.Contains(pageFaultKinds, f.Kind) {
		return false
	}
	if f.Kind == claimFails && !w.shape.Admin.Claimed || f.Kind == balancerBroken && !w.shape.Admin.Balanced {
		return true
	}
	change := func(by int) {
		h.siteFaults[f.Kind] += by
		w.count(siteFaultChanged)
	}
	change(1)
	w.ending(f.For, func() { change(-1) })
	return true
}

// suffers reports whether h has any of these faults.
func (h *Host) suffers(kinds ...string) bool {
	return !h.w.healed && slices.ContainsFunc(kinds, func(kind string) bool { return h.siteFaults[kind] > 0 })
}

// cannotStart reports whether a fault of the site or a broken version fails a start.
func (h *Host) cannotStart(op event.Operation) bool {
	a := h.w.shape.Admin
	if a == nil || op.Name != siteName || h.w.healed {
		return false
	}
	return h.suffers(validateFails, unprepared) || slices.Contains(op.Params, a.version(brokenVersion))
}

// holdsAddress reports whether the site's address is on h.
func (h *Host) holdsAddress() bool { return h.holds || h.power && h.agents.active[fencedName] != nil }

// siteReports returns the commands that bring h's reports up to date. Checks and probes have their own.
func (h *Host) siteReports(s *cluster.State) []cluster.Command {
	m, address := s.Member(h.name), h.w.shape.address()
	if s.IsWitness(m) {
		return nil
	}
	var held, lacking []string
	if h.holds {
		held = []string{address}
	}
	if h.suffers(unprepared) {
		lacking = []string{siteName}
	}
	validation := cluster.Validation{State: cluster.ValidationPassed}
	if h.suffers(validateFails) || h.w.hasBadFile(siteName) {
		validation = cluster.Validation{State: cluster.ValidationFailed, Reason: "syntax error"}
	}
	gateways := map[string]string{}
	if h.suffers(gatewayLost) {
		gateways[address] = "10.0.0.1"
	}
	var condition cluster.ResourceCondition
	if h.suffers(unwatched) {
		condition.Unwatched = "its manager is not responding"
	}
	var files cluster.FilesReport
	files.Digest, files.Missed = "digest", h.suffers(pushMissed)
	return slices.Concat(
		m.SetHeld(held),
		m.SetUnprepared(lacking),
		m.SetValidations(map[string]cluster.Validation{siteName: validation}),
		m.SetLostGateways(gateways),
		m.SetConditions(map[string]cluster.ResourceCondition{siteName: condition}),
		m.SetFiles(map[string]cluster.FilesReport{filesName: files}),
		m.SetClaims(h.claims()),
		m.SetBackends(h.backends()),
		m.SetImages(h.pullImages(s)),
	)
}

func (h *Host) claims() map[string]cluster.ClaimReport {
	if !h.w.shape.Admin.Claimed {
		return nil
	}
	r := cluster.ClaimReport{Holds: h.holdsAddress(), Delivered: h.holdsAddress()}
	if h.suffers(claimFails) {
		r.Delivered, r.Unfit, r.Failure = false, true, "exit status 1"
	}
	return map[string]cluster.ClaimReport{h.w.shape.address(): r}
}

// withOwnClaims adds the claims that h could not commit, as a daemon does for its status.
func (h *Host) withOwnClaims(s *cluster.State) *cluster.State {
	m := s.Member(h.name)
	if h.w.shape.Admin == nil || m == nil || h.daemon.local.CanCommit() {
		return s
	}
	var changes []cluster.AttributeChange
	for _, c := range m.SetClaims(h.claims()) {
		changes = append(changes, *c.Attribute)
	}
	return s.WithAttributes(changes)
}

func (h *Host) backends() map[string]cluster.Backend {
	if !h.w.shape.Admin.Balanced {
		return nil
	}
	b := cluster.Backend{State: cluster.BackendServing, MAC: fmt.Sprintf("02:00:00:00:00:%02x", h.index), Address: h.ip()}
	switch {
	case h.suffers(balancerBroken):
		b.State, b.Reason = cluster.BackendBroken, "it cannot load its rules"
	case h.agents.active[siteName] == nil:
		b.State = cluster.BackendIdle
	case !h.keepsTraffic():
		b.State = cluster.BackendUnhealthy
	}
	return map[string]cluster.Backend{h.w.shape.address(): b}
}

// pullImages pulls the configured image and the one that h would start now, and reports on them.
func (h *Host) pullImages(s *cluster.State) (reports []cluster.ImageReport) {
	w := h.w
	for _, r := range s.Config.Containers() {
		for _, image := range []string{r.Image(), s.ImageOn(r, h.name)} {
			report := cluster.ImageReport{Resource: r.ID, Image: image}
			switch {
			case h.pulled[image] > 0:
				report.Present = w.now >= h.pulled[image]
			case h.suffers(pullFails):
				report.Problem = "the registry does not answer"
			default:
				h.pulled[image] = w.now + w.between(0, 2*time.Second)
			}
			reports = append(reports, report)
		}
	}
	return reports
}

// pulls reports whether a host waits for the registry. That is not the cluster's time.
func (w *World) pulls() bool {
	for _, h := range w.hosts {
		for _, done := range h.pulled {
			if w.now < done {
				return true
			}
		}
	}
	return false
}

// ip is the host's own address on the clients' network.
func (h *Host) ip() netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(11 + h.index)}) }

// probePeers runs one round of the real prober.
func (h *Host) probePeers(s *cluster.State) (commands []cluster.Command) {
	if s.IsWitness(s.Member(h.name)) {
		return nil
	}
	prober := &h.daemon.tasks.prober
	for _, e := range prober.Next(s) {
		round := portprobe.Round{Endpoint: e, Source: h.ip(), Now: h.clocks().Wall, Ask: h.askAboutPort}
		round.Answers = map[portprobe.Probe]portprobe.Answer{}
		for _, p := range portprobe.Probes(s, e, h.name) {
			round.Answers[p] = h.w.byName[p.Node].answerProbe()
		}
		for _, change := range prober.Record(s, round) {
			commands = append(commands, cluster.Command{Attribute: &change})
		}
	}
	return commands
}

func (h *Host) answerProbe() portprobe.Answer {
	switch {
	case !h.power || h.suffers(portClosed):
		return portprobe.NoAnswer
	case h.agents.active[siteName] == nil:
		return portprobe.Reset
	}
	return portprobe.Accepted
}

// askAboutPort returns what a node answers after a probe of it has failed.
func (h *Host) askAboutPort(node string) *portprobe.Host {
	peer := h.w.byName[node]
	if !peer.answers() || !h.w.net.reaches(h, peer) {
		return nil
	}
	answer := &portprobe.Host{Runs: peer.pagesServed() > 0}
	if peer.agents.active[siteName] != nil {
		answer.Listeners = []netip.AddrPort{netip.AddrPortFrom(netip.IPv4Unspecified(), 80)}
	}
	return answer
}

package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

// This file compares what each node reports with the simulated world. It only reads: it plans no
// event and draws no random number, so a seed runs the same with and without it.

// settleTime is how long nothing must have changed before status has to be right. It exceeds the
// interval of the monitors, which find what no notice reports.
const settleTime = 15 * time.Second

// statusWatch notices when the world has settled.
type statusWatch struct {
	next    time.Duration // when to look again
	since   time.Duration // of summary
	summary digest
	checked bool

	// seeded: the faults come from a seed, not from a scenario. Only a cluster shutdown then stops
	// a service, and only a node's maintenance leaves it unmanaged.
	seeded bool
}

// watchStatus checks status once in each period in which nothing changes, healthy or not.
func (w *World) watchStatus() {
	s := &w.watch
	if w.now < s.next {
		return
	}
	s.next = w.now + time.Second
	if summary := w.summary(); summary != s.summary || w.changing() || w.lagging() {
		s.summary, s.since, s.checked = summary, w.now, false
	} else if !s.checked && w.now-s.since >= settleTime {
		s.checked = true
		w.checkStatus()
	}
}

// summary changes whenever a host, a daemon or a service starts or ends, a node's view of the others
// changes, a data disk hangs, an operation history is erased, or the faults end.
func (w *World) summary() (d digest) {
	d.numbers(flag01(w.healed), flag01(w.commitsWait()))
	for _, what := range []string{"operation start", "operation stop", "operation promote", "operation demote", "migrated", "service died", "storage cut", "address changed hands", "site fault began or ended"} {
		d.numbers(uint64(w.stats[what]))
	}
	for _, h := range w.hosts {
		d.numbers(uint64(h.life), uint64(h.boots), uint64(h.awake), uint64(len(h.agents.unnoticed)), flag01(h.agents.diskHangs))
		if !h.answers() {
			continue
		}
		l := h.daemon.local
		d.numbers(l.Term, flag01(l.Quorate), flag01(h.leads()))
		for _, p := range l.Peers {
			d.numbers(flag01(p.Reachable))
		}
		for i := range h.daemon.state.Members {
			m := &h.daemon.state.Members[i]
			d.text(string(m.State))
			d.numbers(uint64(len(m.History)), uint64(len(m.Unsure)))
		}
	}
	return d
}

func flag01(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// lagging reports whether a stalled disk holds up commits. Status reports that as a problem of its own.
func (w *World) lagging() bool {
	return slices.ContainsFunc(w.hosts, func(h *Host) bool { return h.answers() && h.daemon.local.Disk.Stalled() })
}

// answers reports whether h's daemon would answer a request for the status.
func (h *Host) answers() bool {
	return h.daemon != nil && h.daemon.state != nil && h.daemon.local != nil && h.awake <= h.w.now
}

// checkStatus reports a breach for each false statement in the status of any node.
func (w *World) checkStatus() {
	if slices.Contains(w.truth.Excused, "owner") { // a fence device or an administrator has lied to the cluster
		return
	}
	for _, h := range w.hosts {
		if !h.answers() {
			continue
		}
		v := h.view()
		if w.count("status checked"); !v.Quorate {
			w.count("status checked without quorum")
		}
		for _, wrong := range slices.Concat(w.falseNodes(v), w.falseResources(v), w.falseServices(v), w.falseLevel(v)) {
			w.truth.Misreported(w.now, h.name, wrong)
		}
	}
}

// view returns the status of a host that answers.
func (h *Host) view() *status.View {
	return status.Of(h.withOwnClaims(h.daemon.state), h.daemon.local, h.clocks().Wall)
}

func (w *World) falseNodes(v *status.View) (wrong []string) {
	for _, n := range v.Nodes {
		h := w.byName[n.Name]
		takesPart := h.answers() && h.daemon.local.Quorate
		switch {
		case n.State == "online" && h.daemon == nil:
			wrong = append(wrong, n.Name+" is online, but its daemon does not run")
		case n.State == "offline" && !n.Stale && takesPart:
			wrong = append(wrong, n.Name+" is offline, but it has quorum")
		case n.State == "unclean" && v.Quorate && takesPart && !w.leadsUntilFenced(h):
			wrong = append(wrong, n.Name+" is unclean, but it has quorum")
		case n.Leader && v.Quorate && !h.leads():
			wrong = append(wrong, n.Name+" leads, but it does not")
		case n.Witness != h.isWitness():
			wrong = append(wrong, fmt.Sprintf("%s is a witness: %t", n.Name, n.Witness))
		}
	}
	return wrong
}

// leadsUntilFenced reports whether h leads though its fencing has begun, because no other voter is
// a member that it could hand over to. It has quorum then, and is unclean all the same.
func (w *World) leadsUntilFenced(h *Host) bool {
	s := h.daemon.state
	couldLead := func(m cluster.Member) bool {
		return m.Voter && (m.State == cluster.NodeOnline || m.State == cluster.NodeJoining)
	}
	return h.leads() && s.OpenFencing(h.name) != nil && !slices.ContainsFunc(s.Members, couldLead)
}

// roles returns the hosts on which a primitive runs, and whether it is promoted there. One without
// a monitor counts as running until an operation finds that it has died. So does one whose storage
// a late call of a fence device has cut: the simulated monitors do not notice that.
// A database behind the gate of a lost or revoked node does not.
func (w *World) roles(v *status.View, id string) map[string]bool {
	if v.Resource(id).Takeover != "" {
		return w.holders()
	}
	promoted := map[string]bool{}
	for _, h := range w.hosts {
		if h.power && h.agents.unnoticed[id] {
			promoted[h.name] = false
		}
	}
	for _, a := range w.truth.Active(id) {
		if m := v.State.Member(a.Host); (!a.Cut || m != nil && !m.Cut) && (m == nil || !v.State.Bypasses(m, id)) {
			promoted[a.Host] = a.Promoted
		}
	}
	return promoted
}

func (w *World) falseResources(v *status.View) (wrong []string) {
	for _, p := range v.Primitives {
		if p.Service == "" {
			continue
		}
		actual := w.roles(v, p.ID)
		for _, h := range w.hosts {
			promoted, runs := actual[h.name]
			i := slices.IndexFunc(p.On, func(i client.Instance) bool { return i.Node == h.name })
			switch n := v.Member(h.name); {
			case n == nil, n.Maintenance: // status states that it is not monitored
			case i < 0 && p.Takeover != "" && h.name != v.Node && (n.Unwatched || !v.Peer(h.name).Heard): // only its heartbeats could tell
			case i < 0 && !v.Quorate && h.name != v.Node && p.Takeover == "" && v.State.Agreed().Stateless(p.ID): // it has started that by itself
			case i < 0 && n.State != "online" && p.Takeover == "" && v.State.Agreed().Stateless(p.ID): // likewise
			case i < 0:
				// A node without quorum may not even know what it runs itself: a migration has brought
				// it, or the records of the boot are lost. It must then say "unknown".
				denied := v.Quorate || p.State != "unknown" && (h.name == v.Node || len(p.On) == 0)
				if runs && denied && !slices.Contains(p.Starting, h.name) {
					wrong = append(wrong, fmt.Sprintf("%s is %s and not on %s, but it runs there", p.ID, p.State, h.name))
				}
			case p.On[i].Unknown:
				if v.Quorate && n.State == "online" {
					wrong = append(wrong, fmt.Sprintf("%s is unknown on %s, which is online", p.ID, h.name))
				}
			case p.On[i].Stopping:
				ends := func(r *agentRun) bool {
					return !r.ended && r.op.Resource == p.ID && (r.op.Action == "stop" || r.op.Action == "demote")
				}
				if !slices.ContainsFunc(h.agents.runs, ends) {
					wrong = append(wrong, fmt.Sprintf("%s is stopping on %s, but no agent does that", p.ID, h.name))
				}
			case p.On[i].Failed != "": // it may or may not run
			case !runs || promoted != (p.On[i].Role == "promoted"):
				wrong = append(wrong, fmt.Sprintf("%s is %s on %s, but runs there: %t, promoted: %t", p.ID, p.On[i].Role, h.name, runs, promoted))
			}
		}
	}
	return wrong
}

// serving reports whether clients are served: all members run, and of a database a primary that
// commits. An address is down with its database.
// Nothing monitors a node in maintenance, so there the status counts as true. It ignores the hosts in except.
func (w *World) serving(v *status.View, x *client.ServiceStatus, except ...string) bool {
	if x.ID == databaseAddress && w.commitsWait() && v.Service(databaseName).State == client.ServiceDown {
		return false
	}
	return !slices.ContainsFunc(x.Members, func(id string) bool {
		roles := w.roles(v, id)
		maps.DeleteFunc(roles, func(host string, _ bool) bool { n := v.Member(host); return n != nil && n.Maintenance })
		for _, i := range v.Resource(id).On {
			if v.Member(i.Node).Maintenance && i.Failed == "" {
				roles[i.Node] = i.Role == "promoted"
			}
		}
		for host, promoted := range roles {
			known := v.Quorate || host == v.Node
			if id == w.shape.address() && known && w.byName[host].suffers(claimFails) {
				continue // the network does not deliver it there
			}
			if !slices.Contains(except, host) && (promoted && !w.commitsWait() || id != databaseName) {
				return false
			}
		}
		return true
	})
}

// unverifiable reports whether the processes of a service do not show whether it works.
func unverifiable(v *status.View, x *client.ServiceStatus) bool {
	if (x.ID == addressName || x.ID == fencedName) && x.State == client.ServiceDown && len(x.On) > 0 &&
		!slices.ContainsFunc(x.On, func(node string) bool {
			m := v.State.Member(node)
			return m == nil || v.State.Finding(m, siteName).State != cluster.CheckFailed
		}) {
		return true // a check fails behind every holder
	}
	return x.Unmanaged || slices.ContainsFunc(x.Members, func(id string) bool {
		return slices.ContainsFunc(v.Resource(id).On, func(i client.Instance) bool { return i.Failed != "" })
	})
}

func (w *World) falseServices(v *status.View) (wrong []string) {
	for i := range v.Services {
		x := &v.Services[i]
		up := x.State == client.ServiceUp || x.State == client.ServiceDegraded
		switch {
		case w.watch.seeded && x.Wanted != (v.State.Stop == nil):
			wrong = append(wrong, fmt.Sprintf("service %s is wanted: %t", x.ID, x.Wanted))
		case w.watch.seeded && x.Unmanaged && !inMaintenance(v.State) && !slices.ContainsFunc(v.State.Members, func(m cluster.Member) bool { return m.Detached }):
			wrong = append(wrong, "service "+x.ID+" is unmanaged without any maintenance")
		case x.State == client.ServiceUnknown:
			if v.Quorate && len(x.MaybeOn) == 0 {
				wrong = append(wrong, x.ID+" is unknown without a reason")
			} else if v.Quorate && x.Stateless && w.serving(v, x, x.MaybeOn...) && !unverifiable(v, x) {
				wrong = append(wrong, fmt.Sprintf("service %s may only run on %v, but serves elsewhere", x.ID, x.MaybeOn))
			}
		case up != w.serving(v, x) && !unverifiable(v, x):
			wrong = append(wrong, fmt.Sprintf("service %s is %s, but serves: %t", x.ID, x.State, !up))
		}
	}
	return wrong
}

// falseLevel compares the health level with what clients get.
func (w *World) falseLevel(v *status.View) []string {
	level := health.Of(v, nil).Level
	isDown := func(x client.ServiceStatus) bool {
		shouldServe := x.Wanted && !x.Unmanaged
		return shouldServe && !w.serving(v, &x)
	}
	down := slices.IndexFunc(v.Services, isDown)
	switch {
	case level == client.LevelOK && !v.Quorate:
		return []string{"its health is ok without quorum"}
	case level != client.LevelFailing && v.Quorate && down >= 0:
		return []string{fmt.Sprintf("its health is %s, but %s does not serve", level, v.Services[down].ID)}
	case level == client.LevelFailing && w.healed && w.well() == "" && (v.Quorate || w.byName[v.Node].linked()):
		return []string{"its health is failing, but all nodes are online and all services run"}
	}
	return nil
}

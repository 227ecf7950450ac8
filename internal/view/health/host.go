package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Host is what only a daemon can measure of its own host.
type Host struct {
	Node  string
	Now   time.Time
	State *cluster.State
	Local *event.Local
	Links []string // the addresses that the daemon uses
	// LostLinks are those of Links, by index, that the host no longer has, while it has no quorum.
	LostLinks []int

	Outside *Outside // it has no state and asks to be admitted; nothing else is set then

	// Delays that have recurred recently, and whether dropped heartbeats have.
	SyncDelay, LoopDelay, HeartbeatDelay time.Duration
	DropsHeartbeats                      bool

	DiskFree, DiskSize uint64        // bytes, of the state's file system; 0: unknown
	WatchdogTimeout    time.Duration // that the device has accepted
	Certificate        Certificate
	RotatingKeys       bool
	PreviousCA         string // the file of CA certificates, while the API uses the previous one

	Refused        *Refused
	Strangers      []Stranger
	BlackHoles     []BlackHole
	OwnAddresses   []OwnAddress
	UnboundPorts   map[uint16]error // the health ports that are not open
	GuardError     string           // why the drop-ins of exclusive units are not up to date
	Strays         []Stray
	Managers       Managers
	SilentGateways []string // of virtual IPs: lost here, and reached by no other node
	SilentHolders  []SilentHolder
	Unrouted       bool // the default route of a virtual IP has vanished, and no other node has one
	CannotStart    []Obstacle
	PlanningError  string // of a recent run of the scheduler
}

// Outside describes a daemon without state.
type Outside struct {
	Reason, Refusal  string
	Clone, NameInUse bool // a member has refused it for that
	NeedsForce       bool // a member can readmit it only after quorum was forced
	Peers            []string
	Running          []string
	ConfigCopy       string // the file, if it exists
}

// Certificate describes the administrator's own certificate for the API. It is zero without one.
type Certificate struct {
	File                string
	NotBefore, NotAfter time.Time // of the one in use
	Error               string    // why the file cannot be loaded
}

// Refused is a node that keeps asking to join.
type Refused struct{ Node, Address, Why string }

// Stranger is a host that takes this node for a member of another cluster.
type Stranger struct {
	Address, Cluster string
	Heartbeats       bool
}

// BlackHole is a path on which packets of a size are lost. Links count from 0.
type BlackHole struct {
	Peer       string
	Link, Size int
}

// OwnAddress is a virtual IP that belongs to the host.
type OwnAddress struct{ Resource, Address, Why string }

// SilentHolder is a virtual IP on another node that has stopped answering on an interface of this host.
type SilentHolder struct{ Resource, Address, Interface string }

// Stray is a resource that is active although the cluster has not started it.
type Stray struct {
	Resource string
	Stop     string   // the command that stops it
	Others   []string // the nodes on which the cluster runs it
}

// Obstacle is why a resource would fail to start on the host.
type Obstacle struct{ Resource, Why string }

// OfHost returns the problems of a daemon's host, for Of.
func OfHost(h *Host) (out []client.Warning) {
	for _, p := range h.problems() {
		out = append(out, p.wire())
	}
	return out
}

func (h *Host) problems() (found []problem) {
	for i := range table {
		if k := &table[i]; k.onHost != nil && (h.Outside == nil || k.code == NoState) {
			found = append(found, k.own(k.onHost(h))...)
		}
	}
	for i := range found {
		found[i].object = h.Node
	}
	slices.SortStableFunc(found, moreUrgent)
	return found
}

func findOutside(h *Host) []problem {
	o := h.Outside
	if o == nil {
		return nil
	}
	p := problem{
		text: "this node is not participating, and is asking to rejoin: " + o.Reason,
		hint: "check that ha runs on the other members, and that no firewall blocks the cluster's TCP and UDP port. Only if no member has its state: stop ha on all nodes, empty /var/lib/ha and /etc/ha there, recreate the cluster (ha init, ha join), and apply the last configuration",
	}
	if o.Refusal != "" {
		p.text += "; so far: " + o.Refusal
	}
	if h.Local != nil && h.Local.Borrowed {
		p.text += "; it runs the stateless services by a member's configuration"
	}
	if len(o.Running) > 0 {
		p.text += "; it keeps running " + strings.Join(o.Running, ", ")
	}
	const forClones = "stop ha, empty /var/lib/ha and /etc/ha on this host only, and join it under a new name (ha join)"
	if o.Clone {
		p.hint = forClones
	} else if o.NameInUse { // the cluster works
		p.hint = "if this host is a clone of a node: " + forClones + ". Otherwise wait for it to rejoin"
	} else if o.NeedsForce {
		p.hint = forceHint(strings.Join(o.Peers, " or "), h.Node)
	} else if o.ConfigCopy != "" {
		p.hint += ", of which this node has a copy: save " + o.ConfigCopy + " first"
	}
	return []problem{p}
}

func findSlowDisk(h *Host) []problem { return h.slow("an fsync of the state", h.SyncDelay, 0) }

func findSlowLoop(h *Host) []problem { return h.slow("waking the event loop", h.LoopDelay, 0) }

func findSlowHeartbeats(h *Host) []problem {
	return h.slow("sending a heartbeat", h.HeartbeatDelay, h.State.Config.Detection.Resolve().Interval)
}

// slow reports a delay above a quarter of the dead time, and above the harmless one.
func (h *Host) slow(what string, took, harmless time.Duration) []problem {
	times := h.State.Config.Detection.Resolve()
	name, limit := cmp.Or(times.Preset, fmt.Sprintf("%s / %s", times.Interval, times.DeadTime)), max(harmless, times.DeadTime/4)
	return when(took > limit, problem{
		text: fmt.Sprintf("detection %q is too tight for %s: %s repeatedly took %s or more (limit %s)", name, h.Node, what, took.Round(time.Millisecond), limit),
		hint: "choose a slower detection setting, or find the cause of the delays",
	})
}

func findDroppedHeartbeats(h *Host) []problem {
	return when(h.DropsHeartbeats, problem{text: "the daemon on " + h.Node + " has repeatedly stalled and dropped heartbeats", hint: "find the cause of the delays on that host"})
}

func findWatchdogTimeout(h *Host) []problem {
	wanted := h.State.Config.Watchdog
	if wanted == nil || h.WatchdogTimeout < wanted.Timeout+time.Second {
		return nil
	}
	return []problem{{
		text: fmt.Sprintf("the watchdog %s does not accept the timeout %s: it uses %s, which can delay the recovery of this node's services", wanted.Device, wanted.Timeout, h.WatchdogTimeout),
		hint: "configure that timeout, or use another watchdog",
	}}
}

func findFullDisk(h *Host) []problem {
	return when(h.DiskFree < min(64<<20, h.DiskSize/10), problem{
		text: fmt.Sprintf("the disk that holds %s on %s is almost full: %d of %d MiB are free", stateDirectory, h.Node, h.DiskFree>>20, h.DiskSize>>20),
		hint: "free space there: a node that cannot write its state takes no part in decisions",
	})
}

// MostClockOffset is how much the clocks of two nodes may differ.
const MostClockOffset = 5 * time.Second

// LeaderClockIsOff reports whether most of the online nodes disagree with the leader's clock.
func LeaderClockIsOff(s *cluster.State) bool {
	return cluster.IsMajority(cluster.ClockDisputes(s))
}

func findClockOffset(h *Host) []problem {
	apart := h.Local.Apart.Abs()
	return when(apart > MostClockOffset, problem{
		text: fmt.Sprintf("the clocks of %s and %s are %s apart", h.Node, h.Local.Leader, apart.Round(time.Second)),
		hint: "synchronize all hosts with one time source (chrony, systemd-timesyncd); until then, events have wrong times, and join tokens and date rules expire early or late",
	})
}

func findOtherAddress(h *Host) []problem {
	if len(h.LostLinks) > 0 {
		k := h.LostLinks[0]
		return []problem{{
			text: fmt.Sprintf("%s no longer has the address of its link %d, %s", h.Node, k+1, h.Links[k]),
			hint: fmt.Sprintf("restore that address, or run on %s: ha link change %d %[1]s=NEW_ADDRESS", h.Node, k+1),
		}}
	}
	m := h.State.Member(h.Node)
	if m == nil || h.Local.Quorate || len(m.Links) == 0 || slices.Equal(m.Links, h.Links) {
		return nil
	}
	return []problem{{
		text: fmt.Sprintf("%s uses %s, but the other nodes expect it at %s", h.Node, strings.Join(h.Links, ", "), strings.Join(m.Links, ", ")),
		hint: "it announces its new addresses to the nodes that it reaches",
	}}
}

func findRefusedNode(h *Host) []problem {
	r := h.Refused
	if r == nil || slices.Contains(h.Local.AwaitingForce, r.Node) { // no-quorum has the remedy
		return nil
	}
	return []problem{{text: fmt.Sprintf("%s at %s asked to join and was refused: %s", r.Node, r.Address, r.Why), hint: "'ha status' on that host shows which services it is still running"}}
}

func findStrangers(h *Host) (out []problem) {
	for _, x := range h.Strangers {
		p := problem{
			text: fmt.Sprintf("the host at %s takes %s for a member of another cluster", x.Address, h.Node),
			hint: "if that host was replaced, or its cluster no longer exists: stop ha there, empty /var/lib/ha and /etc/ha, and let the host join this one",
		}
		if x.Cluster != "" {
			p.text += fmt.Sprintf(", called %q", x.Cluster)
		}
		if x.Heartbeats {
			p.severity = critical
			p.text += ": both may run the same services"
			p.hint += "; if 'ha init' was run on " + h.Node + " instead of 'ha join': do that on " + h.Node + ", and let it join that cluster"
		}
		out = append(out, p)
	}
	return out
}

func findBlackHoles(h *Host) []problem {
	var paths []string
	for _, x := range h.BlackHoles {
		paths = append(paths, fmt.Sprintf("%d bytes from %s on link %d", x.Size, x.Peer, x.Link+1))
	}
	return when(paths != nil, problem{
		text: fmt.Sprintf("MTU black hole: %s receives small packets, but none of %s", h.Node, strings.Join(paths, ", nor of ")),
		hint: "set the same MTU on both hosts and on every switch port, VLAN and tunnel between them; until then, services' connections over this path can hang",
	})
}

func findOwnAddresses(h *Host) []problem {
	var found []string
	for _, x := range h.OwnAddresses {
		found = append(found, fmt.Sprintf("%s has %s (%s)", x.Resource, x.Address, x.Why))
	}
	return when(found != nil, problem{
		text: fmt.Sprintf("an address of %s itself is configured as a virtual IP, is never removed there, and cannot move: %s", h.Node, strings.Join(found, ", ")),
		hint: cluster.OwnAddressRemedy,
	})
}

func findStrays(h *Host) []problem {
	var found, stops, ids []string
	for _, s := range h.Strays {
		text := fmt.Sprintf("%s is running on %s outside the cluster's control", s.Resource, h.Node)
		if len(s.Others) > 0 {
			text += ", and also on " + strings.Join(s.Others, ", ")
		}
		found, stops, ids = append(found, text), append(stops, s.Stop), append(ids, s.Resource)
	}
	return when(found != nil, problem{resources: ids, text: firstFew(found), hint: "on " + h.Node + " run: " + firstFew(stops)})
}

func findUnstartable(h *Host) []problem {
	var found, ids []string
	reasons := map[string]string{}
	for _, o := range h.CannotStart {
		if ids = append(ids, o.Resource); len(ids) <= mostListed && o.Why != "" {
			reasons[o.Resource] = o.Why
		}
		found = append(found, cluster.CannotStart(h.Node, o.Resource)+o.Why)
	}
	return when(found != nil, problem{resources: ids, reasons: reasons, text: firstFew(found), hint: "fix that on " + h.Node + ", or exclude the node with 'ha resource ban'"})
}

// mostListed keeps a list short enough for the event log.
const mostListed = 5

func firstFew(items []string) string {
	if len(items) > mostListed {
		return fmt.Sprintf("%s; and %d more", strings.Join(items[:mostListed], "; "), len(items)-mostListed)
	}
	return strings.Join(items, "; ")
}

// findCertificateFault warns later than ACME clients renew, which is with a third of the lifetime left.
func findCertificateFault(h *Host) (out []problem) {
	c := h.Certificate
	name, hint := fmt.Sprintf("the API certificate %s on %s", c.File, h.Node), "replace it and its key; the daemon reloads them"
	date := c.NotAfter.UTC().Format("2006-01-02 15:04 MST")
	switch left := c.NotAfter.Sub(h.Now); {
	case c.NotAfter.IsZero():
	case left < 0:
		out = append(out, problem{severity: critical, text: name + " expired on " + date, hint: hint})
	case left < min(14*24*time.Hour, c.NotAfter.Sub(c.NotBefore)/5):
		out = append(out, problem{text: name + " expires on " + date, hint: hint})
	}
	return append(out, when(c.Error != "", problem{text: name + " cannot be loaded: " + c.Error, hint: hint})...)
}

func findUnfinishedRotation(h *Host) []problem {
	return when(h.RotatingKeys, problem{text: "a key rotation is unfinished: the old keys are still accepted", hint: "if none is in progress: ha keys rotate"})
}

func findPreviousCA(h *Host) []problem {
	return when(!h.RotatingKeys && h.PreviousCA != "", problem{
		text: "the keys were rotated, and the API still uses the previous CA",
		hint: "copy " + h.PreviousCA + " to load balancers, Prometheus and other API clients, then run: ha keys rotate --finish",
	})
}

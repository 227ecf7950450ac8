package daemon

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cadence"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/link"
)

// Warnings are the troubles that only this daemon can see.
func (d *Daemon) Warnings() []api.Warning {
	if o := d.outside.Load(); o != nil {
		return []api.Warning{o.warning(d.root)}
	}
	out := d.keyWarnings()
	state, _ := d.State()
	times := state.Config.Detection.Resolve()
	name := times.Preset
	if name == "" {
		name = fmt.Sprintf("%s / %s", times.Interval, times.DeadTime)
	}
	slow := func(code, what string, took, limit time.Duration) {
		if took > limit {
			out = append(out, api.Warning{
				Code: code, Severity: "warning",
				Text: fmt.Sprintf("detection %q is too tight for %s: %s took %s, and %s is the most that it leaves room for", name, d.settings.Node, what, took.Round(time.Millisecond), limit),
				Hint: "choose slower detection times, or find out what slows the machine",
			})
		}
	}
	if l := d.life.Load(); l != nil && l.beats.Load() != nil {
		d.measures.beat.add(l.beats.Load().Delay())
	}
	slow("slow-disk", "a sync of the state", d.measures.sync.get(), times.DeadTime/4)
	slow("slow-loop", "waking up", d.measures.loop.get(), times.DeadTime/4)
	slow("slow-heartbeat", "sending a heartbeat", d.measures.beat.get(), max(times.Interval, times.DeadTime/4))
	if l := d.life.Load(); l != nil {
		device, wanted := l.watchdog.Load(), state.Config.Watchdog
		if device != nil && wanted != nil && device.Timeout() >= wanted.Timeout+time.Second {
			out = append(out, api.Warning{
				Code: "watchdog-timeout", Severity: "warning",
				Text: fmt.Sprintf("the watchdog %s does not take the time-out %s: it has %s, and the recovery of what runs here may wait that long", wanted.Device, wanted.Timeout, device.Timeout()),
				Hint: "configure the time-out that it has, or use another watchdog",
			})
		}
	}
	if n := d.measures.dropped.Load(); n > 0 {
		out = append(out, api.Warning{Code: "heartbeats-dropped", Severity: "warning", Text: fmt.Sprintf("%d heartbeats came while this daemon stood still, and were dropped", n)})
	}
	return append(out, d.hostTroubles()...)
}

const (
	scarce   = 64 << 20        // bytes left of the state's disk that are too few, if they are a tenth of it as well
	maxApart = 5 * time.Second // of two clocks
)

// hostTroubles are those of this host that people elsewhere have to know as well.
func (d *Daemon) hostTroubles() (out []api.Warning) {
	add := func(code, text, hint string) {
		out = append(out, api.Warning{Code: code, Severity: "error", Text: text, Hint: hint})
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(d.root.path("var/lib/ha"), &disk); err == nil {
		left, all := disk.Bavail*uint64(disk.Bsize), disk.Blocks*uint64(disk.Bsize)
		if left < scarce && left < all/10 {
			add("disk-full", fmt.Sprintf("the disk that holds %s on %s is full but for %d MiB of %d", d.root.path("var/lib/ha"), d.settings.Node, left>>20, all>>20),
				"free space there: a node that cannot write its state loses its services, and is then fenced")
		}
	}
	state, local := d.State()
	if apart := local.Apart.Abs(); apart > maxApart {
		add("clocks-apart", fmt.Sprintf("the clocks of %s and %s are %s apart", d.settings.Node, local.Leader, apart.Round(time.Second)),
			"let all hosts follow one source of time (chrony, systemd-timesyncd): events and failures have wrong times until then, and join tokens and rules with dates end early or late")
	}
	if m := state.Member(d.settings.Node); m != nil && !local.Quorate && len(m.Links) > 0 && !slices.Equal(m.Links, d.settings.Links) {
		add("other-address", fmt.Sprintf("%s uses %s, but the other nodes look for it at %s", d.settings.Node, strings.Join(d.settings.Links, ", "), strings.Join(m.Links, ", ")),
			"let at least one of these addresses work again until the node is back: others learn new ones from it")
	}
	if r := d.refused.Load(); r != nil && time.Since(r.last) < asksAnew && r.last.Sub(r.since) > asksAnew/2 {
		host, _, _ := net.SplitHostPort(r.from)
		add("cannot-join", fmt.Sprintf("%s at %s asks to be let in and is refused: %s", r.node, host, r.why), "'ha status' on that host says what it goes on running")
	}
	if l := d.life.Load(); l != nil && l.beats.Load() != nil {
		if f := l.beats.Load().Foreign(); f != nil && time.Since(f.Last) < asksAnew && f.Last.Sub(f.Since) > asksAnew/2 {
			d.strangers.beats(f.From.Unmap())
		}
		if holes := l.beats.Load().BlackHoles(); len(holes) > 0 {
			out = append(out, blackHoleWarning(d.settings.Node, holes))
		}
	}
	out = append(out, d.ownAddressWarnings(&state.Config)...)
	return append(out, d.strangers.warnings()...)
}

const mtuBlackHole = "mtu-black-hole"

func blackHoleWarning(node string, holes []link.BlackHole) api.Warning {
	var paths []string
	for _, h := range holes {
		paths = append(paths, fmt.Sprintf("%d bytes from %s on link %d", h.Size, h.Peer, h.Link+1))
	}
	return api.Warning{
		Code: mtuBlackHole, Severity: "warning",
		Text: fmt.Sprintf("MTU black hole: %s receives small packets, but none of %s", node, strings.Join(paths, ", nor of ")),
		Hint: "set the same MTU on both hosts and on every switch port, VLAN and tunnel between them; until then, services' connections over this path can hang",
	}
}

const (
	tellPause = 2 * time.Second // between two looks for something new to tell
	tellTime  = 5 * time.Second // for the cluster to record it
)

// tellTroubles has the troubles of this host logged when they begin and when they are over,
// so that every node shows them.
func (l *life) tellTroubles() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(tellPause):
		}
		state, local := l.d.State()
		if !local.Quorate {
			continue
		}
		told := api.Told(state, func(node string) bool { return node == l.d.settings.Node })
		now := l.d.hostTroubles()
		var commands []cluster.Command
		say := func(severity, code, text, hint string) {
			commands = append(commands, cluster.Command{Event: &cluster.Event{
				Kind: "node", Node: l.d.settings.Node, Severity: severity, Text: text, Details: map[string]string{cluster.Trouble: code, cluster.Remedy: hint},
			}})
		}
		for _, w := range now {
			// The text of a black hole lists its paths; other texts have figures that change all the time.
			if !slices.ContainsFunc(told, func(t api.Warning) bool { return t.Code == w.Code && (w.Code != mtuBlackHole || t.Text == w.Text) }) {
				say(w.Severity, w.Code, w.Text, w.Hint)
			}
		}
		for _, t := range told {
			if !slices.ContainsFunc(now, func(w api.Warning) bool { return t.Code == w.Code }) {
				say("info", t.Code, "over: "+t.Text, "")
			}
		}
		if len(commands) > 0 {
			limited, done := context.WithTimeout(ctx, tellTime)
			l.d.Request(limited, event.Request{Commands: commands}) // else the next time
			done()
		}
	}
}

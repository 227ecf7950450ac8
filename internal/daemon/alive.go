package daemon

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/status"
)

// alivePause is how often a daemon leaves a sign of life on its disk. That is the time of a
// file, which needs no sync.
const alivePause = 10 * time.Second

const aliveFile = "var/lib/ha/alive"

// markAlive lets the next boot find out when this one ended. When all hosts lose power nobody
// sees it happen, and the outage would seem to begin when they are back.
func (d *Daemon) markAlive(ctx context.Context) {
	online := func(s *cluster.State, l *event.Local) bool {
		m := s.Member(l.Node)
		return l.Quorate && s.FormatInUse() >= cluster.FormatChronicle && m != nil && m.State == cluster.NodeOnline && m.Incarnation == l.Incarnation
	}
	if !api.Await(ctx, d, online) {
		return
	}
	path := d.root.path(aliveFile)
	if file, err := os.Stat(path); err == nil {
		former, _ := os.ReadFile(path)
		d.tellOfDeath(ctx, d.settings.Node, string(former), file.ModTime().Add(alivePause))
	}
	for named := ""; ; {
		_, local := d.State()
		if cause := local.Incarnation.Cause(); cause != named || os.Chtimes(path, time.Time{}, time.Now()) != nil {
			if named = cause; os.WriteFile(path, []byte(cause), 0o600) != nil {
				named = "" // the store tells people of a disk that fails
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-cadence.Next(alivePause):
		}
	}
}

// silenceOf returns the time since a peer's last heartbeat, or the dead time if that is less.
func silenceOf(p event.PeerView, deadTime time.Duration) time.Duration {
	silence := deadTime
	for _, link := range p.Links {
		silence = min(silence, link.Age)
	}
	return silence
}

// watchSilence notes when peers fall silent. They may have booted before anybody has committed that, for lack
// of quorum or because the dead time is longer than a boot.
func (d *Daemon) watchSilence(ctx context.Context) {
	silent := map[cluster.Incarnation]time.Time{}
	for {
		changed := d.Changed()
		state, local := d.State()
		for _, p := range local.Peers {
			switch m := state.Member(p.Node); {
			case m == nil || m.Incarnation.Counter != p.Counter || m.State != cluster.NodeOnline:
			case status.IsPunctual(p) || local.Unwatched(state, m):
				delete(silent, m.Incarnation)
			case silent[m.Incarnation].IsZero():
				silent[m.Incarnation] = time.Now().Add(-silenceOf(p, state.Config.Detection.Resolve().DeadTime))
			}
		}
		for peer, since := range silent {
			if m := state.Member(peer.Node); !local.Quorate || m != nil && m.Incarnation == peer && m.State == cluster.NodeOnline {
				continue
			}
			delete(silent, peer)
			// If this node was lost meanwhile, the silence was its own, and the others know better.
			if self := state.Member(local.Node); self != nil && self.Since.Before(since) {
				d.tellOfDeath(ctx, peer.Node, peer.Cause(), since)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// tellOfDeath corrects the chronicle if it has missed an incarnation much later than that died.
// A fail-over that has gone its usual way needs no correction.
func (d *Daemon) tellOfDeath(ctx context.Context, node, cause string, dead time.Time) {
	state, local := d.State()
	dead = dead.Add(local.Apart).UTC()
	late := func(s cluster.Span) bool { return s.Cause == cause && s.From.Sub(dead) > 2*time.Second }
	if r := state.Chronicle.Node(node); r == nil || cause == "" || !slices.ContainsFunc(r.Spans, late) {
		return
	}
	e := &cluster.Event{
		Kind: "node", Node: node, Cause: cause, Details: map[string]string{cluster.DeadBy: dead.Format(time.RFC3339Nano)},
		Text: fmt.Sprintf("%s was unreachable since %s, which was not recorded at the time", node, dead.Format(time.RFC3339)),
	}
	if reply := d.request(ctx, event.Request{Commands: []cluster.Command{{Event: e}}}); reply.Err != nil {
		d.log.Warn("the last outage is recorded as shorter than it was", "error", reply.Err)
	}
}

package alert

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/status"
)

// How long a trouble has to last, or to be gone, before that is told. Services are down and
// quorum is away for a moment in every failover, which is no reason to wake anybody.
const (
	settleTime = 3 * time.Second
	outageTime = 10 * time.Second
)

const serviceDown = "service-down"

// subject is what makes a trouble the same one while its text changes.
type subject struct{ code, object string }

// troubles returns what is wrong now: the warnings of the status, and what that shows in
// its tables only.
func troubles(view *status.View) (out []*cluster.Notice) {
	s, l := view.State, view.Local
	add := func(w api.Warning) {
		n := &cluster.Notice{Kind: cluster.NoticeTrouble, Code: w.Code, Object: w.Object, Severity: w.Severity, Summary: w.Text, Hint: w.Hint}
		if s.Member(w.Object) != nil {
			n.Node = w.Object
		}
		if i := slices.IndexFunc(out, n.Same); i >= 0 {
			out[i].Summary += "; " + n.Summary
		} else {
			out = append(out, n)
		}
	}
	// Of its own host the leader takes only what it has told the others, or troubles would
	// come and go with the leader.
	v := api.StatusOf(view, api.Told(s, func(node string) bool { return node == l.Node }))
	for _, n := range v.Nodes {
		if n.State == "unclean" {
			add(api.Warning{Code: "node-down", Object: n.Name, Severity: "error", Text: fmt.Sprintf("%s is lost and not fenced yet: %s", n.Name, n.Reason), Hint: "see: ha status"})
		}
	}
	for _, w := range v.Warnings {
		switch w.Code {
		case "node-lost", "peer-suspect", "not-running": // are told for each node and each service
			continue
		case "node-off": // fencing a lost node does not resolve anything
			w.Code = "node-down"
		case "no-place": // nor does the loss of the last one
			if i := slices.IndexFunc(s.Outbox.Open, func(n *cluster.Notice) bool { return n.Code == "last-node" }); i >= 0 {
				out = append(out, s.Outbox.Open[i])
			}
		}
		add(w)
	}
	for _, x := range view.Primitives {
		told := func(n *cluster.Notice) bool { return n.Code == serviceDown && n.Object == x.ID }
		if !x.Up() && (x.Wanted || (!x.Managed || x.Maintenance) && slices.ContainsFunc(s.Outbox.Open, told)) { // maintenance mends nothing
			text := fmt.Sprintf("%s should run and is %s", x.ID, x.State)
			if x.Options.Promotable {
				text = x.ID + " has no promoted instance that works"
			}
			add(api.Warning{Code: serviceDown, Object: x.ID, Severity: "error", Text: text, Hint: "to see why: ha explain " + x.ID})
		}
	}
	return out
}

// tracker compares the troubles that the leader sees with those that are open in the outbox.
type tracker struct {
	differs map[subject]time.Time // since when
	looked  time.Time
	views   status.Cache
}

// look returns what has differed for long enough.
func (t *tracker) look(s *cluster.State, l *event.Local, now time.Time) (changes []cluster.OutboxChange) {
	wanted := slices.ContainsFunc(s.Config.Alerts, func(a cluster.Alert) bool { return a.Selects(&cluster.Notice{Kind: cluster.NoticeTrouble}) })
	if !leads(l) || !s.Alerting() || s.Stop != nil {
		t.differs = nil
		return nil
	}
	if now.Sub(t.looked) < time.Second { // a status of many resources is not cheap
		return nil
	}
	before := t.differs
	t.differs, t.looked = map[subject]time.Time{}, now
	since := func(n *cluster.Notice) time.Time {
		key := subject{n.Code, n.Object}
		if t.differs[key] = before[key]; before[key].IsZero() {
			t.differs[key] = now
		}
		return t.differs[key]
	}
	var present []*cluster.Notice
	if wanted {
		present = troubles(t.views.Of(s, l, now))
	}
	for _, n := range present {
		if slices.ContainsFunc(s.Outbox.Open, n.Same) {
			continue
		}
		n.Time = since(n)
		if lasted := now.Sub(n.Time); lasted >= outageTime || lasted >= settleTime && n.Code != serviceDown {
			changes = append(changes, cluster.OutboxChange{Trouble: n})
		}
	}
	for _, n := range s.Outbox.Open {
		if !slices.ContainsFunc(present, n.Same) && now.Sub(since(n)) >= settleTime {
			changes = append(changes, cluster.OutboxChange{Resolved: &cluster.Notice{Code: n.Code, Object: n.Object, Time: since(n)}})
		}
	}
	return changes
}

// quorumWatch notices that this node's partition has no quorum. Of the nodes that hear each
// other, the one with the first name tells of it.
type quorumWatch struct {
	since time.Time
	lost  *cluster.Notice
}

// tellsFirst tells whether a peer goes before this node. In a large cluster voters go before
// satellites, who do not hear each other.
func tellsFirst(s *cluster.State, l *event.Local, peer string) bool {
	if satellite := l.OnlyVoters(s.Member(l.Node)); satellite != l.OnlyVoters(s.Member(peer)) {
		return satellite
	}
	return peer < l.Node
}

// look returns the same notice for as long as the loss lasts, else nil.
func (q *quorumWatch) look(s *cluster.State, l *event.Local, now time.Time) *cluster.Notice {
	switch {
	case l.Quorate:
		*q = quorumWatch{}
	case q.since.IsZero() || s.Stop != nil || !s.Alerting():
		q.since = now
	case q.lost == nil && now.Sub(q.since) >= outageTime && !slices.ContainsFunc(l.Peers, func(p event.PeerView) bool { return p.Reachable && tellsFirst(s, l, p.Node) }):
		for _, w := range api.Derive(s, l, nil, now).Warnings {
			if w.Code == "no-quorum" {
				q.lost = &cluster.Notice{
					Time: q.since, Kind: cluster.NoticeTrouble, Code: w.Code, Object: l.Node, Node: l.Node, Severity: w.Severity, Summary: l.Node + " has no quorum", Hint: w.Hint,
				}
			}
		}
	}
	return q.lost
}

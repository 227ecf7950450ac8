// Package bulletin spreads what the log does not say yet, for the status of every node. Members
// tell the leader when they ask for their lease, and its answers carry the sum. That needs no
// disk, and reaches satellites, which do not hear each other.
package bulletin

import (
	"reflect"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Board holds the newest bulletin and, for a leader, the material of the next one. The zero value
// is ready for use.
type Board struct {
	current event.Bulletin
	changes uint64
	endings map[string][]event.Ending // by node

	replicas map[string][]event.Replica // likewise
	newest   map[string]word            // likewise
}

// word identifies what a node has said, by its own clock.
type word struct {
	from   cluster.Incarnation
	sentAt time.Duration
}

// NoteRequest replaces what a node has said by the content of its lease request, unless a later
// request has overtaken that one.
func (b *Board) NoteRequest(from cluster.Incarnation, request *event.LeaseMessage) {
	if last := b.newest[from.Node]; last.from == from && request.SentAt < last.sentAt {
		return
	}
	if b.newest == nil {
		b.newest = map[string]word{}
	}
	b.newest[from.Node] = word{from, request.SentAt}
	b.Note(from.Node, request.Bulletin.Endings)
	b.NoteReplicas(from.Node, request.Bulletin.Replicas)
}

// Limit returns how many entries of each kind a bulletin holds. Every member gets a copy several
// times a second, so the sum of those is what is bounded.
func Limit(members int) int { return max(16, 16384/max(members, 1)) }

// Note replaces what a node has said.
func (b *Board) Note(node string, endings []event.Ending) {
	if len(endings) == 0 {
		delete(b.endings, node)
		return
	}
	if b.endings == nil {
		b.endings = map[string][]event.Ending{}
	}
	b.endings[node] = endings
}

// NoteReplicas replaces what a node has said about its copies of replicated resources.
func (b *Board) NoteReplicas(node string, replicas []event.Replica) {
	if b.replicas == nil {
		b.replicas = map[string][]event.Replica{}
	}
	b.replicas[node] = replicas
}

// Issue makes the leader's next bulletin the current one, and returns it.
func (b *Board) Issue(members []cluster.Member, silent []cluster.Incarnation, failing []event.FailedCall) event.Bulletin {
	var endings []event.Ending
	var replicas []event.Replica
	for i := range members {
		if m := &members[i]; !m.Off() && m.State != cluster.NodeLost {
			endings = append(endings, b.endings[m.Name]...)
			replicas = append(replicas, b.replicas[m.Name]...)
		}
	}
	limit := Limit(len(members))
	b.set(event.Bulletin{Endings: first(endings, limit), Silent: first(silent, limit), Failing: first(failing, limit), Replicas: first(replicas, limit)})
	return b.current
}

// Take makes a leader's bulletin the current one. If this node leads next, it continues from there.
func (b *Board) Take(news event.Bulletin) (changed bool) {
	before := b.changes
	b.set(news)
	clear(b.endings)
	for _, e := range news.Endings {
		b.Note(e.Node, append(b.endings[e.Node], e))
	}
	clear(b.replicas)
	for _, r := range news.Replicas {
		b.NoteReplicas(r.Node, append(b.replicas[r.Node], r))
	}
	return b.changes != before
}

func (b *Board) set(news event.Bulletin) {
	if old := &b.current; !slices.Equal(old.Endings, news.Endings) || !slices.Equal(old.Silent, news.Silent) || !slices.Equal(old.Failing, news.Failing) ||
		!slices.EqualFunc(old.Replicas, news.Replicas, func(x, y event.Replica) bool { return reflect.DeepEqual(x, y) }) {
		b.current = news
		b.changes++
	}
}

// Current returns the newest bulletin. It is read-only.
func (b *Board) Current() event.Bulletin { return b.current }

// Changes grows whenever Current changes.
func (b *Board) Changes() uint64 { return b.changes }

func first[T any](list []T, n int) []T { return slices.Clip(list[:min(len(list), n)]) }

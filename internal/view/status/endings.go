package status

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
)

// currentEndings returns the endings that the state does not have yet, by instance and node. The
// local view may be older than the state, and what it has of other nodes is older still.
func (v *View) currentEndings() map[place]event.Ending {
	endings := map[place]event.Ending{}
	for _, e := range slices.Backward(v.Local.Endings) { // the first says why the others followed
		isPreparing := v.Names(e.Node, heartbeat.StillServes(e.Name))
		if m := v.State.Member(e.Node); m != nil && !v.overtaken(e, m) && !isPreparing {
			endings[place{e.Name, e.Node}] = e
		}
	}
	return endings
}

func (v *View) overtaken(e event.Ending, m *cluster.Member) bool {
	// Call IDs count within one incarnation, and a history is that of the last one that has reported.
	if own := m.Name == v.Node && v.Local.Own != nil; !own && (!m.Reported || m.Incarnation.Counter != e.Counter) {
		return m.Reported && m.Incarnation.Counter > e.Counter
	}
	h := m.HistoryOf(e.Name)
	return h != nil && h.Newest() != nil && h.Newest().CallID > e.After
}

// noteEnding corrects an instance that the state has as running, and reports whether it has stopped.
// The state lacks that for long while the node's report waits for a slow probe.
func (v *View) noteEnding(i *client.Instance, name string) (stopped bool) {
	switch e, ends := v.endings[place{name, i.Node}]; {
	case !ends || i.Unknown:
	case e.Over:
		return true
	case e.Action == "monitor":
		i.Failed = e.Action
	default:
		i.Stopping = true
	}
	return false
}

// endingPrimitives returns where the endings leave no instance of a primitive that works.
func (v *View) endingPrimitives() map[place]bool {
	primitives := map[place]bool{}
	for at := range v.endings {
		primitives[place{cluster.ConfiguredID(at.resource), at.node}] = true
	}
	for _, p := range v.Primitives {
		for _, i := range p.On {
			if Describe(i).Serves() {
				delete(primitives, place{p.ID, i.Node})
			}
		}
	}
	return primitives
}

// OrderedToStop returns the primitives that a plan is stopping or demoting somewhere.
func (v *View) OrderedToStop() (primitives []string) {
	for _, e := range v.endings {
		if e.Ordered {
			primitives = append(primitives, cluster.ConfiguredID(e.Name))
		}
	}
	return primitives
}

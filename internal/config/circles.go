package config

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// maxNamed bounds how many resources of a circle are named.
const maxNamed = 8

// CheckOrders refuses mandatory orders that close a circle: each of its resources waits
// for the next one, so that none of them ever starts, or none ever stops. The language
// allows it, and configurations of other clusters have it.
func CheckOrders(cfg *cluster.Config) []Problem {
	if len(cfg.Orders) == 0 {
		return nil // groups alone make no circle
	}
	return circles(cfg, readWaits(cfg, false), "it creates a cycle in which nothing can start: ")
}

// CheckOptionalOrders remarks on circles that need an optional order. That holds whenever both
// of its resources are to start, or to stop, and then they wait for each other like any.
func CheckOptionalOrders(cfg *cluster.Config) []Problem {
	if len(cfg.Orders) == 0 {
		return nil
	}
	out := circles(cfg, readWaits(cfg, true), "it creates a cycle that blocks starting or stopping these resources together, even with optional orders: ")
	if len(out) > 0 && len(CheckOrders(cfg)) > 0 {
		return nil // the worse ones first
	}
	for i := range out {
		out[i].Remark = true
	}
	return out
}

// circles blames one order for each circle.
func circles(cfg *cluster.Config, w *waits, text string) []Problem {
	var out []Problem
	for circle := w.circle(); circle != nil; circle = w.circle() {
		last := 0 // the order that was written last is the one to blame
		for i, at := range circle {
			if w.all[at].order > w.all[circle[last]].order {
				last = i
			}
		}
		blamed := w.all[circle[last]].order
		if blamed == implicitOrder {
			break // a group that holds a resource twice, which is refused elsewhere
		}
		circle = slices.Concat(circle[last:], circle[:last])
		out = append(out, Problem{At: "order " + cfg.Orders[blamed].ID, Text: text + w.tell(circle), Hint: w.remedy(cfg, circle)})
		w.drop(blamed)
	}
	return out
}

// circle returns waits of which each waits for the next, and the last for the first;
// nil if there are none. What can happen is put aside for good, so that all calls
// together take no longer than the waits are many, and the circles long.
func (w *waits) circle() []int {
	for len(w.free) > 0 {
		m := w.free[len(w.free)-1]
		w.free = w.free[:len(w.free)-1]
		w.moments[m].happens = true
		for _, at := range w.moments[m].before {
			w.end(at)
		}
	}
	for w.first < len(w.moments) && w.moments[w.first].happens {
		w.first++
	}
	if w.first == len(w.moments) {
		return nil
	}
	// All that is left waits for something that is left, so this way comes back to itself.
	var way []int
	passed := map[int]int{} // moments, and how long the way was there
	for m := w.first; ; {
		if since, again := passed[m]; again {
			return way[since:]
		}
		passed[m] = len(way)
		after := w.moments[m].after
		for w.all[after[0]].over {
			after = after[1:]
		}
		w.moments[m].after = after
		way = append(way, after[0])
		m = w.all[after[0]].first
	}
}

// drop forgets what one order says.
func (w *waits) drop(order int) {
	for at := w.said[order]; at < len(w.all) && w.all[at].order <= order; at++ {
		if w.all[at].order == order { // and not what a kind says that came up then
			w.end(at)
		}
	}
}

// end ends one wait; what has waited for nothing else can happen.
func (w *waits) end(at int) {
	if w.all[at].over {
		return
	}
	w.all[at].over = true
	then := &w.moments[w.all[at].then]
	if then.waiting--; then.waiting == 0 {
		w.free = append(w.free, w.all[at].then)
	}
}

// tell spells a circle out: "site waits for shop, which waits for site".
func (w *waits) tell(circle []int) string {
	var names []string
	for _, at := range circle {
		if name := w.moments[w.all[at].then].String(); len(names) == 0 || names[len(names)-1] != name {
			names = append(names, name)
		}
	}
	first := names[0]
	if more := len(names) - maxNamed; more > 0 {
		names = append(names[:maxNamed:maxNamed], fmt.Sprintf("%d others in turn", more))
	}
	return names[0] + " waits for " + strings.Join(append(names[1:], first), ", which waits for ")
}

// remedy says which orders take part in a circle, and what to do with them.
func (w *waits) remedy(cfg *cluster.Config, circle []int) string {
	var orders, groups []string
	for _, at := range circle {
		switch k := &w.all[at]; {
		case k.order != implicitOrder:
			if id := cfg.Orders[k.order].ID; !slices.Contains(orders, id) {
				orders = append(orders, id)
			}
		case k.group != "" && !slices.Contains(groups, k.group):
			groups = append(groups, k.group)
		}
	}
	remedy := "remove or reverse this order"
	if len(orders) > 1 {
		slices.Sort(orders)
		if more := len(orders) - maxNamed; more > 0 {
			orders = append(orders[:maxNamed:maxNamed], fmt.Sprintf("%d others", more))
		}
		remedy = "remove or reverse one of these orders: " + strings.Join(orders, ", ")
	}
	if len(groups) > 0 {
		return fmt.Sprintf("the group %s waits for its members, and each of them for the one before: %s", strings.Join(groups, ", like "), remedy)
	}
	return remedy
}

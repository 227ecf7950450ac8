package tickle

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/driver/syn"
)

// pauses precede the challenges after a move. The repeats cover lost packets, late lists and slow
// routes. Linux answers at most one challenge in 500 ms.
var pauses = []time.Duration{0, 600 * time.Millisecond, time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second}

// Lists has the connections to each virtual IP.
type Lists map[netip.Addr][]syn.Connection

// ledger is what one node knows about the clients of all virtual IPs. It has no clock or I/O.
type ledger struct {
	node      string
	addresses map[netip.Addr]*address
	version   int // counts the changes to this node's lists
}

type address struct {
	holder string // "" between two holders
	left   bool   // it has left this node since the last listing
	round  int    // the index in pauses, which every node follows to know when lists are obsolete
	due    time.Time
	lists  map[string][]syn.Connection // by node
}

func (a *address) moving() bool { return a.holder != "" && a.round < len(pauses) }

// follow takes the holder of each address, and reports whether one has come to or left this node.
func (l *ledger) follow(now time.Time, holders map[netip.Addr]string) (moved bool) {
	maps.DeleteFunc(l.addresses, func(ip netip.Addr, _ *address) bool { _, exists := holders[ip]; return !exists })
	for ip, holder := range holders {
		a := l.addresses[ip]
		if a == nil {
			a = &address{lists: map[string][]syn.Connection{}}
			l.addresses[ip] = a
		}
		if a.holder != holder {
			a.left = a.holder == l.node
			moved = moved || a.left || holder == l.node
			a.holder, a.round, a.due = holder, 0, now.Add(pauses[0])
		}
	}
	return moved
}

// watches reports whether this node lists the connections to an address.
func (l *ledger) watches(ip netip.Addr) bool {
	a := l.addresses[ip]
	return a != nil && (a.holder == l.node || a.left)
}

// note takes this host's connections.
func (l *ledger) note(found Lists) {
	for ip, a := range l.addresses {
		if !l.watches(ip) {
			continue
		}
		list := found[ip]
		if a.left { // without the address, the host could not tell a client that its connection has ended
			list, a.left = append(list, a.lists[l.node]...), false
		}
		if list = normalize(list); !slices.Equal(list, a.lists[l.node]) {
			a.lists[l.node] = list
			l.version++
		}
	}
}

// receive takes another node's lists.
func (l *ledger) receive(node string, lists Lists) {
	for ip, list := range lists {
		if a := l.addresses[ip]; a != nil {
			a.lists[node] = normalize(slices.DeleteFunc(list, func(c syn.Connection) bool { return c.Client.Addr().BitLen() != ip.BitLen() }))
		}
	}
}

func normalize(list []syn.Connection) []syn.Connection {
	slices.SortFunc(list, func(a, b syn.Connection) int { return cmp.Or(a.Client.Compare(b.Client), cmp.Compare(a.Port, b.Port)) })
	list = slices.Compact(list)
	return list[:min(len(list), maxConnections)]
}

// own returns this node's lists.
func (l *ledger) own() Lists {
	lists := Lists{}
	for ip, a := range l.addresses {
		if list, has := a.lists[l.node]; has {
			lists[ip] = list
		}
	}
	return lists
}

// advance returns the connections that this node challenges now, and when to call it again (zero: never).
func (l *ledger) advance(now time.Time) (stale Lists, next time.Time) {
	stale = Lists{}
	for ip, a := range l.addresses {
		if a.moving() && !now.Before(a.due) {
			for node, list := range a.lists {
				if a.holder == l.node && node != l.node && len(list) > 0 {
					stale[ip] = append(stale[ip], list...)
				}
			}
			if a.round++; a.moving() {
				a.due = now.Add(pauses[a.round])
			} else {
				maps.DeleteFunc(a.lists, func(node string, _ []syn.Connection) bool { return node != a.holder })
			}
		}
		if a.moving() && (next.IsZero() || a.due.Before(next)) {
			next = a.due
		}
	}
	return stale, next
}

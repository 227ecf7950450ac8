package tickle

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"linuxha/internal/driver/syn"
)

var (
	vip   = netip.MustParseAddr("10.0.0.100")
	start = time.Unix(1, 0)
)

func clients(ports ...uint16) Lists {
	lists := Lists{vip: nil}
	for _, port := range ports {
		lists[vip] = append(lists[vip], syn.Connection{Port: 80, Client: netip.AddrPortFrom(vip.Next(), port)})
	}
	return lists
}

func ledgerOf(node, holder string) *ledger {
	l := &New(Options{Node: node}).ledger
	moveTo(l, holder)
	return l
}

// moveTo returns the number of challenges until the move is over.
func moveTo(l *ledger, holder string) (challenges int) {
	l.follow(start, map[netip.Addr]string{vip: holder})
	for now := start; !now.IsZero(); {
		var stale Lists
		stale, now = l.advance(now)
		challenges += len(stale[vip])
	}
	return challenges
}

func TestListsLastUntilTheNextHolderHasUsedThem(t *testing.T) {
	for node, want := range map[string]int{"b": 2 * len(pauses), "c": 0} {
		l := ledgerOf(node, "a")
		l.receive("a", clients(1, 2))
		if got := moveTo(l, "") + moveTo(l, "b"); got != want {
			t.Errorf("%s sends %d challenges, want %d", node, got, want)
		}
		if got := moveTo(l, "") + moveTo(l, node); got != 0 {
			t.Errorf("%s sends %d challenges after a later move", node, got)
		}
	}
}

func TestTheLastListKeepsConnectionsThatEndedUnannounced(t *testing.T) {
	l := ledgerOf("a", "a")
	l.note(clients(1, 2))
	if l.note(clients(2, 1)); l.version != 1 {
		t.Error("an unchanged list would be sent again")
	}
	l.note(clients(2, 3))
	moveTo(l, "")
	l.note(clients(3, 4))
	l.note(clients())
	if got := l.own()[vip]; !slices.Equal(got, clients(2, 3, 4)[vip]) {
		t.Errorf("got %v", got)
	}
}

func TestReceivedListsAreBounded(t *testing.T) {
	l := ledgerOf("b", "a")
	list := []syn.Connection{{}}
	for port := range uint16(maxConnections + 1) {
		list = append(list, clients(port)[vip]...)
	}
	l.receive("a", Lists{vip: list, vip.Prev(): nil})
	if kept := l.addresses[vip].lists["a"]; len(l.addresses) != 1 || len(kept) != maxConnections || !kept[0].Client.IsValid() {
		t.Errorf("%d addresses, %d connections from %v on", len(l.addresses), len(kept), kept[0])
	}
}

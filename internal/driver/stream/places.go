package stream

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"sync"
)

// maxStrangers bounds the connections that have not shown yet that a member has
// made them: strangers cannot take all memory.
const maxStrangers = 64

// places are the connections of whom nobody knows yet who they are. None is ever
// refused, and none waits: when all places are taken, the address that has most of
// them loses its oldest one, and a member's address is spared. So idle or slow
// connections cost only who makes them.
type places struct {
	limit   int // 0: maxStrangers
	mu      sync.Mutex
	taken   []place // oldest first
	members map[string][]netip.Addr
}

type place struct {
	conn net.Conn
	from netip.Addr
}

// take gives conn a place; leave gives it back.
func (p *places) take(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.taken = append(p.taken, place{conn, sourceOf(conn)})
	if len(p.taken) > cmp.Or(p.limit, maxStrangers) {
		i := p.worst()
		p.taken[i].conn.Close()
		p.taken = slices.Delete(p.taken, i, i+1)
	}
}

// leave gives the place of conn back, and tells whether it had one.
func (p *places) leave(conn net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := len(p.taken)
	p.taken = slices.DeleteFunc(p.taken, func(x place) bool { return x.conn == conn })
	return len(p.taken) < before
}

// worst returns the oldest place of the address that has most of them, of a
// stranger's if there is one.
func (p *places) worst() int {
	count := map[netip.Addr]int{}
	for _, x := range p.taken {
		count[x.from]++
	}
	spared := map[netip.Addr]bool{}
	for _, addresses := range p.members {
		for _, address := range addresses {
			spared[address] = true
		}
	}
	worst := 0
	for i, x := range p.taken {
		w := p.taken[worst].from
		if spared[w] && !spared[x.from] || spared[w] == spared[x.from] && count[x.from] > count[w] {
			worst = i
		}
	}
	return worst
}

// know says at which addresses a member is; none: it is no member any more.
func (p *places) know(member string, at []netip.AddrPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.members == nil {
		p.members = map[string][]netip.Addr{}
	}
	delete(p.members, member)
	for _, address := range at {
		p.members[member] = append(p.members[member], address.Addr().Unmap())
	}
}

func sourceOf(conn net.Conn) netip.Addr {
	address, ok := conn.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	return address.AddrPort().Addr().Unmap()
}

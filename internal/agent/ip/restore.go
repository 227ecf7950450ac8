package ip

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/core/event"
)

// restoreRate is how often in a minute an address is added again. Beyond that, another program is
// fighting for the interface, and the address is better off on another node.
const restoreRate = 10

// restore adds an address again that another program has removed, as network managers do when they
// reconfigure an interface. It returns neither a place nor an error if the address is not meant to be here.
//
// Only a recurring monitor restores. The operations of a resource never overlap, and a stop begins by
// releasing the address, so no address returns after that.
func (a *Agent) restore(ctx context.Context, op event.Operation, c config) (*place, error) {
	a.mu.Lock()
	h := a.held[op.Name]
	a.mu.Unlock()
	mine, granted := a.startOf(op.Name), a.o.Host.Granted
	if h == nil || op.Interval == 0 || mine.Address.Addr() != c.addr || granted == nil {
		return nil, nil
	}
	if h.restores.take(time.Now(), restoreRate) > 0 {
		return nil, errors.New("another program keeps removing it")
	}
	// The host's own address may be gone too. It should return first, because the first address
	// in a network is the source of the host's connections.
	settle(ctx, a.grace, func() bool {
		_, problem := a.serving(c)
		return problem == "" && granted(op)
	})
	p, problem := a.serving(c)
	if link, err := netlink.LinkByIndex(mine.Link); p == nil && err == nil {
		p = placeOn(link, mine.Address)
		problem = p.problem()
	}
	asked := problem != "" || !p.canAsk()
	if !asked {
		problem, asked = a.checkFirst(ctx, op.Name, p, c)
	}
	if problem != "" {
		return nil, errors.New(problem)
	}
	if ctx.Err() != nil || !granted(op) {
		return nil, nil
	}
	if err := a.add(op.Name, c, p); err != nil {
		return nil, fmt.Errorf("add it to %s: %w", p.name, err)
	}
	a.o.Log.Warn("another program removed a virtual IP; it was added again", "resource", op.Name, "address", p.prefix, "link", p.name)
	if c.addr.Is4() {
		a.promoteSecondaries(p)
	}
	if !asked {
		go a.checkLater(op)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.changed(h, *p, "")
		a.look(h) // it may be gone again, which was no news until now
	}
	return p, nil
}

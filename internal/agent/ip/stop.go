package ip

import (
	"context"
	"errors"
	"fmt"

	"linuxha/internal/core/event"
)

// maxCopies bounds how often a stop removes one address: it can be on several interfaces, but
// another program may also keep adding it.
const maxCopies = 8

func (a *Agent) stop(ctx context.Context, op event.Operation) event.Result {
	if err := a.stopSpeaker(ctx, op); err != nil {
		return failed(err)
	}
	c, _ := parseConfig(op.Params)
	if c.vrrp { // without a speaker, the address belongs to another program
		c = config{}
	}
	routesErr := a.routes.Remove(op.Name, c.routeList())
	withdrawn, err := a.removeAll(op.Name, c)
	if err := errors.Join(routesErr, err); err != nil {
		return failed(err)
	}
	return event.Result{Withdrawn: withdrawn}
}

// removeAll removes the address that was added or adopted, and then whatever a monitor would still
// find. Only the host's own address stays. It reports whether this host was the only holder.
func (a *Agent) removeAll(resource string, c config) (withdrawn bool, err error) {
	held := a.release(resource) // first, so that the removal is no news
	if mine := a.startOf(resource); mine.Address.IsValid() {
		recorded := c // tells the link where the record does not
		recorded.addr = mine.Address.Addr()
		removed, err := a.withdraw(resource, recorded, mine)
		if err != nil {
			return false, err
		}
		a.forget(resource)
		withdrawn = removed && recorded.addr == c.addr
	}
	for copies := 0; c.addr.IsValid(); copies++ {
		removed, err := a.withdraw(resource, c, added{})
		if err != nil {
			return false, err
		}
		if !removed {
			break
		}
		if copies == maxCopies {
			return false, fmt.Errorf("address %v is still present after it was removed; another program keeps adding it", c.addr)
		}
	}
	return withdrawn && held != nil && held.contested == "", nil
}

// withdraw removes the address from one interface. It returns false if there is none to remove.
func (a *Agent) withdraw(resource string, c config, mine added) (bool, error) {
	p, err := find(c, mine)
	if p == nil {
		return false, err
	}
	may, err := a.mayRemove(c.addr)
	if err != nil {
		return false, err
	}
	if !may {
		a.o.Log.Warn("the host's own address is not removed", "resource", resource, "address", p.prefix, "link", p.name)
		return false, nil
	}
	if err := a.remove(p); err != nil {
		return false, fmt.Errorf("remove %v from %s: %w", p.prefix, p.name, err)
	}
	return true, nil
}

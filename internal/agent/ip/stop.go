package ip

import (
	"fmt"

	"linuxha/internal/core/event"
)

// maxCopies bounds how often a stop removes one address: it can be on several interfaces, but
// another program may also keep adding it.
const maxCopies = 8

// stop removes the address that was added or adopted, and then whatever a monitor would still
// find. Only the host's own address stays.
func (a *Agent) stop(op event.Operation) event.Result {
	held := a.release(op.Name) // first, so that the removal is no news
	c, _ := parseConfig(op.Params)
	withdrawn := false
	if mine := a.startOf(op.Name); mine.Address.IsValid() {
		recorded := c // tells the link where the record does not
		recorded.addr = mine.Address.Addr()
		removed, err := a.withdraw(op.Name, recorded, mine)
		if err != nil {
			return failed(err)
		}
		a.forget(op.Name)
		withdrawn = removed && recorded.addr == c.addr
	}
	for copies := 0; c.addr.IsValid(); copies++ {
		removed, err := a.withdraw(op.Name, c, added{})
		if err != nil {
			return failed(err)
		}
		if !removed {
			break
		}
		if copies == maxCopies {
			return failed(fmt.Errorf("address %v is still present after it was removed; another program keeps adding it", c.addr))
		}
	}
	return event.Result{Withdrawn: withdrawn && held != nil && held.contested == ""}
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

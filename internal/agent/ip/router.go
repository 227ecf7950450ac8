package ip

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/ip/claimer"
	"linuxha/internal/policy/iproute"
)

// router is the addresses of a virtual router, for its speaker. Each is recorded, watched and
// announced like the address of a resource, under the name "RESOURCE ADDRESS".
type router struct {
	agent    *Agent
	resource string
	first    config // of the parameter address, even if that is not set
	configs  []config
	routes   []iproute.Route
}

func (r *router) name(c config) string { return r.resource + " " + c.addr.String() }

func (r *router) Locate() (link string, err error) {
	configs := r.configs
	if len(configs) == 0 {
		configs = []config{r.first}
	}
	for _, c := range slices.Backward(configs) {
		p, problem := r.agent.serving(c)
		if problem != "" {
			return "", errors.New(problem)
		}
		link = p.name
	}
	return link, nil
}

// intruder describes an address that is on this host without the speaker having added it, or
// returns "". The host then answers for it, whoever wins the election.
func (r *router) intruder() string {
	for _, c := range r.configs {
		if r.agent.isService(c.addr) {
			continue
		}
		if p, _ := find(c, added{}); p != nil && !r.agent.isService(c.addr) { // the speaker may just have added it
			return fmt.Sprintf("another program has added %v to %s; if that is keepalived, stop it on this host", c.addr, p.name)
		}
	}
	return ""
}

func (r *router) Others(like netip.Addr) ([]netlink.Addr, error) {
	all, err := addresses(like)
	return slices.DeleteFunc(all, func(entry netlink.Addr) bool {
		prefix, ok := prefixOf(entry.IPNet)
		return !ok || r.agent.isService(prefix.Addr())
	}), err
}

func (r *router) Add() error {
	for _, c := range r.configs {
		if err := r.add(c); err != nil {
			return fmt.Errorf("add %v: %w", c.addr, err)
		}
	}
	r.agent.claims.Hold(r.resource, r.first.claim, claimer.Tenure{Permitted: func() bool { return r.agent.speakers.MayClaim(r.resource) }})
	return nil
}

func (r *router) Routes() []iproute.Route { return r.routes }

func (r *router) KeepRoutes() error { return r.agent.routes.Keep(r.resource, r.routes) }

func (r *router) CannotClaim() bool { return r.agent.claims.Unfit(r.resource) }

func (r *router) InterruptClaim() { r.agent.claims.Interrupt(r.resource) }

func (r *router) add(c config) error {
	a, name := r.agent, r.name(c)
	p, err := find(c, a.startOf(name))
	switch {
	case err != nil:
		return err
	case p == nil:
		a.release(name) // so that it is announced again
		if p, err = choose(c, a.isService); err == nil {
			err = a.add(name, c, p)
		}
	case !a.startOf(name).Address.IsValid():
		err = a.record(name, p)
	case c.addr.Is6() && a.heldWithOtherLifetime(name, c):
		err = setLifetime(c, p)
	}
	if err != nil {
		return err
	}
	a.hold(name, c, p)
	if c.addr.Is4() {
		a.promoteSecondaries(p)
	}
	return nil
}

func (a *Agent) heldWithOtherLifetime(name string, c config) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.held[name] != nil && a.held[name].config.preferred != c.preferred
}

func (r *router) Announce() {
	a := r.agent
	a.claims.Doubt(r.resource)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range r.configs {
		if h := a.held[r.name(c)]; h != nil && h.broken == "" && h.place.hasNeighbours() {
			a.tell(h)
		}
	}
}

// Remove removes the routes, the configured addresses, and those that were added under other parameters.
func (r *router) Remove() error {
	r.agent.claims.Release(r.resource)
	errs := []error{r.agent.routes.Remove(r.resource, r.routes)}
	for _, c := range r.configs {
		_, err := r.agent.removeAll(r.name(c), c)
		errs = append(errs, err)
	}
	for _, name := range r.agent.added.Names() {
		if strings.HasPrefix(name, r.resource+" ") {
			_, err := r.agent.removeAll(name, config{})
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

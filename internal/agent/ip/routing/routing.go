// Package routing adds and removes the routes that belong to virtual IPs. It marks them with a
// protocol number of their own, and so never replaces or removes a route of the host.
package routing

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"syscall"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/records"
	"linuxha/internal/policy/iproute"
)

// Set is the routes of this host's virtual IPs. Several of them may list the same route.
type Set struct {
	mu      sync.Mutex // one resource's removal must not overlap with another's addition
	boot    string
	records *records.Store[record] // by resource
	log     *slog.Logger
}

// record has the routes that a resource may have added. They are removed by it, because the
// parameters may have changed since.
type record struct {
	Boot   string          `json:"boot"`
	Routes []iproute.Route `json:"routes"`
}

// Open returns a set that continues from the records of an earlier daemon in dir.
func Open(dir, boot string, log *slog.Logger) (*Set, error) {
	store, err := records.Open(dir, func(r *record) error {
		if r.Boot != boot {
			return errors.New("not of this boot")
		}
		return nil
	})
	return &Set{boot: boot, records: store, log: log}, err
}

// Repair rewrites the records that have vanished.
func (s *Set) Repair() (int, error) { return s.records.Repair() }

// Keep adds those of a resource's routes that are missing, and removes those that it no longer has.
// If the kernel refuses a route, Keep adds the others and returns the first refusal.
func (s *Set) Keep(resource string, routes []iproute.Route) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	former, _ := s.records.Get(resource)
	if !slices.Equal(former.Routes, routes) {
		if err := s.replaceRecord(resource, former.Routes, routes); err != nil {
			return err
		}
	}
	var refusal error
	for _, r := range routes {
		switch err := add(r); {
		case err == nil:
			s.log.Info("added a route of a virtual IP", "resource", resource, "route", r)
		case !errors.Is(err, syscall.EEXIST) && refusal == nil:
			refusal = fmt.Errorf("cannot add the route %q: %w", r, explain(r, err))
		}
	}
	return refusal
}

// Remove removes the routes that a resource has added. It includes the configured ones, in case the
// record was lost.
func (s *Set) Remove(resource string, configured []iproute.Route) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	former, _ := s.records.Get(resource)
	if len(former.Routes)+len(configured) == 0 {
		return nil
	}
	return s.replaceRecord(resource, slices.Concat(former.Routes, configured), nil)
}

// replaceRecord removes the former routes that no resource wants, and then records the wanted ones.
func (s *Set) replaceRecord(resource string, former, wanted []iproute.Route) error {
	staying := slices.Concat(wanted, s.routesOfOthers(resource))
	for _, r := range slices.Backward(former) {
		if slices.Contains(staying, r) {
			continue
		}
		switch err := remove(r); {
		case err == nil:
			s.restoreSimilar(r, staying)
		case !isAbsent(err):
			return fmt.Errorf("cannot remove the route %q: %w", r, err)
		}
	}
	if len(wanted) == 0 {
		return s.records.Remove(resource)
	}
	return s.records.Put(resource, record{Boot: s.boot, Routes: wanted})
}

// routesOfOthers returns the routes of the other virtual IPs that this host holds.
func (s *Set) routesOfOthers(resource string) (routes []iproute.Route) {
	for _, name := range s.records.Names() {
		if other, found := s.records.Get(name); found && name != resource {
			routes = append(routes, other.Routes...)
		}
	}
	return routes
}

// restoreSimilar adds the routes again that a removal may have hit. To the kernel, an option that the
// removed route lacks, such as the metric, matches any value.
func (s *Set) restoreSimilar(removed iproute.Route, staying []iproute.Route) {
	for _, r := range staying {
		if r.To != removed.To {
			continue
		}
		if err := add(r); err != nil && !errors.Is(err, syscall.EEXIST) {
			s.log.Debug("cannot restore a route, so its holder will try again", "route", r, "error", err)
		}
	}
}

// isAbsent reports whether a removal has failed because the host lacks the route, its interface or
// its whole address family, as after a boot with ipv6.disable=1.
func isAbsent(err error) bool {
	_, noInterface := errors.AsType[netlink.LinkNotFoundError](err)
	noFamily := errors.Is(err, syscall.EOPNOTSUPP) || errors.Is(err, syscall.EAFNOSUPPORT)
	return noInterface || noFamily || errors.Is(err, syscall.ESRCH) || errors.Is(err, syscall.ENODEV)
}

// explain replaces the kernel's error for the usual mistake, which would name the wrong network.
func explain(r iproute.Route, err error) error {
	if r.Via.IsValid() && (errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, syscall.EHOSTUNREACH)) {
		return fmt.Errorf("%v is not in a network of this host", r.Via)
	}
	return err
}

// Package routing adds and removes the routes that belong to virtual IPs. It marks them with a
// protocol number of their own, and so never replaces or removes a route of the host.
package routing

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"

	"linuxha/internal/agent/records"
	"linuxha/internal/policy/iproute"
)

// Set is the routes of this host's virtual IPs. Calls for the same resource must not overlap.
type Set struct {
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
	former, _ := s.records.Get(resource)
	if len(former.Routes)+len(configured) == 0 {
		return nil
	}
	return s.replaceRecord(resource, slices.Concat(former.Routes, configured), nil)
}

// replaceRecord removes the former routes that are not wanted, and then records the wanted ones.
func (s *Set) replaceRecord(resource string, former, wanted []iproute.Route) error {
	for _, r := range slices.Backward(former) {
		if slices.Contains(wanted, r) {
			continue
		}
		if err := remove(r); err != nil && !isAbsent(err) {
			return fmt.Errorf("cannot remove the route %q: %w", r, err)
		}
	}
	if len(wanted) == 0 {
		return s.records.Remove(resource)
	}
	return s.records.Put(resource, record{Boot: s.boot, Routes: wanted})
}

// isAbsent reports whether a removal has failed because the route, or its interface, is gone.
func isAbsent(err error) bool {
	_, noInterface := errors.AsType[netlink.LinkNotFoundError](err)
	return noInterface || errors.Is(err, syscall.ESRCH) || errors.Is(err, syscall.ENODEV)
}

// explain replaces the kernel's error for the usual mistake, which would name the wrong network.
func explain(r iproute.Route, err error) error {
	if r.Via.IsValid() && (errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, syscall.EHOSTUNREACH)) {
		return fmt.Errorf("%v is not in a network of this host", r.Via)
	}
	return err
}

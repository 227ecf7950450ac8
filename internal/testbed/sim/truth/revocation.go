package truth

import (
	"slices"
	"time"
)

// Revoked reports whether a service was taken from the present boot of a host, which may still run it.
func (t *Truth) Revoked(name, service string) bool {
	return slices.Contains(t.newest.Revoked[service], Holder{name, t.hosts[name].boot})
}

// checkReturns takes the revocations of the previous state. None may end while its primary runs.
func (t *Truth) checkReturns(at time.Duration, service string, before []Holder) {
	for _, a := range t.active[service] {
		if a.Promoted && slices.Contains(before, Holder{a.Host, t.hosts[a.Host].boot}) && !t.Revoked(a.Host, service) {
			t.breach(at, "gate", "%s is no longer revoked from %s, where it is still promoted", service, a.Host)
		}
	}
}

// Exposed: clients reach a service on a host at a time when a revocation must have cut them off.
func (t *Truth) Exposed(at time.Duration, name, service string) {
	for _, a := range t.active[service] {
		if a.Host == name && t.Revoked(name, service) && (a.Promoted || t.exclusive(service)) {
			t.breach(at, "gate", "%s is revoked from %s, and clients still reach it there", service, name)
		}
	}
}

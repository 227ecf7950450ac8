package truth

import (
	"slices"
	"time"
)

// order is what a service waits for.
type order struct {
	first    string
	promoted bool
}

// debt is who has yet to be told of a start or promotion that has succeeded.
type debt struct {
	service, action string
	by, to          string // hosts
	since           time.Duration
}

// done is when what others wait for was last done, and where.
type done struct {
	at time.Duration
	by []Holder
	// unseen is the host on which it has ended unreported since, and no operation has looked.
	unseen string
}

// lag is how long an order may have been on its way, and how long the cluster may take
// to notice that what it rests on is gone.
const lag = 5 * time.Second

// Order says that a service starts only after another one has started, or was promoted.
func (t *Truth) Order(first string, promoted bool, then string) {
	t.orders[then] = order{first, promoted}
}

// Pass notes until when what others wait for was done.
func (t *Truth) Pass(now time.Duration) {
	for _, o := range t.orders {
		var by []Holder
		for _, a := range t.active[o.first] {
			if a.Promoted || !o.promoted {
				by = append(by, Holder{a.Host, t.hosts[a.Host].boot})
			}
		}
		if by != nil {
			t.done[o] = done{at: now, by: by}
		} else if last := t.done[o]; slices.ContainsFunc(last.by, func(h Holder) bool { return h.Host == last.unseen && t.newest.Lives[h.Host] == h.Boot }) {
			last.at = now
			t.done[o] = last
		}
	}
}

// Unseen says whether a service has ended unreported on a host, without any operation having looked at it
// since, as before its first monitor. For so long the cluster may count on it.
func (t *Truth) Unseen(host, service string, unseen bool) {
	for o, last := range t.done {
		if o.first == service && slices.ContainsFunc(last.by, func(h Holder) bool { return h.Host == host }) {
			if last.unseen = ""; unseen {
				last.unseen = host
			}
			t.done[o] = last
		}
	}
}

// Starts: an agent is told to start a service. All that it has to wait for must be done,
// as far as the cluster can know: not before a host is found to be gone is it asked what
// that host had done.
func (t *Truth) Starts(at time.Duration, host, service string) {
	t.noteStart(host, service)
	o, ordered := t.orders[service]
	last := t.done[o]
	unnoticed := func(h Holder) bool { return t.newest.Lives[h.Host] == h.Boot && !t.has(h) }
	if ordered && at-last.at > lag && !slices.ContainsFunc(last.by, unnoticed) {
		t.breach(at, "order", "%s starts %s, but %s is not active (promoted: %v) since %v", host, service, o.first, o.promoted, last.at)
	}
}

// has tells whether a boot of a host has power.
func (t *Truth) has(h Holder) bool { return t.hosts[h.Host].power && t.hosts[h.Host].boot == h.Boot }

// Did: an agent has started or promoted a service whose instances are told of that.
func (t *Truth) Did(at time.Duration, host, service, action string) {
	t.Excuse(host, service)
	for _, a := range t.active[service] {
		t.debts = append(t.debts, debt{service, action, host, a.Host, at})
	}
}

// Told: an agent is told what was done.
func (t *Truth) Told(host, service, action string) {
	t.debts = slices.DeleteFunc(t.debts, func(d debt) bool { return d.to == host && d.service == service && d.action == action })
}

// Excuse: what a host did with a service, or with any (""), is past, or nobody could tell
// it anything.
func (t *Truth) Excuse(host, service string) {
	t.debts = slices.DeleteFunc(t.debts, func(d debt) bool {
		return (d.to == host || d.by == host) && (service == "" || d.service == service)
	})
}

// LeftAlone: the cluster does nothing with a service, also tells nobody of it.
func (t *Truth) LeftAlone(service string) {
	t.debts = slices.DeleteFunc(t.debts, func(d debt) bool { return d.service == service })
}

// Settled: nothing has happened for a while, so that everybody must have been told of
// everything.
func (t *Truth) Settled(at time.Duration) {
	for _, d := range t.debts {
		t.breach(at, "told", "%s was not told of the %s of %s on %s at %v", d.to, d.action, d.service, d.by, d.since)
	}
}

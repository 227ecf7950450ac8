// Package balancer keeps this node's part in the balancers of virtual IPs: the nftables table, the
// address on lo, and the draining of its instance before a planned stop. It runs on every node,
// whichever holds the address.
package balancer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
)

const (
	// Poll is how often Sync should be called while there are balancers.
	Poll = 100 * time.Millisecond
	// linger is how long a node that leaves keeps forwarding, until its peers and the clients know.
	linger = 500 * time.Millisecond
)

// Goal is what the cluster expects of this node for one balancer.
type Goal struct {
	cluster.Balancer
	Health   plugin.Health        // of the local instance
	Unprobed cluster.BackendState // what the previous daemon reported, until this one has probed the instance
	Vacated  bool                 // no instance is going to start here
	CutOff   bool                 // only other nodes reach the gateway
	// Monitored reports whether the cluster would notice that the instance has stopped. In maintenance it would not.
	Monitored func() bool
	// Peers are the other nodes. One that cannot be reached is idle.
	Peers     map[string]cluster.Backend
	RollsAt   string // the node whose turn it is in a rolling restart
	Unreached string // as this node has last reported
}

// Options connect a Set to the daemon. All are required.
type Options struct {
	Node, Boot string
	Run        string // the directory of the records
	// Goals returns false while the configuration is not known.
	Goals        func() ([]Goal, bool)
	InterfaceFor func(address netip.Addr, configured string) (string, error)
	Changed      func() // Backends has changed; it must not block
	Log          *slog.Logger
}

// record is written before the host is changed, so that any later daemon can undo that.
type record struct {
	Boot    string            `json:"boot"`
	Address netip.Addr        `json:"address"`
	Link    string            `json:"link"`
	Foreign bool              `json:"foreign,omitempty"` // lo had the address already, and keeps it
	ARP     map[string]string `json:"arp,omitempty"`     // the settings' values before any balancer
}

// Set is the balancers of one daemon. Its methods may be called from any goroutine.
type Set struct {
	o       Options
	records *records.Store[record] // by virtual IP

	mu         sync.Mutex // held while the host is changed
	backends   map[string]*backend
	complained bool // of a removal that keeps failing

	stops sync.Map // of stop, by the id of the operation; it must not wait for mu

	reportMu sync.Mutex
	reported map[string]cluster.Backend
}

// Open returns a Set that continues with what an earlier daemon of this boot has installed.
func Open(o Options) (*Set, error) {
	store, err := records.Open(o.Run, func(r *record) error {
		if r.Boot != o.Boot || !r.Address.IsValid() {
			return errors.New("not of this boot")
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read which balancers are installed: %w", err)
	}
	return &Set{o: o, records: store, backends: map[string]*backend{}}, nil
}

// Backends returns this node's part in each balancer, and false before that is known.
func (s *Set) Backends() (map[string]cluster.Backend, bool) {
	s.reportMu.Lock()
	defer s.reportMu.Unlock()
	return s.reported, s.reported != nil
}

// Sync makes the host agree with the goals, and reports whether it has any balancer.
func (s *Set) Sync() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	// This is read first: a stop that ends in between must not make its instance look like a serving one.
	stops := s.stopsByClone()
	goals, known := s.o.Goals()
	if !known {
		return false
	}
	for _, id := range s.records.Names() {
		r, _ := s.records.Get(id)
		if !slices.ContainsFunc(goals, func(g Goal) bool { return g.ID == id && g.Address == r.Address }) {
			s.remove(id)
		}
	}
	backends, report := map[string]*backend{}, map[string]cluster.Backend{}
	for _, g := range goals {
		b := s.backends[g.ID]
		if b == nil || b.goal.Address != g.Address {
			b = &backend{set: s}
		}
		backends[g.ID], report[g.ID] = b, b.sync(g, stops[g.Serves])
	}
	s.backends = backends
	s.reportMu.Lock()
	defer s.reportMu.Unlock()
	if s.reported == nil || !maps.Equal(report, s.reported) {
		s.reported = report
		s.o.Changed()
	}
	return len(goals)+len(s.records.Names()) > 0
}

// Close removes the balancers whose packets do not visit this node. The others go on without the daemon.
func (s *Set) Close() {
	s.Sync()
	s.mu.Lock()
	defer s.mu.Unlock()
	wait := linger
	for id, b := range s.backends {
		if b.goal.Health == plugin.Absent && !b.state.HasConnections() && (b.goal.RollsAt != s.o.Node || b.goal.Vacated) {
			time.Sleep(wait)
			wait = 0
			s.remove(id)
		}
	}
	s.o.Goals = func() ([]Goal, bool) { return nil, false }
}

// stop is one that is waiting or running.
type stop struct {
	clone string
	began time.Time
}

// Stopping withdraws the instance of a clone from its balancers, until Stopped is called with the
// same id. It keeps its connections meanwhile. Neither method blocks.
func (s *Set) Stopping(id, clone string) { s.stops.Store(id, stop{clone, time.Now()}) }

// Stopped ends what Stopping has begun.
func (s *Set) Stopped(id string) { s.stops.Delete(id) }

// Drain waits until the connections of a stopping instance have ended, their time is over, it has
// failed, or mayWait returns false.
func (s *Set) Drain(ctx context.Context, clone string, mayWait func() bool) {
	for ctx.Err() == nil && mayWait() {
		s.Sync()
		if !s.waitsFor(clone) {
			return
		}
		time.Sleep(Poll)
	}
}

func (s *Set) waitsFor(clone string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.backends {
		if b.goal.Serves == clone && b.state == cluster.BackendDraining && len(b.awaited) > 0 && time.Now().Before(b.until) {
			return true
		}
	}
	return false
}

// stopsByClone returns when the stops of the clones' instances began.
func (s *Set) stopsByClone() map[string]time.Time {
	began := map[string]time.Time{}
	for _, value := range s.stops.Range {
		x := value.(stop)
		began[x.clone] = x.began
	}
	return began
}

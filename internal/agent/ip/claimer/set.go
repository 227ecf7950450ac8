// Package claimer runs the claim and verify commands of virtual IPs, when package claim says so.
package claimer

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"linuxha/internal/agent/records"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/claim"
)

// Options configure a Set.
type Options struct {
	Node      string
	Run, Boot string // the directory of its records, and the boot that they are valid for
	Changed   func() // a report has changed; it must not block
	Log       *slog.Logger
}

// Set has a worker for each virtual IP with a claim command. No method but Await and Close waits
// for a command.
type Set struct {
	o       Options
	records *records.Store[record]
	running sync.WaitGroup
	unfit   sync.Map // of bool, by resource; an election must not wait for mu while a record is written

	mu      sync.Mutex         // also guards the workers
	workers map[string]*worker // by resource; nil after Close
}

type record struct {
	Boot string `json:"boot"`
	claim.Memory
}

// Open returns a set that continues from the records of an earlier daemon.
func Open(o Options) (*Set, error) {
	store, err := records.Open(o.Run, func(r *record) error {
		if r.Boot != o.Boot {
			return errors.New("not of this boot")
		}
		return nil
	})
	return &Set{o: o, records: store, workers: map[string]*worker{}}, err
}

// Repair rewrites the records that have vanished.
func (s *Set) Repair() (int, error) { return s.records.Repair() }

// Close kills the commands that are running.
func (s *Set) Close() {
	s.mu.Lock()
	for _, w := range s.workers {
		w.end()
	}
	s.workers = nil
	s.mu.Unlock()
	s.running.Wait()
}

// Configure names the virtual IPs that this node may hold. One that it holds keeps the parameters
// of its operations.
func (s *Set) Configure(all map[string]claim.Config) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, w := range s.workers {
		if _, stays := all[id]; !stays && !w.Holds {
			w.end()
			delete(s.workers, id)
			s.save(id, claim.Memory{})
		}
	}
	for id, c := range all {
		if w := s.workers[id]; s.workers != nil && (w == nil || !w.Holds) {
			s.configure(id, c)
		}
	}
}

func (s *Set) configure(id string, c claim.Config) *worker {
	w := s.workers[id]
	if w == nil {
		w = s.startWorker(id, c)
		s.workers[id] = w
	} else if w.Config != c {
		w.interrupt()
		w.Reconfigure(c)
		w.publish()
	}
	return w
}

// Tenure describes how this node holds an address.
type Tenure struct {
	// Found: the address was here already, so it counts as delivered.
	Found bool
	// Permitted reports whether this node may act on the address now.
	Permitted func() bool
}

// Hold begins or continues a tenure.
func (s *Set) Hold(id string, c claim.Config, t Tenure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.workers == nil || c.Claim == "" {
		return
	}
	w := s.configure(id, c)
	switch {
	case !w.Holds && !t.Found:
		w.interrupt()
		w.Take(time.Now())
	case !w.Holds:
		w.Holds, w.Delivered, w.Displaced = true, true, false
		fallthrough
	case w.permitted == nil:
		w.Resume(time.Now())
	}
	w.permitted = t.Permitted
	w.publish()
}

// Await waits until a held address is delivered, or its claim has failed.
func (s *Set) Await(ctx context.Context, id string) {
	for ctx.Err() == nil {
		s.mu.Lock()
		w := s.workers[id]
		if w == nil || !w.Holds || w.Delivered || w.Failure != "" {
			s.mu.Unlock()
			return
		}
		changed := w.changed
		s.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// Release ends a tenure, and kills its command.
func (s *Set) Release(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.workers[id]; w != nil && w.Holds {
		w.interrupt()
		w.Release()
		w.permitted = nil
		w.publish()
	} else if r, _ := s.records.Get(id); r.Holds { // of an earlier daemon
		former := claim.Schedule{Memory: r.Memory}
		former.Release()
		s.save(id, former.Memory)
	}
}

// Interrupt kills the command of a virtual IP. That is no failure: the command stays due, and a claim
// waits for its permission again.
func (s *Set) Interrupt(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.workers[id]; w != nil {
		w.interrupt()
	}
}

// Update passes an event to the schedule of a virtual IP, if it has one.
func (s *Set) Update(id string, event func(*claim.Schedule)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.workers[id]; w != nil {
		event(&w.Schedule)
		w.publish()
	}
}

// Doubt has a held address verified or claimed again.
func (s *Set) Doubt(id string) { s.Update(id, func(x *claim.Schedule) { x.Doubt(time.Now()) }) }

// Holds reports whether a tenure has begun in this boot, and not ended.
func (s *Set) Holds(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.workers[id]; w != nil {
		return w.Holds
	}
	r, _ := s.records.Get(id)
	return r.Holds
}

// Unfit reports whether another node should hold a virtual IP.
func (s *Set) Unfit(id string) bool {
	unfit, _ := s.unfit.Load(id)
	return unfit == true
}

// AwaitsVerify is that of a virtual IP's schedule.
func (s *Set) AwaitsVerify(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.workers[id] != nil && s.workers[id].AwaitsVerify()
}

// Has reports whether an address is one that is claimed.
func (s *Set) Has(address netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.workers {
		if own, err := netip.ParseAddr(w.Config.Address); err == nil && own == address {
			return true
		}
	}
	return false
}

// Reports returns that of each virtual IP.
func (s *Set) Reports() map[string]cluster.ClaimReport {
	s.mu.Lock()
	defer s.mu.Unlock()
	reports := map[string]cluster.ClaimReport{}
	for id, w := range s.workers {
		reports[id] = w.ClaimReport
	}
	return reports
}

func (s *Set) save(id string, m claim.Memory) {
	s.unfit.Store(id, m.Unfit)
	if err := s.records.Put(id, record{s.o.Boot, m}); err != nil {
		s.o.Log.Warn("a restarted daemon would not know the state of a claim", "resource", id, "error", err)
	}
	s.o.Changed()
}

// Package disk keeps a tie-breaker's record on one or three shared disks. A disk has no
// compare-and-swap, so the package builds it from plain reads and writes with Disk Paxos (Gafni
// and Lamport): each of the two nodes writes only the blocks of its own slot, and reads both slots.
package disk

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
	"linuxha/internal/host/cadence"
)

// Register is one node's access to a set of disks. At most one Register may swap in each slot.
type Register struct {
	slot    int
	devices []*device
	closed  context.Context
	close   context.CancelFunc

	turn    chan struct{} // held during a request; guards highest
	highest uint64        // the last ballot used, which may not have reached any disk yet

	mu       sync.Mutex
	excluded map[*device]error
	set      [16]byte // of the last majority
}

var (
	_ register.Register  = (*Register)(nil)
	_ register.Redundant = (*Register)(nil)
)

// Open does no I/O: a disk is opened when it is first needed, and again after every error.
func Open(paths []string, slot int) (*Register, error) {
	return open(paths, slot, func(path string) file { return &worker{path: path} })
}

func open(paths []string, slot int, access func(path string) file) (*Register, error) {
	if err := checkCount(paths); err != nil {
		return nil, err
	}
	if slot < 0 || slot >= slots {
		return nil, fmt.Errorf("a tie-breaker disk has no slot %d", slot)
	}
	r := &Register{slot: slot, turn: make(chan struct{}, 1), excluded: map[*device]error{}}
	r.closed, r.close = context.WithCancel(context.Background())
	for _, path := range paths {
		d := &device{path: path, jobs: make(chan job, 1), file: access(path), area: make([]byte, areaSize)}
		r.devices = append(r.devices, d)
		go d.run(r.closed.Done())
	}
	return r, nil
}

func checkCount(paths []string) error {
	if len(paths) != 1 && len(paths) != 3 {
		return fmt.Errorf("a tie-breaker needs one disk or three, not %d", len(paths))
	}
	return nil
}

// Close ends the requests. It does not wait for a hung disk, whose worker ends when the I/O does.
func (r *Register) Close() error {
	r.close()
	return nil
}

// Identity is the ID that Init gave the set.
func (r *Register) Identity() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return fmt.Sprintf("%x", r.set)
}

// request runs f after the earlier requests. Writes that have not begun when f returns are dropped.
func (r *Register) request(ctx context.Context, f func(context.Context) error) error {
	if r.closed.Err() != nil {
		return errors.New("the tie-breaker's disks are closed")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.closed, cancel)()
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
		return f(ctx)
	case <-ctx.Done():
		return fmt.Errorf("wait for an earlier request to the disks: %w", ctx.Err())
	}
}

// Read returns the value with the highest ballot. It is only a hint: on three disks it can be that
// of a swap that was interrupted, and which a later swap discards.
func (r *Register) Read(ctx context.Context, _ string) (data []byte, version string, err error) {
	err = r.request(ctx, func(ctx context.Context) error {
		set, v, err := r.step(ctx, nil, patience)
		if version = v.value.version(set); version != "" {
			data = v.value.Data[:v.value.Length]
		}
		return err
	})
	return data, version, err
}

// Check writes the scratch block. It succeeds with two disks of three; Degraded then names the third.
func (r *Register) Check(ctx context.Context, _ string) error {
	return r.request(ctx, func(ctx context.Context) error {
		set, _, err := r.step(ctx, nil, slow)
		if err == nil {
			_, _, err = r.step(ctx, &write{set: set}, slow)
		}
		return err
	})
}

// Swap tries ballots until one decides the outcome, or ctx ends.
func (r *Register) Swap(ctx context.Context, _, version string, data []byte) error {
	if len(data) > tiebreaker.MaxRecord {
		return fmt.Errorf("the record has %d bytes; a disk holds at most %d", len(data), tiebreaker.MaxRecord)
	}
	return r.request(ctx, func(ctx context.Context) error {
		s := swap{version: version, data: data}
		for pause := 4 * time.Millisecond; ; pause = min(2*pause, 256*time.Millisecond) {
			if err := r.try(ctx, &s); err != errOvertaken {
				return err
			}
			if !cadence.Sleep(ctx, rand.N(pause)) {
				return errOvertaken
			}
		}
	})
}

var errOvertaken = errors.New("the other node kept writing to the disks at the same time")

// swap is a Swap in progress.
type swap struct {
	version string
	data    []byte
	first   uint64 // the ballot under which the new value was first written; 0 before that
}

// try runs one ballot.
func (r *Register) try(ctx context.Context, s *swap) error {
	set, v, err := r.step(ctx, nil, patience)
	if err != nil {
		return err
	}
	ballot := ballotAbove(max(v.promise, r.highest), r.slot)
	r.highest = ballot
	put := func(ring int, val value) (view, error) {
		_, v, err := r.step(ctx, &write{set, ring, ballot, val}, patience)
		if err == nil && v.promise > ballot {
			err = errOvertaken
		}
		return v, err
	}

	if v, err = put(promises, value{}); err != nil {
		return err
	}
	next := v.value
	switch {
	case next.version(set) == s.version:
		if s.first == 0 {
			s.first = ballot
		}
		next = value{Swaps: next.Swaps, Length: uint16(len(s.data))}
		next.Swaps[r.slot] = s.first
		copy(next.Data[:], s.data)
	case s.first == 0:
		return register.ErrConflict
	default:
		// An earlier ballot wrote the new value, perhaps to some disks only. Writing the value
		// that was found under this ballot settles whether that counts.
	}
	if _, err := put(values, next); err != nil {
		return err
	}
	if next.Swaps[r.slot] != s.first {
		return register.ErrConflict
	}
	return nil
}

package acceptance

import (
	"errors"
	"time"

	"linuxha/internal/testbed/lab"
)

// fault is something that happens to the primary. Mending it concerns power and cables
// only: nobody helps the cluster or the service.
type fault struct {
	name   string
	inject func(r *trial, primary string) error
	mend   func(l *lab.Lab, primary string) error // may be nil
}

var faults = []fault{
	{"power lost", (*trial).crash, (*lab.Lab).Start},
	{"process killed", (*trial).kill, nil},
	{"moved by hand", (*trial).move, nil},
	{"cut off", (*trial).cutOff, func(l *lab.Lab, _ string) error { return l.Heal("") }},
}

func (r *trial) crash(primary string) error { return r.lab.Crash(primary) }

func (r *trial) kill(primary string) error {
	_, err := shell(r.t.Context(), r.lab, primary, r.Kill)
	return err
}

func (r *trial) move(primary string) error {
	if _, err := shell(r.t.Context(), r.lab, primary, r.Move, primary); err != nil {
		return err
	}
	if r.isPrimary(r.t.Context(), primary) {
		return errors.New("the command has succeeded, and the primary is where it was")
	}
	return nil
}

// cutOff parts the primary from the other nodes until the cluster has acted on it. The
// client still reaches both sides, which is how a split brain loses writes.
func (r *trial) cutOff(primary string) error {
	for _, peer := range r.lab.Nodes() {
		if peer == primary {
			continue
		}
		if err := r.lab.Cut(lab.Cut{Host: primary, Peer: peer, Direction: lab.Both}); err != nil {
			return err
		}
	}
	r.await("one side is fenced", func() error {
		s, err := r.lab.ClusterStatus(r.t.Context())
		if err != nil {
			return err
		}
		for _, n := range s.Nodes {
			if n.State == "offline" {
				return nil
			}
		}
		return errors.New("no node is offline")
	})
	return nil
}

// play takes a redundant service through one fault until it is redundant again.
func (r *trial) play(f fault) outcome {
	o := outcome{fault: f.name, from: r.awaitRedundancy()}
	r.awaitWrites()
	begin := time.Now()
	if err := f.inject(r, o.from); err != nil {
		r.t.Fatalf("%s on %s: %v", f.name, o.from, err)
	}
	r.awaitWrites()
	if f.mend != nil {
		if err := f.mend(r.lab, o.from); err != nil {
			r.t.Fatalf("mend %s: %v", o.from, err)
		}
	}
	o.to = r.awaitRedundancy()
	o.redundant = time.Since(begin)
	r.awaitWrites()
	r.checkWrites()
	outage := r.writes.longestGap(begin)
	o.outage, o.agents = outage.length(), covered(outage, r.operations())
	return o
}

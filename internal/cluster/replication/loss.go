package replication

import (
	"errors"
	"fmt"
	"slices"
)

// Loss describes what promoting a node against the verdict would give up.
type Loss struct {
	// Refusal says why the node cannot be promoted even so. The other fields are then empty.
	Refusal string `json:"refusal,omitempty"`
	// Kept is the position up to which the database survives. Every later commit is lost.
	Kept Position `json:"kept,omitzero"`
	// Known is how many bytes of WAL after Kept are known to have been written. Copies report their
	// positions only now and then, so more may be lost, also if this is 0.
	Known uint64 `json:"known,omitempty"`
	// Unheard names the nodes that may have those commits. They are rewound when they return.
	Unheard []string `json:"unheard,omitempty"`
}

// Loss returns what AcceptLoss would cost.
func (r Record) Loss(node string, ctx Context) Loss {
	if err := r.mayAccept(node, ctx); err != nil {
		return Loss{Refusal: err.Error()}
	}
	r.Accepted = ""
	loss := Loss{Kept: r.furthest(node), Unheard: r.Verdict(ctx).Needed}
	written := r.Floor.Offset
	for _, c := range r.Copies {
		if r.History.Includes(c.Flushed) {
			written = max(written, c.Flushed.Offset)
		}
	}
	loss.Known = written - min(written, r.History.shared(r.Answers[node].History, loss.Kept))
	return loss
}

// AcceptLoss returns the change that lets a node be promoted although commits may be lost. It holds
// until the node is promoted or stops being up.
func (r Record) AcceptLoss(node string) Change { return r.change(ChangeAccept, node) }

func (r *Record) accept(c Change, ctx Context) error {
	if err := r.mayAccept(c.Node, ctx); err != nil {
		return err
	}
	r.Accepted = c.Node
	return nil
}

func (r Record) mayAccept(node string, ctx Context) error {
	r.Accepted = ""
	switch v := r.Verdict(ctx); {
	case r.System == "":
		return errors.New("the database has not been created yet")
	case r.IsOpen():
		return fmt.Errorf("%s is the primary; use a switchover instead", r.Primary.Node)
	case v.Safe():
		return fmt.Errorf("no loss needs to be accepted: %s", v)
	case r.primaryMayServe(ctx):
		return fmt.Errorf("%[1]s may still be acknowledging commits; power it off, then run: ha fence confirm %[1]s", r.Primary.Node)
	case len(r.Foreign) > 0:
		return fmt.Errorf("%s; stop it first", Verdict{Reason: ForeignServer, Needed: r.Foreign})
	case !ctx.promotable(node):
		return fmt.Errorf("the configuration does not allow %s to be the primary", node)
	case r.Answers[node].Copy == 0:
		return fmt.Errorf("%s has not reported a usable copy; its instance must be running", node)
	}
	return nil
}

// primaryMayServe reports whether nothing but R4 keeps the last primary from committing (SAFETY.md#revocation, S6).
func (r Record) primaryMayServe(ctx Context) bool {
	return slices.Contains(ctx.Revoked, r.Primary.Node)
}

// furthest returns the highest position that a node's copy can reach by fetching.
func (r Record) furthest(node string) Position {
	best := r.Answers[node].Position
	for _, other := range sortedNodes(r.Answers) {
		if a := r.Answers[other]; a.Position.Offset > best.Offset && r.mayFetch(node, other) {
			best = a.Position
		}
	}
	return best
}

// shared returns the offset up to which a WAL with the history own, which ends at p, agrees with h.
func (h History) shared(own History, p Position) uint64 {
	if h.Includes(p) {
		return p.Offset
	}
	shared := uint64(0)
	for i, b := range own {
		end := p.Offset
		if i+1 < len(own) {
			end = own[i+1].Start
		}
		for j, common := range h {
			if common == b {
				if shared = end; j+1 < len(h) {
					shared = min(end, h[j+1].Start)
				}
			}
		}
	}
	return shared
}

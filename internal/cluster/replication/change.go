package replication

import (
	"errors"
	"fmt"
	"slices"
)

// ChangeKind names a change to a record. Drivers propose all but the last three, which are an
// administrator's; see [Record.RequestRebuild], [Record.AcceptLoss] and [Record.Adopt].
type ChangeKind string

const (
	ChangeClaim   ChangeKind = "claim"   // the node will create or adopt the database
	ChangeFound   ChangeKind = "found"   // it has done so
	ChangeRenew   ChangeKind = "renew"   // the node's copy gets a new ID
	ChangeGuard   ChangeKind = "guard"   // the node's data may hold what the cluster never wrote
	ChangeFlush   ChangeKind = "flush"   // the copy has reached a position
	ChangeAnswer  ChangeKind = "answer"  // the copy is sealed, or the node has none
	ChangeServe   ChangeKind = "serve"   // the primary is promoted
	ChangePropose ChangeKind = "propose" // a new set may come into force
	ChangeSettle  ChangeKind = "settle"  // the newest set is in force, and is the only one from now on
	ChangeResume  ChangeKind = "resume"  // the primary has outlasted a maintenance
	ChangeWaited  ChangeKind = "waited"  // AnswerWait has passed
	ChangeRebuild ChangeKind = "rebuild" // the node's copy is to be made from scratch
	ChangeAccept  ChangeKind = "accept"  // the node is to be promoted despite a possible loss
	ChangeAdopt   ChangeKind = "adopt"   // the node's data is to replace the database
)

// Change is a compare-and-set on a record: it applies only while the epoch, whether that is open, and
// the ID of the node's copy are still what its author saw. A refused change needs no handling, since
// the driver derives its next step from the newer record.
type Change struct {
	Kind  ChangeKind `json:"kind"`
	Node  string     `json:"node"`
	Epoch uint64     `json:"epoch,omitempty"`
	Open  bool       `json:"open,omitempty"`
	Copy  CopyID     `json:"copy,omitempty"`

	System   string   `json:"system,omitempty"`
	Data     Data     `json:"data,omitempty"`
	Foreign  bool     `json:"foreign,omitempty"`
	ByHand   bool     `json:"by_hand,omitempty"`
	Position Position `json:"position,omitzero"`
	History  History  `json:"history,omitempty"`
	// Set is the proposed or settled set, with the serial of the newest set that the author saw.
	Set Set `json:"set,omitzero"`
}

// ErrOutdated is the refusal of a change whose author saw an older record.
var ErrOutdated = errors.New("the database's replication state has changed in the meantime")

// ByAdministrator reports whether a user may request the change. The others must come from Node.
func (c Change) ByAdministrator() bool {
	return c.Kind == ChangeRebuild || c.Kind == ChangeAccept || c.Kind == ChangeAdopt
}

// change begins a change that is based on this record.
func (r Record) change(kind ChangeKind, node string) Change {
	return Change{Kind: kind, Node: node, Epoch: r.Epoch, Open: r.IsOpen(), Copy: r.Copies[node].ID}
}

// Apply returns the record after a change, or the same record and the reason for refusing the change.
func (r Record) Apply(c Change, ctx Context) (Record, error) {
	if !slices.Contains(ctx.Nodes, c.Node) && !(r.IsOpen() && c.Node == r.Primary.Node) {
		return r, fmt.Errorf("%s keeps no copy of this database", c.Node)
	}
	if c.Epoch != r.Epoch || c.Open != r.IsOpen() || c.Copy != r.Copies[c.Node].ID {
		return r, ErrOutdated
	}
	next := r
	if err := next.apply(c, ctx); err != nil {
		return r, err
	}
	return next, nil
}

func (r *Record) apply(c Change, ctx Context) error {
	switch c.Kind {
	case ChangeClaim:
		return r.claim(c, ctx)
	case ChangeFound:
		return r.found(c, ctx)
	case ChangeRenew:
		known := r.Copies[c.Node]
		next := Copy{Rebuild: known.Rebuild}
		if c.Data == Present {
			next.Guarded, next.Disputed = known.Guarded, known.Disputed
		}
		return r.renew(c.Node, next)
	case ChangeGuard:
		return r.guard(c.Node)
	case ChangeRebuild:
		return r.rebuild(c)
	case ChangeFlush:
		return r.flush(c)
	case ChangeAnswer:
		return r.answer(c, ctx)
	case ChangeAccept:
		return r.accept(c, ctx)
	case ChangeAdopt:
		return r.adopt(c.Node, ctx)
	case ChangeServe:
		return r.serve(c)
	case ChangeResume:
		return r.resume(c, ctx)
	case ChangeWaited:
		return r.endWait()
	case ChangePropose:
		return r.propose(c)
	case ChangeSettle:
		return r.settle(c)
	}
	return fmt.Errorf("unknown replication change %q", c.Kind)
}

// located checks that a change carries a position and the history that leads to it.
func (c Change) located() error {
	if c.Position.Timeline == 0 || c.History.Timeline() != c.Position.Timeline {
		return fmt.Errorf("the history of %s does not end with the timeline of its position, %s", c.Node, c.Position)
	}
	return nil
}

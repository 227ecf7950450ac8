package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/interim"
	"linuxha/internal/core/standby"
	"linuxha/internal/driver/clock"
)

// A host that cannot be readmitted for lack of a leader borrows a member's state, and runs its
// stateless services by that (SAFETY.md#stateless-resources).

const (
	// borrowAfter lets a readmission that needs only an election come first.
	borrowAfter = 3 * time.Second
	// nameInUseLimit is longer than a leader takes to notice that a member has lost its state.
	nameInUseLimit = time.Minute
)

// loan is a borrowed state, as it is kept for the next daemon of this boot.
type loan struct {
	Boot       string      `json:"boot"`
	State      []byte      `json:"state"`
	StandbyEnd standby.End `json:"standby_end,omitzero"`
}

func (r Root) loan() string { return r.path("run/ha/borrowed.json") }

// lend returns this node's state for a host that has borrowed none or an older revision, or nil.
func (d *Daemon) lend(asks event.Looked, has uint64) []byte {
	state, local := d.State()
	if state.Revision <= has || has == 0 && !state.Agreed().HasStateless() || !interim.MayLend(state, local, asks) {
		return nil
	}
	data, err := cluster.EncodeState(state)
	if err != nil {
		d.log.Error("cannot lend the state", "node", asks.Node, "error", err)
	}
	return data
}

// borrower runs the stateless services while the daemon asks to rejoin.
type borrower struct {
	d         *Daemon
	restarted bool           // another daemon has run in this boot
	state     *cluster.State // nil: none is borrowed
	kept      loan           // belongs to the coreRun, while there is one
	stop      func()         // ends the coreRun that runs them; nil: none does
	ownName   time.Time      // when no other host was last known to use this node's name
}

func (d *Daemon) newBorrower(restarted bool) *borrower {
	b := &borrower{d: d, restarted: restarted, ownName: time.Now()}
	var kept loan
	if readJSON(d.root.loan(), &kept) == nil && kept.Boot == d.boot {
		b.kept = kept
		b.take(kept.State)
	}
	return b
}

func (b *borrower) revision() uint64 {
	if b.state == nil {
		return 0
	}
	return b.state.Revision
}

// take replaces the borrowed state by a newer one.
func (b *borrower) take(data []byte) {
	state, err := cluster.DecodeState(data, cluster.Format)
	if err != nil {
		b.d.log.Error("cannot read the state that a member has lent", "error", err)
		return
	}
	if state.Revision <= b.revision() {
		return
	}
	b.pause()
	b.state, b.kept.Boot, b.kept.State = state, b.d.boot, data
	b.save()
}

func (b *borrower) save() {
	if err := writeJSON(b.d.root.loan(), b.kept, 0o600); err != nil {
		b.d.log.Warn("the borrowed state will not outlast this daemon", "error", err)
	}
}

// refused gives the services up if this host is not, or no longer, the member: no reclassification
// would wait for it.
func (b *borrower) refused(ctx context.Context, err error) {
	if !errors.Is(err, errNameInUse) {
		b.ownName = time.Now()
	}
	if b.state != nil && (errors.Is(err, errRemoved) || errors.Is(err, errClone) || time.Since(b.ownName) > nameInUseLimit) {
		b.pause()
		b.d.stopServices(ctx, func(id string) bool { return !b.runs(id) })
		b.state, b.kept = nil, loan{}
		b.d.forgetLoan()
		b.d.view.forget()
	}
}

// runs reports whether a resource is stateless by the borrowed state.
func (b *borrower) runs(id string) bool { return b.state != nil && b.state.Agreed().Stateless(id) }

// resume manages the services, if there is a state for that.
func (b *borrower) resume(ctx context.Context) {
	if b.state == nil || b.stop != nil {
		return
	}
	d := b.d
	d.log.Warn("running the stateless services by a member's configuration", "revision", b.state.Revision)
	l := d.newCoreRun(savingNode{interim.New(clock.Now(), d.settings.Node, d.boot, b.state, b.kept.StandbyEnd), b})
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	b.stop = func() { cancel(); <-ended }
	go func() {
		defer close(ended)
		if _, err := l.run(ctx, b.restarted); err != nil {
			d.log.Error("cannot run the stateless services", "error", err)
		}
	}()
}

// savingNode saves the end of a standby before the request for it is answered.
type savingNode struct {
	*interim.Node
	b *borrower
}

func (n savingNode) Ready() event.Ready {
	r := n.Node.Ready()
	if end := n.StandbyEnd(); end != n.b.kept.StandbyEnd {
		n.b.kept.StandbyEnd = end
		n.b.save()
	}
	return r
}

// pause leaves the services as they are, for another runner.
func (b *borrower) pause() {
	if b.stop != nil {
		b.stop()
		b.stop = nil
	}
}

// forgetLoan keeps a later daemon from acting on a borrowed state that may be outdated by then.
func (d *Daemon) forgetLoan() {
	if err := os.Remove(d.root.loan()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		d.log.Error("cannot remove the borrowed state", "error", err)
	}
}

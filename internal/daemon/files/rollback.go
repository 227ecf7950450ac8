package files

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"linuxha/internal/daemon/files/tree"
)

// withoutEdits returns this node's files in the current version, except where that would empty a path.
func (p *push) withoutEdits() tree.Tree { return p.own.found.Overlay(p.own.agreed.Filled()) }

// chooseAgreed prepares the rollback of a node that has edits. It concerns no other node.
func (p *push) chooseAgreed() {
	for _, m := range p.others() {
		m.close()
	}
	p.members, p.skipped = []*member{p.self}, nil
	p.role, p.target, p.version = undoesEdits, p.withoutEdits(), p.own.base.Version
}

// choosePrevious prepares the rollback of the last push. Other paths stay as they are now.
func (p *push) choosePrevious() error {
	if err := p.chooseVersion(); err != nil {
		return err
	}
	previous, err := p.findPrevious()
	if err != nil {
		return err
	}
	changes := reversal(previous.Installed.Unmask(p.own.found), previous.Tree.Unmask(p.own.found))
	p.role, p.target = rollsBack, p.own.found.Apply(changes)
	return nil
}

// findPrevious prefers the sender of the last push: a receiver may have had edits, or skipped a version.
func (p *push) findPrevious() (best message, err error) {
	for _, m := range append([]*member{p.self}, p.others()...) {
		previous, err := m.ask(message{Op: opPrevious, Set: p.Set})
		switch {
		case err != nil:
			return best, err
		case previous.Tree.IsZero() || !p.hasLastPush(m):
		case m.node == p.own.base.Version.From:
			p.source = m.node
			return previous, nil
		case best.Tree.IsZero() || previous.Version.Number > best.Version.Number:
			best, p.source = previous, m.node
		}
	}
	if best.Tree.IsZero() {
		return best, errNoPrevious
	}
	return best, nil
}

var errNoPrevious = errors.New("this node has no edits, and no reachable node has a previous version that differs; a rollback does not undo another tool's deployment")

// settleSender leaves the sender's edits in place after a failure, unless they have broken its service.
func (p *push) settleSender() (outcome string) {
	isEdited := !p.own.found.Same(p.withoutEdits())
	switch {
	case !isEdited && len(p.own.base.Unseen) > 0 && p.own.set.has(editsDir):
		return "keeps its files; look for earlier versions in " + p.own.set.path(editsDir)
	case !isEdited:
		return "keeps its files"
	case !p.own.harmed:
		outcome = "keeps your edits"
		if len(p.own.reloaded.Units)+len(p.own.reloaded.Restarted) > 0 {
			outcome += ", and has loaded them"
		}
		return fmt.Sprintf("%s; correct them and push again, or undo them with 'ha files rollback %s --force' here", outcome, p.Set)
	}
	saved, err := p.own.revert(context.Background(), p.Set, p.withoutEdits())
	if err != nil {
		return "cannot undo your edits: " + err.Error()
	}
	notes := []string{"restored the agreed version"}
	if saved != "" {
		notes = append(notes, "your edits are saved in "+saved)
	}
	if r, err := p.own.reloadRestored(context.Background(), p.own.set, p.own.block.Resource, unitsOf(p.own.block), p.own.ran); err != nil {
		notes = append(notes, err.Error())
	} else if len(r.Stale)+len(r.Failed) > 0 {
		notes = append(notes, r.note())
	}
	return strings.Join(notes, "; ")
}

// revert undoes this node's edits, and returns where they are saved. It commits without a reload or
// a check, so that a service that is still recovering cannot bring the broken files back.
func (k *Keeper) revert(ctx context.Context, id string, agreed tree.Tree) (saved string, err error) {
	s, err := k.open(ctx, id)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if _, err := s.plan(agreed, undoesEdits); err != nil {
		return "", err
	}
	if err := s.stage(ctx, s.base.Version, k.Node); err != nil {
		return "", err
	}
	if _, err := s.replaceAndValidate(ctx); err != nil {
		return "", err
	}
	s.reloaded.Stale = s.set.stale()
	return s.saved, s.commit()
}

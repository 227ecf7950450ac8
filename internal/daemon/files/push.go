package files

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// pushTime bounds a push in which a node's disk hangs.
const pushTime = 30 * time.Minute

// push is a push or rollback on the node that runs it.
type push struct {
	*group
	client.FilesRequest
	own  *session
	tell func(client.FilesUpdate)

	target  tree.Tree
	source  string // the node that has the target's contents
	version cluster.FilesVersion
}

// Push installs this node's files, or for a rollback the previous version, on all reachable nodes.
// It returns the new version, which is zero if there is none.
func (k *Keeper) Push(ctx context.Context, r client.FilesRequest, tell func(client.FilesUpdate)) (none cluster.FilesVersion, err error) {
	block, err := k.block(r.Set)
	if err != nil {
		return none, err
	}
	ctx, cancel := context.WithTimeout(ctx, pushTime)
	defer cancel()
	p := &push{group: k.gather(ctx, block), FilesRequest: r, tell: tell, source: k.Node}
	defer p.close()
	needed, err := p.prepare(ctx, block)
	if err != nil {
		return none, fmt.Errorf("nothing was changed: %w", err)
	}
	if !needed || r.DryRun {
		return none, nil
	}
	err = p.distribute(ctx)
	if p.finish(err == nil); err != nil {
		return none, fmt.Errorf("the %s failed on %w", r.Action, err)
	}
	return p.version, nil
}

func (p *push) prepare(ctx context.Context, block cluster.FileSet) (needed bool, err error) {
	for _, m := range p.members { // in the same order everywhere, so that two pushes cannot deadlock
		if m.opened, err = m.ask(message{Op: opOpen, Set: block.ID, Tree: tree.Tree{Scope: block.FileScope}}); err != nil {
			return false, err
		}
	}
	p.own = p.self.peer.(*handler).session
	if err := p.chooseVersion(); err != nil {
		return false, err
	}
	if p.Action == client.FilesRollback {
		err = p.choosePrevious()
	} else {
		err = p.chooseOwn(ctx)
	}
	if err != nil {
		return false, err
	}
	return p.plan()
}

// chooseVersion makes a version that supersedes all known ones, if this node may.
func (p *push) chooseVersion() error {
	own := p.own.base.Version
	for _, m := range p.members {
		if v := m.opened.Version; v.Compare(own) > 0 && v.Includes(own) {
			return fmt.Errorf("%s has missed version %d; wait until it has caught up (see 'ha status'), or push from %s", p.self.node, v.Number, m.node)
		}
	}
	p.version = cluster.FilesVersion{From: p.self.node, Time: time.Now().UTC(), After: map[string]uint64{}}
	for _, m := range p.members {
		p.version.Nodes = append(p.version.Nodes, m.node)
		for _, v := range []cluster.FilesVersion{m.opened.Version, m.opened.Missed} {
			if !own.Includes(v) && !p.Force {
				return fmt.Errorf("%s has missed version %d from %s; see 'ha files diff %s'; --force discards that version", p.self.node, v.Number, v.From, p.Set)
			}
			if p.version.Number = max(p.version.Number, v.Number+1); v.Number > 0 {
				p.version.After[v.From] = max(p.version.After[v.From], v.Number)
			}
			for node, number := range v.After {
				p.version.After[node] = max(p.version.After[node], number)
			}
		}
	}
	return nil
}

func (p *push) chooseOwn(ctx context.Context) error {
	p.target = p.own.found
	if i := slices.IndexFunc(p.target.Scope.Paths, p.target.Lacks); i >= 0 {
		return fmt.Errorf("%s is missing or empty on %s; push from another node, or remove it from paths", tree.Quote(p.target.Scope.Paths[i]), p.self.node)
	}
	if _, err := p.own.Service.Validate(ctx, p.own.block.Resource); err != nil {
		return fmt.Errorf("%s: %w", p.self.node, err)
	}
	return nil
}

// choosePrevious asks all nodes: the sender of the first push has no previous version, and a node
// that has caught up may have skipped it.
func (p *push) choosePrevious() error {
	if p.target = p.own.unedited(); !slices.Equal(p.target.Entries, p.own.found.Entries) {
		return nil // what precedes this node's edits is the last push, and not the one before
	}
	var best message
	for _, m := range append([]*member{p.self}, p.others()...) {
		previous, err := m.ask(message{Op: opPrevious, Set: p.Set})
		if err != nil {
			return err
		}
		if len(previous.Tree.Entries) > 0 && m.opened.Version.Compare(p.own.base.Version) == 0 && (best.Tree.Entries == nil || previous.Version.Number > best.Version.Number) {
			best, p.source = previous, m.node
		}
	}
	if best.Tree.Entries == nil {
		return errors.New("no reachable node has a previous version; to undo edits here, push from a node that has the right files")
	}
	// Like a push, a rollback never empties a path.
	previous := tree.Tree{Scope: best.Tree.Scope}
	previous.Scope.Paths = slices.DeleteFunc(slices.Clone(previous.Scope.Paths), best.Tree.Lacks)
	p.target = p.own.unedited().Overlay(previous.Overlay(best.Tree))
	return nil
}

func (p *push) plan() (needed bool, refusal error) {
	plan := &client.FilesPlan{Set: p.Set, From: p.self.node, Nodes: p.skipped}
	base, digests := p.own.base, p.target.Digest()
	needed = !slices.Equal(base.Current.Entries, p.target.Entries) || p.version.Number > base.Version.Number+1
	for _, m := range p.members {
		answer, err := m.ask(message{Op: opPlan, Tree: p.target})
		if err != nil {
			return false, err
		}
		n := answer.Plan
		m.changes, digests = len(n.Changes)+n.Omitted, digests+m.node+m.opened.Text
		needed = needed || m.changes > 0 || m.opened.Version.Compare(base.Version) != 0 || !base.Version.Includes(m.opened.Missed)
		if m != p.self || m.changes > 0 {
			plan.Nodes = append(plan.Nodes, n)
		}
		if name := firstEdit(n); name != "" && !p.Force {
			refusal = fmt.Errorf("%s was edited on %s since the last push; see 'ha files diff %s'; --force overwrites it", name, m.node, p.Set)
		}
	}
	if plan.Digest = fmt.Sprintf("%.16x", sha256.Sum256([]byte(digests))); p.Expect != "" && p.Expect != plan.Digest {
		return false, errors.New("the files have changed since they were listed; try again")
	}
	if needed {
		plan.Version, refusal = p.version.Number, errors.Join(refusal, p.checkMaintenance())
		plan.Warning = p.warning()
	}
	p.tell(client.FilesUpdate{Plan: plan})
	return needed, refusal
}

// warning never becomes a refusal: a reload stops nothing, and the push may be the repair.
func (p *push) warning() string {
	resource := p.own.block.Resource
	serving := slices.DeleteFunc(slices.Clone(p.members), func(m *member) bool { return !p.own.Service.Serves(resource, m.node) })
	if len(serving) != 1 {
		return ""
	}
	return fmt.Sprintf("only %s serves %s, so no spare can try these files first", serving[0].node, resource)
}

// checkMaintenance refuses the whole push: leaving a node out would make it unfit, and move its clients.
func (p *push) checkMaintenance() error {
	for _, m := range p.members {
		if what := inMaintenance(p.own.State(), p.own.block, m.node); what != "" && !p.Force {
			return fmt.Errorf("%s is in maintenance; end that first, or use --force to install and reload anyway", what)
		}
	}
	return nil
}

// firstEdit returns a path at which a node's own edit would be lost, or "".
func firstEdit(n client.NodeFiles) string {
	if len(n.Changes) > 0 && n.Changes[0].Edited {
		return n.Changes[0].Path
	}
	return ""
}

func (p *push) step(m *member, text string) { p.tell(client.FilesUpdate{Node: m.node, Step: text}) }

// distribute ends with the commit that decides the push.
func (p *push) distribute(ctx context.Context) error {
	p.step(p.self, fmt.Sprintf("storing version %d", p.version.Number))
	if _, err := p.self.ask(message{Op: opStage, Version: p.version, Source: p.source}); err != nil {
		return err
	}
	// Among equals the sender is last, because a failure there displaces its edits.
	order, load := append(p.others(), p.self), map[*member]int{}
	for _, m := range order {
		load[m] = p.own.Service.Load(p.own.block.Resource, m.node)
	}
	slices.SortStableFunc(order, func(a, b *member) int { return load[a] - load[b] })
	for _, m := range order {
		if m != p.self {
			p.step(m, "staging")
			if _, err := m.ask(message{Op: opStage, Version: p.version, Source: p.self.node}); err != nil {
				return err
			}
		}
		m.touched = true
		answer, err := m.ask(message{Op: opInstall})
		if err != nil {
			return err
		}
		p.step(m, answer.Text)
	}
	_, err := p.self.ask(message{Op: opCommit})
	return err
}

// finish passes the decision on.
func (p *push) finish(committed bool) {
	for _, m := range append(p.others(), p.self) {
		if committed && m != p.self {
			if _, err := m.call(message{Op: opCommit}); err != nil {
				p.step(m, "will catch up later: "+err.Error())
				continue
			}
		}
		switch _, err := m.call(message{Op: opClose}); {
		case errors.Is(err, errLost) && !committed:
			p.step(m, "unreachable; it restores its files by itself")
		case err != nil:
			p.step(m, err.Error())
		case committed:
		case m.touched && m.changes > 0:
			p.step(m, "restored")
		case m == p.self && p.Action == client.FilesPush:
			p.step(m, p.settleSender())
		}
	}
}

// settleSender leaves the sender's edits in place after a failure, unless they have broken its service.
func (p *push) settleSender() (outcome string) {
	const keeps = "keeps the new files; correct them and push again, or "
	switch {
	case p.own.base.Version.Number == 0:
		return keeps + "push from another node"
	case !p.own.harmed || !p.own.report().Edited:
		return keeps + "run 'ha files rollback " + p.Set + " --force' here"
	}
	if err := p.own.revert(context.Background(), p.Set); err != nil {
		return "cannot return to the last push: " + err.Error()
	}
	outcome = fmt.Sprintf("restored version %d; your edits are saved in %s", p.own.base.Version.Number, p.own.set.path(editsDir))
	if r, err := p.own.Service.Reload(context.Background(), p.own.block.Resource); err != nil {
		outcome += "; " + err.Error()
	} else if len(r.Stale) > 0 {
		outcome += "; " + r.note()
	}
	return outcome
}

// revert returns this node alone to the last push. It commits without a reload or a check,
// so that a service that is still recovering cannot bring the broken files back.
func (k *Keeper) revert(ctx context.Context, id string) (err error) {
	s, err := k.open(ctx, id)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if _, err := s.plan(s.base.Current); err != nil {
		return err
	}
	if err := s.stage(ctx, s.base.Version, k.Node); err != nil {
		return err
	}
	if _, err := s.replaceAndValidate(ctx); err != nil {
		return err
	}
	s.reloaded.Stale = s.set.stale()
	return s.commit()
}

package files

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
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

	role    role // of this node
	target  tree.Tree
	source  string // the node that has the target's contents
	version cluster.FilesVersion
}

// Push installs this node's files, or undoes the last push, on all reachable nodes.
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
		return none, fmt.Errorf("the %s failed on %w%s", r.Action, err, k.otherEdits(block))
	}
	return p.version, nil
}

// otherEdits returns a line for each edited block of the same resource: a change may span several.
func (k *Keeper) otherEdits(block cluster.FileSet) (lines string) {
	for _, other := range k.State().Config.Files {
		isSibling := other.ID != block.ID && other.Resource == block.Resource
		if r := k.set(other.ID).report.Load(); isSibling && r != nil && r.Edited {
			lines += fmt.Sprintf("\n  the files %s have edits too; if these need them, push those first, and keep the old paths until both are pushed", other.ID)
		}
	}
	return lines
}

func (p *push) prepare(ctx context.Context, block cluster.FileSet) (needed bool, err error) {
	for _, m := range p.members { // in the same order everywhere, so that two pushes cannot deadlock
		if m.opened, err = m.ask(message{Op: opOpen, Set: block.ID, Tree: tree.Tree{Scope: block.FileScope}}); err != nil {
			return false, err
		}
	}
	p.own = p.self.peer.(*handler).session
	if err := p.compare(); err != nil {
		return false, err
	}
	switch {
	case p.Action == client.FilesPush:
		err = p.chooseOwn(ctx)
	case !p.own.found.Same(p.withoutEdits()):
		p.chooseAgreed()
	default:
		err = p.choosePrevious()
	}
	if err != nil {
		return false, err
	}
	return p.plan()
}

// compare reads the other nodes' files. What they all have is no edit of this node, even if it was
// deployed a moment ago, or while another node is down.
func (p *push) compare() error {
	var trees []tree.Tree
	newcomers := cluster.FilesNewcomers(p.own.State(), p.own.block)
	byDigest := map[string]tree.Tree{p.self.opened.Text: p.own.found}
	byDigest[p.own.agreed.Digest()] = p.own.agreed // what the others usually have
	for _, m := range p.others() {
		if byDigest[m.opened.Text].IsZero() {
			answer, err := m.ask(message{Op: opScan, Set: p.Set})
			if err != nil {
				return err
			}
			byDigest[m.opened.Text] = answer.Tree
		}
		m.found = byDigest[m.opened.Text]
		if !slices.Contains(newcomers, m.node) {
			trees = append(trees, m.found)
		}
	}
	if len(trees) > 0 {
		p.own.agreed = p.own.agreed.Agree(p.own.found, trees...)
	}
	return nil
}

// chooseVersion makes a version that supersedes all known ones, if this node may.
func (p *push) chooseVersion() error {
	own := p.own.base.Version
	for _, m := range p.members {
		if v := m.opened.Version; v.Compare(own) > 0 && v.Includes(own) {
			return fmt.Errorf("%s has missed version %d; wait until it has caught up (see 'ha status'), or push from %s", p.self.node, v.Number, m.node)
		}
	}
	if p.own.isNewcomer() && !p.Force {
		return fmt.Errorf("%s is new, and has not received these files (see 'ha status'); push from another node, or use --force to replace theirs", p.self.node)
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
	if err := p.chooseVersion(); err != nil {
		return err
	}
	p.role, p.target = sends, p.own.found
	if i := slices.IndexFunc(p.target.Scope.Paths, p.target.Lacks); i >= 0 {
		return fmt.Errorf("%s is missing or empty on %s; push from another node, or remove it from paths", tree.Quote(p.target.Scope.Paths[i]), p.self.node)
	}
	if _, err := p.own.Service.Validate(ctx, p.own.block.Resource); err != nil {
		return fmt.Errorf("%s: %w", p.self.node, err)
	}
	return nil
}

func (p *push) plan() (needed bool, refusal error) {
	plan := &client.FilesPlan{Set: p.Set, From: p.self.node, Nodes: p.skipped, Excluded: p.own.block.Exclude, UndoesEdits: p.role == undoesEdits}
	base, digests := p.own.base, p.target.Digest()
	// After a deployment the nodes agree, but may not have reloaded.
	needed = !base.Installed.Unmask(p.own.found).Same(p.target) || !base.Current.Same(p.target) || p.version.Number > base.Version.Number+1
	for _, m := range p.members {
		answer, err := m.ask(message{Op: opPlan, Tree: p.target, Role: p.roleOf(m), Source: p.self.node})
		if err != nil {
			return false, err
		}
		n := answer.Plan
		m.changes, digests = len(n.Changes)+n.Omitted, digests+m.node+m.opened.Text
		needed = needed || m.changes > 0 || !p.hasLastPush(m) || !base.Version.Includes(m.opened.Missed)
		if m != p.self || m.changes > 0 {
			plan.Nodes = append(plan.Nodes, n)
		}
		if name := firstEdit(n); name != "" && !p.Force {
			refusal = fmt.Errorf("%s was edited on %s; see 'ha files diff %s'; --force saves a copy and overwrites it", name, m.node, p.Set)
		}
	}
	if p.role == rollsBack && !slices.ContainsFunc(p.members, func(m *member) bool { return m.changes > 0 }) {
		return false, errNoPrevious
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

func (p *push) roleOf(m *member) role {
	switch {
	case m == p.self:
		return p.role
	case p.role == sends:
		return receives
	case !p.hasLastPush(m):
		return catchesUp
	}
	return rollsBack
}

func (p *push) hasLastPush(m *member) bool { return m.opened.Version.Compare(p.own.base.Version) == 0 }

// warning never becomes a refusal: the push may be the repair.
func (p *push) warning() string {
	resource := p.own.block.Resource
	serving := slices.DeleteFunc(slices.Clone(p.members), func(m *member) bool { return !p.own.Service.Serves(resource, m.node) })
	if len(serving) == 0 || p.role == undoesEdits {
		return ""
	}
	var warnings []string
	if len(serving) == 1 {
		warnings = append(warnings, fmt.Sprintf("only %s serves %s, so no spare can try these files first", serving[0].node, resource))
	}
	if units := p.own.Service.BackEnds(p.own.block.Reload); len(units) > 0 {
		warnings = append(warnings, fmt.Sprintf("clients are not moved to a spare first, so requests may fail during the reload or restart of %s", strings.Join(units, " and ")))
	}
	return strings.Join(warnings, "; ")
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
	if p.role != undoesEdits {
		p.step(p.self, fmt.Sprintf("storing version %d", p.version.Number))
	}
	if _, err := p.self.ask(message{Op: opStage, Version: p.version, Source: p.source}); err != nil {
		return err
	}
	// Among equals the sender is last, because a failure there displaces its edits.
	order, load := append(p.others(), p.self), map[*member]int{}
	for _, m := range order {
		load[m] = p.own.Service.Load(p.own.block.Resource, m.node)
	}
	slices.SortStableFunc(order, func(a, b *member) int { return load[a] - load[b] })
	tried := false
	for _, m := range order {
		if m != p.self {
			p.step(m, "staging")
			if _, err := m.ask(message{Op: opStage, Version: p.version, Source: p.self.node}); err != nil {
				return err
			}
		}
		m.touched = true
		answer, err := m.ask(message{Op: opInstall, Tried: tried})
		if err != nil {
			return err
		}
		tried = tried || p.own.Service.Serves(p.own.block.Resource, m.node)
		p.step(m, answer.Text)
	}
	if err := p.commit(p.self); err != nil {
		return fmt.Errorf("%s: %w", p.self.node, err)
	}
	return nil
}

func (p *push) commit(m *member) error {
	answer, err := m.call(message{Op: opCommit})
	if err == nil && answer.Text != "" {
		p.step(m, answer.Text)
	}
	return err
}

// finish passes the decision on.
func (p *push) finish(committed bool) {
	for _, m := range append(p.others(), p.self) {
		if committed && m != p.self {
			if err := p.commit(m); err != nil {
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

package files

import (
	"cmp"

	"linuxha/client"
	"linuxha/internal/daemon/files/tree"
)

// role is a node's part in a change of the current version.
type role string

const (
	receives    role = ""
	sends       role = "sends"
	catchesUp   role = "catches up"
	rollsBack   role = "rolls back"
	undoesEdits role = "undoes edits"
)

// intent is what a session is going to install and record.
type intent struct {
	want     tree.Tree
	next     *record
	goesBack bool
}

// plan decides what a new current version means for this node, and returns the changes.
func (s *session) plan(target tree.Tree, as role) (client.NodeFiles, error) {
	if err := target.Check(); err != nil {
		return client.NodeFiles{}, err
	}
	current := s.agreed.Overlay(target.Unmask(s.found))
	s.want, s.goesBack = s.wanted(current, as), as == rollsBack || as == undoesEdits
	s.next = &record{
		Current: current, Installed: tree.Tree{Scope: target.Scope}.Overlay(s.want),
		Previous: s.found, PreviousNumber: s.base.Version.Number, TookPart: as != catchesUp,
	}
	unedited := s.agreed
	switch {
	case as == undoesEdits:
		s.next = new(*s.base)
	case s.isNewcomer():
		s.next.Previous, s.next.TookPart = tree.Tree{}, false
	case as == sends:
		s.next.Previous = s.agreed
	case as == rollsBack: // it must not undo a later deployment without --force
		unedited = s.agreed.Overlay(s.base.Installed.Unmask(s.found))
	}
	changes := tree.Compare(s.found, s.want)
	n := describe(s.Node, changes, unedited)
	n.Warnings = append(differentACLs(s.found, s.want), sharedFiles(s.files(), changes)...)
	return n, cmp.Or(current.Check(), s.want.Check())
}

// wanted returns the files to install. A rollback or catch-up leaves the edits of other paths alone.
func (s *session) wanted(current tree.Tree, as role) tree.Tree {
	switch {
	case as == rollsBack && s.base.TookPart:
		return s.found.Apply(reversal(s.base.Installed, s.base.Previous))
	case as == rollsBack, as == catchesUp:
		return s.found.Apply(tree.Compare(s.agreed, current))
	}
	return current
}

// reversal returns the changes that undo a push. Like a push, they never empty a path.
func reversal(installed, previous tree.Tree) []tree.Change {
	return tree.Compare(installed, installed.Overlay(previous.Filled()))
}

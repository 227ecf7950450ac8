package files

import (
	"fmt"

	"linuxha/internal/daemon/files/tree"
)

// differentACLs warns of the paths at which a node keeps another ACL than the sender has.
func differentACLs(own, sent tree.Tree) []string {
	var names []string
	for _, e := range sent.Entries {
		if o := own.Find(e.Path); o.Kind == e.Kind && o.Local.Known && e.Local.Known && !o.SameACLs(e) {
			names = append(names, e.Path)
		}
	}
	return warnOf(names, "the ACL differs, and each node keeps its own; compare them with getfacl")
}

// sharedFiles warns of changed files that have further names, which a push does not reach.
func sharedFiles(d tree.Disk, changes []tree.Change) []string {
	var linked, replaced []string
	for _, c := range changes {
		if c.New.Kind == tree.File && (c.Old.Local.HardLinked || c.New.Local.HardLinked) {
			linked = append(linked, c.Path())
		}
		if c.Old.Kind == tree.File {
			replaced = append(replaced, c.Path())
		}
	}
	return append(
		warnOf(linked, "other hard links do not get the new contents; use symbolic links"),
		warnOf(d.BindMounted(replaced), "a bind mount keeps the old contents until its service restarts; mount the directory instead")...)
}

func warnOf(names []string, text string) []string {
	switch len(names) {
	case 0:
		return nil
	case 1:
		return []string{tree.Quote(names[0]) + ": " + text}
	}
	return []string{fmt.Sprintf("%s and %d more: %s", tree.Quote(names[0]), len(names)-1, text)}
}

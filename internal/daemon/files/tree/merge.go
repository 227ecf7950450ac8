package tree

import (
	"maps"
	"path"
	"slices"
)

// Apply returns t with the new side of those changes that are in its scope. An entry that is left
// without its directory is dropped.
func (t Tree) Apply(changes []Change) Tree {
	if len(changes) == 0 {
		return t
	}
	entries := make(map[string]Entry, len(t.Entries))
	for _, e := range t.Entries {
		entries[e.Path] = e
	}
	for _, c := range changes {
		entries[c.Path()] = c.New
	}
	result := Tree{t.Scope, make([]Entry, 0, len(entries))}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		hasDirectory := slices.Contains(t.Scope.Paths, name) || result.Find(path.Dir(name)).Kind == Directory
		if e := entries[name]; e.Kind != "" && t.Scope.Covers(name) && hasDirectory {
			result.Entries = append(result.Entries, e)
		}
	}
	return result
}

// Agree returns t with each path as it is in own, if all others have the same there. Wherever the
// result matches own, it has own's ACLs, which are the newest.
func (t Tree) Agree(own Tree, others ...Tree) Tree {
	all := func(name string, match func(Entry) bool) bool {
		return !slices.ContainsFunc(others, func(o Tree) bool { return !match(o.Find(name)) })
	}
	isDirectory := func(e Entry) bool { return e.Kind == Directory }
	var agreed []Change
	for _, c := range Compare(t, own) {
		// Whatever its mode is on each host, the agreed files in a new directory need it.
		isNewDirectory := !isDirectory(c.Old) && isDirectory(c.New) && all(c.Path(), isDirectory)
		if isNewDirectory || all(c.Path(), c.New.Same) {
			agreed = append(agreed, c)
		}
	}
	for _, e := range own.Entries {
		if old := t.Find(e.Path); old != e && old.Same(e) {
			agreed = append(agreed, Change{old, e})
		}
	}
	return t.Apply(agreed)
}

// Filled returns t without those of its scope's paths that it Lacks. An Overlay with the result
// empties no path.
func (t Tree) Filled() Tree {
	filled := Tree{Scope: t.Scope}
	filled.Scope.Paths = slices.DeleteFunc(slices.Clone(t.Scope.Paths), t.Lacks)
	return filled.Overlay(t)
}

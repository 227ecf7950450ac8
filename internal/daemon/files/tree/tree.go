// Package tree reads, compares and replaces the files of one host. It never follows a link below
// a configured path, and a replacement can be undone after a crash or on a full disk.
package tree

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster"
)

// The limits of a tree.
const (
	MaxFiles = 10_000 // and as many directories
	MaxBytes = 256 << 20
	maxPath  = 1024
)

// Kind is the type of an Entry. It is empty for one that does not exist.
type Kind string

const (
	File      Kind = "file"
	Directory Kind = "directory"
	Link      Kind = "link"
)

// Sum is a SHA-256 digest in hexadecimal.
type Sum string

// Entry describes a file, directory or link.
type Entry struct {
	Path        string
	Kind        Kind
	Mode        uint32 // the group's bits are those of the owning group, and never an ACL's mask
	User, Group string // numbers if they have no name
	Size        int64
	Sum         Sum
	Target      string
	Local       Local
}

// Local is the part of an entry that may differ between hosts with the same files.
type Local struct {
	Known           bool // it is false in the entries of release 0.6
	HardLinked      bool
	ACL, DefaultACL ACL
}

// Same reports whether two entries differ at most in their Local part.
func (e Entry) Same(o Entry) bool {
	e.Local = o.Local
	return e == o
}

// Tree is everything in a scope, sorted by path. A directory therefore precedes its contents.
type Tree struct {
	Scope   cluster.FileScope
	Entries []Entry
}

func byPath(a, b Entry) int { return strings.Compare(a.Path, b.Path) }

// Find returns the entry of a path. It is zero if there is none.
func (t Tree) Find(name string) Entry {
	if i, ok := slices.BinarySearchFunc(t.Entries, Entry{Path: name}, byPath); ok {
		return t.Entries[i]
	}
	return Entry{}
}

// Same reports whether Compare would find no change.
func (t Tree) Same(o Tree) bool { return slices.EqualFunc(t.Entries, o.Entries, Entry.Same) }

// Equal is Same, but also compares the scopes and the Local parts.
func (t Tree) Equal(o Tree) bool { return t.Scope.Equal(o.Scope) && slices.Equal(t.Entries, o.Entries) }

// IsZero tells the absence of a tree from a tree without files.
func (t Tree) IsZero() bool { return len(t.Scope.Paths) == 0 }

// Digest is equal for trees that are the Same.
func (t Tree) Digest() string {
	h := sha256.New()
	var line []byte
	for _, e := range t.Entries {
		line = strconv.AppendUint(line[:0], uint64(e.Mode), 8)
		for _, field := range [...]string{e.Path, string(e.Kind), e.User, e.Group, string(e.Sum), e.Target} {
			line = append(append(line, field...), 0)
		}
		h.Write(line)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// Overlay returns t with the entries of over wherever both scopes apply.
func (t Tree) Overlay(over Tree) Tree {
	if t.Scope.Equal(over.Scope) {
		return over
	}
	entries := slices.DeleteFunc(slices.Clone(t.Entries), func(e Entry) bool { return over.Scope.Covers(e.Path) })
	for _, e := range over.Entries {
		if t.Scope.Covers(e.Path) {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, byPath)
	return Tree{t.Scope, entries}
}

// Lacks reports whether one of the scope's paths is missing or empty.
func (t Tree) Lacks(root string) bool {
	return t.Find(root).Size == 0 &&
		!slices.ContainsFunc(t.Entries, func(e Entry) bool { return e.Kind != Directory && e.Path != root && cluster.PathWithin(e.Path, root) })
}

// Check refuses a tree that no scan of its scope could have returned.
func (t Tree) Check() error {
	var size tally
	for i, e := range t.Entries {
		_, notHex := hex.DecodeString(string(e.Sum))
		switch {
		case path.Clean(e.Path) != e.Path || !t.Scope.Covers(e.Path) || strings.Contains(e.Path, "/"+workPrefix):
			return fmt.Errorf("%s is outside the configured paths", Quote(e.Path))
		case i > 0 && t.Entries[i-1].Path >= e.Path, e.Size < 0, notHex != nil, e.Kind != Directory && e.Kind != Link && e.Kind != File:
			return fmt.Errorf("the entry of %s is invalid", Quote(e.Path))
		case !slices.Contains(t.Scope.Paths, e.Path) && t.Find(path.Dir(e.Path)).Kind != Directory:
			return fmt.Errorf("the directory of %s is not in this version", Quote(e.Path))
		}
		if err := size.add(e); err != nil {
			return err
		}
	}
	return nil
}

// tally enforces the limits.
type tally struct{ files, directories, bytes int64 }

func (t *tally) add(e Entry) error {
	if t.bytes += e.Size; e.Kind == Directory {
		t.directories++
	} else {
		t.files++
	}
	switch {
	case max(t.files, t.directories) > MaxFiles:
		return fmt.Errorf("the set has more than %d files or directories; exclude some", MaxFiles)
	case t.bytes > MaxBytes:
		return fmt.Errorf("the set is larger than %d MiB; exclude some files", MaxBytes>>20)
	case len(e.Path) > maxPath:
		return fmt.Errorf("the path %.80q... is longer than %d bytes; exclude it", e.Path, maxPath)
	}
	return nil
}

// Change turns one entry into another. Either may be zero.
type Change struct{ Old, New Entry }

// Path returns that of the entries.
func (c Change) Path() string { return max(c.Old.Path, c.New.Path) }

// Compare returns the changes from one tree to another, sorted by path.
func Compare(from, to Tree) (changes []Change) {
	count := 0 // a slice that grows would allocate five times as much
	eachChange(from, to, func(Change) { count++ })
	changes = slices.Grow(changes, count)
	eachChange(from, to, func(c Change) { changes = append(changes, c) })
	return changes
}

func eachChange(from, to Tree, visit func(Change)) {
	for a, b := from.Entries, to.Entries; len(a)+len(b) > 0; {
		var c Change
		switch {
		case len(b) == 0 || len(a) > 0 && a[0].Path < b[0].Path:
			c.Old, a = a[0], a[1:]
		case len(a) == 0 || b[0].Path < a[0].Path:
			c.New, b = b[0], b[1:]
		default:
			c, a, b = Change{a[0], b[0]}, a[1:], b[1:]
		}
		if !c.Old.Same(c.New) {
			visit(c)
		}
	}
}

// Quote makes a name safe for a terminal and for one line of a message.
func Quote(name string) string {
	if quoted := strconv.Quote(name); quoted[1:len(quoted)-1] != name {
		return quoted
	}
	return name
}

// Copy copies an entry's contents, and verifies them.
func Copy(w io.Writer, r io.Reader, e Entry) error {
	sum, err := copyAndSum(w, r, e.Size)
	if err == nil && sum != e.Sum {
		return ErrChanged
	}
	return err
}

func copyAndSum(w io.Writer, r io.Reader, size int64) (Sum, error) {
	h := sha256.New()
	_, err := io.Copy(io.MultiWriter(w, h), io.LimitReader(r, size))
	return Sum(hex.EncodeToString(h.Sum(nil))), err
}

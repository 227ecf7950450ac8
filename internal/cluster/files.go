package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// FileSet is a files block: files that are to be the same on all nodes.
type FileSet struct {
	ID string `json:"id"`
	FileScope
	Resource string `json:"resource,omitempty"` // validated and checked after a push
	// Reload has the systemd units that a push reloads, and may be empty. Nil stands for those of Resource.
	Reload []string `json:"reload,omitzero"` // format 18
}

// FileScope selects files. Each path stands for everything below it too.
type FileScope struct {
	Paths   []string `json:"paths"`
	Exclude []string `json:"exclude,omitempty"`
}

// PathWithin reports whether name is dir or below it. Both are clean.
func PathWithin(name, dir string) bool {
	rest, hasPrefix := strings.CutPrefix(name, dir)
	if !hasPrefix {
		return false
	}
	return rest == "" || rest[0] == '/' || dir == "/"
}

// PathsOverlap reports whether one path is within the other.
func PathsOverlap(a, b string) bool { return PathWithin(a, b) || PathWithin(b, a) }

// Covers reports whether the scope selects a file.
func (s FileScope) Covers(name string) bool {
	contains := func(dir string) bool { return PathWithin(name, dir) }
	return slices.ContainsFunc(s.Paths, contains) && !slices.ContainsFunc(s.Exclude, contains)
}

// Equal reports whether two scopes have the same lists.
func (s FileScope) Equal(o FileScope) bool {
	return slices.Equal(s.Paths, o.Paths) && slices.Equal(s.Exclude, o.Exclude)
}

// CheckFilesPath returns why a path cannot be in a files block.
func CheckFilesPath(name string) error {
	if !path.IsAbs(name) || path.Clean(name) != name || strings.ContainsAny(name, "*?\x00") {
		return errors.New("it must be an absolute path without wildcards, '..' or a final slash")
	}
	for _, reserved := range []struct{ owner, dirs string }{
		{"the cluster", "/etc/ha /var/lib/ha /run/ha /var/log/ha"},
		{"a database", "/var/lib/postgresql /var/lib/pgsql /var/lib/mysql /var/lib/redis"},
		{"the kernel", "/proc /sys /dev"},
	} {
		for dir := range strings.FieldsSeq(reserved.dirs) {
			if PathsOverlap(name, dir) {
				return fmt.Errorf("%s belongs to %s", dir, reserved.owner)
			}
		}
	}
	return nil
}

// FileSet returns the files block of a name, or nil.
func (c *Config) FileSet(id string) *FileSet {
	if i := slices.IndexFunc(c.Files, func(f FileSet) bool { return f.ID == id }); i >= 0 {
		return &c.Files[i]
	}
	return nil
}

// ReadsFiles reports whether a primitive is the resource of a set, a part of it, or a unit that the set reloads.
func (c *Config) ReadsFiles(id string, set FileSet) bool {
	if r := c.FindResource(set.Resource); r != nil && r.Contains(id) {
		return true
	}
	return slices.ContainsFunc(set.Reload, func(unit string) bool { return RunsUnit(c, c.FindResource(id), unit) })
}

// RunsUnit reports whether r is a primitive for a systemd unit.
func RunsUnit(c *Config, r *Resource, unit string) bool {
	if r == nil {
		return false
	}
	agent, _ := c.ParamsOf(r)
	return agent.MayBeUnit() && strings.TrimSuffix(agent.Type, ".service") == strings.TrimSuffix(unit, ".service")
}

// KeepsFiles reports whether a member is to have a set.
func (s *State) KeepsFiles(m *Member, set FileSet) bool {
	return m != nil && !s.IsWitness(m) &&
		!slices.ContainsFunc(PathTo(s.Config.Resources, set.Resource), func(r *Resource) bool { return s.Config.Bans(r.ID, m.Name) })
}

// FilesVersion identifies a successful push. The zero value precedes the first one. Versions are
// not decided by the log, because the survivor of two nodes must be able to push without quorum.
type FilesVersion struct {
	Number uint64            `json:"number"`
	From   string            `json:"from"`
	Time   time.Time         `json:"time"`
	Nodes  []string          `json:"nodes"`           // that took part
	After  map[string]uint64 `json:"after,omitempty"` // by sender, the last push that it supersedes
}

// Compare orders all versions, also those that nodes have pushed without knowing of each other.
func (v FilesVersion) Compare(o FilesVersion) int {
	return cmp.Or(cmp.Compare(v.Number, o.Number), v.Time.Compare(o.Time), cmp.Compare(v.From, o.From))
}

// Includes reports whether v is o, or was pushed in the knowledge of it.
func (v FilesVersion) Includes(o FilesVersion) bool {
	return v.Compare(o) == 0 || v.After[o.From] >= o.Number
}

// FilesReport is what a node reports of one set. It has no contents.
type FilesReport struct {
	FilesHeld
	FilesSeen
}

// FilesHeld is the part of a report that placement depends on.
type FilesHeld struct {
	Version FilesVersion `json:"version,omitzero"`
	Missed  bool         `json:"missed,omitempty"` // the node knows of a newer one
	// Parties has the Raft IDs of the nodes whose files count for an agreement. A node reports it once
	// it has stored a current version (FormatAgreedFiles). A name would not tell a replaced host.
	Parties []uint64 `json:"parties,omitempty"`
	Lacks   string   `json:"lacks,omitempty"` // the first agreed file that is missing here, and not everywhere
}

// FilesSeen is the result of a node's last scan.
type FilesSeen struct {
	Digest     string          `json:"digest,omitempty"` // "": the scan has failed
	Edited     bool            `json:"edited,omitempty"` // it differs from the current version
	Error      string          `json:"error,omitempty"`  // why it cannot scan, or catch up
	Stale      []string        `json:"stale,omitempty"`  // primitives that were neither reloaded nor started since the last push
	Failed     []string        `json:"failed,omitempty"` // units in the block's reload that have failed, and are no resources
	Difference FilesDifference `json:"difference,omitzero"`
}

// FilesDifference compares a node's files with those of another.
type FilesDifference struct {
	Node   string   `json:"node"`
	Digest string   `json:"digest"` // of that node
	Count  int      `json:"count"`
	Paths  []string `json:"paths"` // the first ones, quoted where needed
}

// Files returns what m has reported of a set.
func (m *Member) Files(id string) FilesReport {
	return FilesReport{filesHeldReport.Get(m, id), filesSeenReport.Get(m, id)}
}

// SetFiles returns the commands after which m has made these reports and no others.
func (m *Member) SetFiles(reports map[string]FilesReport) []Command {
	held, seen := map[string]FilesHeld{}, map[string]FilesSeen{}
	for id, r := range reports {
		held[id], seen[id] = r.FilesHeld, r.FilesSeen
	}
	return append(filesHeldReport.replace(m, held), filesSeenReport.replace(m, seen)...)
}

func filesHeldByMembers(s *State, set FileSet) []FilesHeld {
	held := make([]FilesHeld, len(s.Members))
	for i := range s.Members {
		held[i] = filesHeldReport.Get(&s.Members[i], set.ID)
	}
	return held
}

// isNewcomer reports whether m has no version, while others have agreed on one without it.
func isNewcomer(m *Member, own FilesHeld, all []FilesHeld) bool {
	leavesOut := func(h FilesHeld) bool { return h.Parties != nil && !slices.Contains(h.Parties, m.RaftID) }
	return own.Version.Number == 0 && own.Parties == nil && slices.ContainsFunc(all, leavesOut)
}

// FilesNewcomers returns the nodes that have yet to receive a set for the first time.
func FilesNewcomers(s *State, set FileSet) (nodes []string) {
	held := filesHeldByMembers(s, set)
	for i, h := range held {
		if m := &s.Members[i]; isNewcomer(m, h, held) && s.KeepsFiles(m, set) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// MissedPush returns the nodes that have not caught up with the newest version of a set.
func (s *State) MissedPush(set FileSet) (nodes []string) {
	var newest FilesVersion
	held := filesHeldByMembers(s, set)
	for _, h := range held {
		if h.Version.Compare(newest) > 0 {
			newest = h.Version
		}
	}
	for i, h := range held {
		m := &s.Members[i]
		// The nodes of a push report it one after the other, which must not move any traffic.
		wasLeftOut := h.Version.Compare(newest) < 0 && !slices.Contains(newest.Nodes, m.Name)
		lacksNewest := h.Missed || wasLeftOut || isNewcomer(m, h, held)
		if lacksNewest && s.KeepsFiles(m, set) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// HookMayHaveEdited reports whether a rolling reboot is under way, and has reached a node's update hook.
func HookMayHaveEdited(s *State, node string) bool {
	x := s.Reboot
	if !x.Active() || !x.Update {
		return false
	}
	if node == x.Node {
		return x.Boot != ""
	}
	return slices.Contains(x.Nodes, node) && slices.Index(x.Nodes, node) < slices.Index(x.Nodes, x.Node)
}

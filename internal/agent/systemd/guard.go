package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"linuxha/internal/host/atomicfile"
)

// Disabling a unit does not keep a dependent, a trigger or an administrator from starting it. So each
// unit of an exclusive resource has a guard: a permanent drop-in that requires the resource's marker.

// guardPath is also known to packaging/postremove.
func guardPath(unit string) string {
	return filepath.Join("/etc/systemd/system", unit+".d", "50-linux-ha-exclusive.conf")
}

// Use is a unit that the configuration allows on this node.
type Use struct {
	Unit      string
	Exclusive bool
	Lifted    bool // it is in maintenance or unmanaged, so the administrator may start it
	Unmanaged bool // the cluster does not start it
	Bypassed  bool // it is the mount unit of a directory that an agent mounts without systemd
	Replaced  bool // it would start a Compose project that the cluster runs without it
}

// Guard gives the exclusive units their guards, and deletes all others. It also brings the drop-ins
// of the running units up to date. Calls must not overlap.
func (a *Agent) Guard(ctx context.Context, uses []Use) error {
	if !hasSystemd() {
		return nil
	}
	guards, err := a.prepareGuards(ctx, uses)
	if err != nil {
		return err
	}
	load := a.loadDropIns
	if len(uses) == 0 {
		load = a.reload // no unit is left to order
	}
	changed, err := replaceGuards(guards)
	if changed || a.dropInsUnread {
		reloaded := load(ctx)
		a.dropInsUnread, err = reloaded != nil, errors.Join(err, reloaded)
	}
	return err
}

// RemoveGuards deletes all guards of a host whose daemon will not do so.
func RemoveGuards(ctx context.Context) error {
	a := New(Options{})
	defer a.Close()
	return a.Guard(ctx, nil)
}

// prepareGuards returns the text of each guard by its path. It updates the markers first, so that a
// running unit is never guarded without one.
func (a *Agent) prepareGuards(ctx context.Context, uses []Use) (map[string]string, error) {
	guards, seen := map[string]string{}, map[string]bool{}
	for _, use := range uses {
		if !isUnitName(use.Unit) {
			continue
		}
		s, err := a.withParts(ctx, use.Unit)
		if err != nil {
			return nil, err
		}
		if use.Bypassed && !mountUnitOf(s[0]).CanBeGuarded() {
			continue
		}
		family := []member(s)
		if s[0].properties["Accept"] != true { // such a socket triggers a new unit for each connection
			if family, err = a.family(ctx, s); err != nil {
				return nil, err
			}
		}
		isNew := checkExists(guardPath(use.Unit)) != nil
		isResource := !use.Bypassed && !use.Replaced
		keepsMarker := isResource && !s[0].stopped() && (isNew || checkExists(markerPath(use.Unit)) == nil)
		if err := a.lift(use.Unit, use.Lifted, keepsMarker); err != nil {
			return nil, err
		}
		leftToSystemd := use.Unmanaged && s[0].text("UnitFileState") == "enabled" // a guard would fail its start at boot
		for _, m := range family {
			// A unit of two resources may be needed on two nodes.
			if delete(guards, guardPath(m.name)); use.Exclusive && !leftToSystemd && !seen[m.name] {
				guards[guardPath(m.name)] = guardText(m, markerPath(use.Unit))
			}
			seen[m.name] = true
		}
	}
	return guards, nil
}

// dpkgJournal has files only while dpkg is at work.
const dpkgJournal = "/var/lib/dpkg/updates"

func guardText(m member, marker string) string {
	text := fmt.Sprintf(`# Written by ha: this unit runs on one node at a time, so only the cluster may start it.
# To start it yourself, first run 'ha resource maintenance NAME'. If the daemon is stopped,
# make sure that no other node runs the unit, and run:
#   mkdir -p %s; touch '%s'
# If this host has left the cluster, delete this file and run 'systemctl daemon-reload'.
[Unit]
`, markerDir, marker)
	if slices.Contains([]string{".mount", ".automount", ".swap"}, filepath.Ext(m.name)) {
		return text + "ConditionPathExists=" + marker + "\n" // with a line in fstab, a failure would halt the boot
	}
	text += "AssertPathExists=" + marker + "\n"
	if slices.Contains(m.ownConditions(), true) { // further alternatives would override them
		return text
	}
	return text + "# While dpkg runs, skip the start instead of failing the package's script.\n" +
		"ConditionPathExists=|" + marker + "\nConditionDirectoryNotEmpty=|!" + dpkgJournal + "\n"
}

// ownConditions has an entry for each condition that is not the guard's: whether it is an alternative ("|").
func (m member) ownConditions() (alternatives []bool) {
	const alternative, argument = 1, 3 // fields of a condition
	conditions, _ := m.properties["Conditions"].([][]any)
	for _, c := range conditions {
		if path, _ := c[argument].(string); path != dpkgJournal && filepath.Dir(path) != markerDir {
			alternatives = append(alternatives, c[alternative] == true)
		}
	}
	return alternatives
}

// replaceGuards makes these the only guards of the host.
func replaceGuards(guards map[string]string) (changed bool, err error) {
	note := func(result error) { changed, err = changed || result == nil, errors.Join(err, result) }
	present, _ := filepath.Glob(guardPath("*")) // the pattern is valid
	for _, path := range present {
		if guards[path] == "" {
			note(removeGuard(path))
		}
	}
	for path, text := range guards {
		if old, _ := os.ReadFile(path); string(old) != text {
			note(writeGuard(path, text))
		}
	}
	return changed, err
}

func writeGuard(path, text string) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return errors.Join(atomicfile.Write(path, []byte(text), 0o644), atomicfile.SyncDir(filepath.Dir(dir)))
}

func removeGuard(path string) error {
	if err := removeIfExists(path); err != nil {
		return err
	}
	dir := filepath.Dir(path)
	if removeIfExists(dir) == nil { // it had no other drop-in
		dir = filepath.Dir(dir)
	}
	return atomicfile.SyncDir(dir)
}

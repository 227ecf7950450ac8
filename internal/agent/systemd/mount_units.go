package systemd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/dbus"
	"github.com/coreos/go-systemd/v22/unit"
)

// MountUnit is what systemd knows of how a mount unit may start. Both the guards and the inspection of
// disks read it, so that a unit which would mount a resource's disk is either guarded or reported.
type MountUnit struct {
	Name, What, Where string
	HasFile           bool     // it is not just systemd's view of a mount that something else has made
	Source            string   // the file from which it is generated, such as /etc/fstab
	StartedBy         []string // the units that pull it in
	Automount         string   // the unit that starts it on access
}

// MountUnitName returns the name of a directory's mount unit.
func MountUnitName(directory string) string {
	return unit.UnitNamePathEscape(filepath.Clean(directory)) + ".mount"
}

func mountUnitOf(m member) MountUnit {
	u := MountUnit{
		Name: m.name, What: m.text("What"), Where: m.text("Where"),
		HasFile: m.text("FragmentPath") != "", Source: m.text("SourcePath"),
		StartedBy: names(m.properties, "RequiredBy", "WantedBy", "BoundBy", "UpheldBy"),
	}
	if triggers := names(m.properties, "TriggeredBy"); len(triggers) > 0 {
		u.Automount = triggers[0]
	}
	if u.Source == "/proc/self/mountinfo" { // systemd names that while the unit is mounted
		u.Source = ""
	}
	return u
}

// CanBeGuarded reports whether the unit starts only for the units that need its directory, as with the
// option noauto in fstab. A mount at boot gets no guard, because it may be this host's own disk.
func (u MountUnit) CanBeGuarded() bool {
	isTarget := func(name string) bool { return filepath.Ext(name) == ".target" }
	return u.HasFile && !slices.ContainsFunc(u.StartedBy, isTarget)
}

// MountUnits returns those that have a file and are loaded, as is each unit that another one would start.
// A host without systemd has none.
func (a *Agent) MountUnits(ctx context.Context) ([]MountUnit, error) {
	if !hasSystemd() {
		return nil, nil
	}
	loaded, err := call(ctx, a, func(conn *dbus.Conn) ([]dbus.UnitStatus, error) { return listMountUnits(ctx, conn) })
	if err != nil {
		return nil, fmt.Errorf("list the mount units of systemd: %w", err)
	}
	var units []MountUnit
	for _, status := range loaded {
		properties, err := a.properties(ctx, status.Name)
		if err != nil {
			return nil, err
		}
		if m := (member{status.Name, properties}); m.text("LoadState") == "loaded" { // a masked unit cannot start
			units = append(units, mountUnitOf(m))
		}
	}
	slices.SortFunc(units, func(a, b MountUnit) int { return strings.Compare(a.Name, b.Name) })
	return units, nil
}

// listMountUnits begins with the files, because a host with containers has hundreds of other mounts.
func listMountUnits(ctx context.Context, conn *dbus.Conn) ([]dbus.UnitStatus, error) {
	patterns := []string{"*.mount"}
	files, err := conn.ListUnitFilesByPatternsContext(ctx, nil, patterns)
	if err != nil {
		return nil, err
	}
	loaded, err := conn.ListUnitsByPatternsContext(ctx, nil, patterns)
	return slices.DeleteFunc(loaded, func(u dbus.UnitStatus) bool {
		return !slices.ContainsFunc(files, func(f dbus.UnitFile) bool { return filepath.Base(f.Path) == u.Name })
	}), err
}

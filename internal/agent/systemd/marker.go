package systemd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A guarded unit can start only while its marker exists. The marker has a text while the cluster runs
// the unit here, and is empty while the guard is merely lifted. It outlasts the daemon, but not the boot.

const markerDir = "/run/ha/units"

func markerPath(unit string) string { return filepath.Join(markerDir, unit) }

// isHeld reports whether the cluster runs a unit on this host.
func isHeld(unit string) bool {
	info, err := os.Stat(markerPath(unit))
	return err == nil && info.Size() > 0
}

// heldTriggers returns the sockets, paths and timers that the cluster runs on this host.
func heldTriggers() (units []string) {
	markers, _ := os.ReadDir(markerDir) // there is none before the first start
	for _, marker := range markers {
		if unit := marker.Name(); slices.Contains([]string{".socket", ".path", ".timer"}, filepath.Ext(unit)) && isHeld(unit) {
			units = append(units, unit)
		}
	}
	return units
}

// hold marks a unit as one that the cluster runs here.
func (a *Agent) hold(unit string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if isHeld(unit) {
		return nil
	}
	return writeRunFile(markerPath(unit), "the cluster runs this unit here\n")
}

// unhold undoes hold.
func (a *Agent) unhold(unit string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return setUnheldMarker(unit, a.lifted[unit])
}

// lift updates a unit's drop-in and, unless it is held, its marker. One that runs keeps the marker until
// the cluster stops it.
func (a *Agent) lift(unit string, lifted, runs bool) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lifted[unit] = lifted
	if lifted { // the administrator may now start it elsewhere
		os.Remove(upgradePath(unit))
	}
	changed, err := updateDropIn(unit, lifted)
	a.dropInsUnread = a.dropInsUnread || changed
	if err != nil || isHeld(unit) {
		return err
	}
	return setUnheldMarker(unit, lifted || runs)
}

func setUnheldMarker(unit string, exists bool) error {
	if exists {
		return writeRunFile(markerPath(unit), "")
	}
	return removeIfExists(markerPath(unit))
}

func writeRunFile(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o644)
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

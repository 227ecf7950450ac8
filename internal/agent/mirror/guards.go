package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/atomicfile"
)

// This file keeps systemd from harming a volume: no unit starts on an empty mount point, and no unit of
// drbd-utils takes the device down.

// drbdUnits returns those that unmount, demote or disconnect every DRBD device of the host when they stop.
// The known ones are included even if they are not installed, because an upgrade of drbd-utils may add them.
func drbdUnits() []string {
	units := []string{"drbd.service", "drbd-graceful-shutdown.service", "drbd-graceful-disconnect.service", "drbd-graceful-down.service"}
	for _, directory := range []string{"/lib/systemd/system", "/usr/lib/systemd/system"} {
		installed, _ := filepath.Glob(directory + "/drbd-graceful-*.service") // The pattern is valid.
		for _, path := range installed {
			units = append(units, filepath.Base(path))
		}
	}
	return units
}

// mountConditionPath is permanent, and outlasts the package, because the data is still on the volume then.
func mountConditionPath(unit, volume string) string {
	return filepath.Join("/etc/systemd/system", unit+".d", "50-linux-ha-volume-"+volume+".conf")
}

func mountConditionText(volume string, directories []string) string {
	text := fmt.Sprintf(`# Written by ha: the data of this unit is on the mirrored volume %s, so it starts only where that is
# mounted. Delete this file only when this host has the current data on its own disks.
[Unit]
`, volume)
	for _, directory := range directories {
		text += "ConditionPathIsMountPoint=" + strings.ReplaceAll(directory, "%", "%%") + "\n"
	}
	return text
}

// volumeUser is a unit that has data on a volume.
type volumeUser struct{ unit, volume string }

// mountConditions returns the text of each drop-in. A volume counts only while its directories are
// mounted on some node. Until then, a unit's data may still be on a host's own disk.
func mountConditions(state *cluster.State, node string) map[volumeUser]string {
	conditions := map[volumeUser]string{}
	for _, id := range cluster.VolumeIDs(state) {
		binds := config.VolumeBinds(&state.Config, id)
		if len(binds) == 0 || !runsSomewhere(state, binds[len(binds)-1].ID) {
			continue
		}
		for _, use := range config.Uses(&state.Config) {
			if !use.Agent.MayBeUnit() || !use.MayRun(node) {
				continue
			}
			data := cluster.DataDirectories(state, use.Resource)
			needed := slices.DeleteFunc(config.VolumeDirectories(&state.Config, id), func(directory string) bool {
				return !slices.ContainsFunc(data, func(path string) bool { return cluster.PathWithin(filepath.Clean(path), directory) })
			})
			if len(needed) > 0 {
				conditions[volumeUser{use.Agent.Type, id}] = mountConditionText(id, needed)
			}
		}
	}
	return conditions
}

func runsSomewhere(state *cluster.State, id string) bool {
	for i := range state.Members {
		if cluster.InstanceOn(state, &state.Members[i], id).Runs() {
			return true
		}
	}
	return false
}

// hostGuards writes the guards in the background, because a reload of systemd takes time.
type hostGuards struct {
	busy atomic.Bool
	// These fields belong to whoever has set busy.
	index   uint64 // of the state that was examined last
	written map[volumeUser]string
	due     time.Time
}

// guardPause is the time after which unchanged guards are compared with their files again. A file may have
// been deleted, and a unit may have a new part.
const guardPause = time.Minute

// guardHost is for a node that has a copy of some volume.
func (a *Agent) guardHost(state *cluster.State, routine bool) {
	g := &a.guards
	if !routine || !hasSystemd() || !g.busy.CompareAndSwap(false, true) {
		return
	}
	go func() {
		defer g.busy.Store(false)
		isDue := time.Now().After(g.due)
		if g.index == state.Index && !isDue {
			return
		}
		wanted := mountConditions(state, a.host.Node)
		if isDue || !maps.Equal(wanted, g.written) {
			if err := a.writeGuards(a.ctx, wanted); err != nil && a.ctx.Err() == nil {
				a.host.Log.Error("cannot guard the units of a volume", "error", err)
				return
			}
			g.due = time.Now().Add(guardPause)
		}
		g.index, g.written = state.Index, wanted
	}()
}

func hasSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// unitsToGuard includes the unit's family, because the failed condition of a wrapper would not keep its parts
// from starting. After an error, it still returns the unit itself.
func (a *Agent) unitsToGuard(ctx context.Context, unit string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	family, err := a.host.UnitFamily(ctx, unit)
	if err != nil {
		return []string{systemd.Unit(unit)}, err
	}
	return family, nil
}

func (a *Agent) writeGuards(ctx context.Context, conditions map[volumeUser]string) error {
	changed, err := maskDRBDUnits()
	for user, text := range conditions {
		units, unknown := a.unitsToGuard(ctx, user.unit)
		err = errors.Join(err, unknown)
		for _, unit := range units {
			path := mountConditionPath(unit, user.volume)
			if present, _ := os.ReadFile(path); string(present) == text {
				continue
			}
			changed = true
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), atomicfile.Write(path, []byte(text), 0o644))
		}
	}
	if !changed {
		return err
	}
	return errors.Join(err, reloadSystemd(ctx))
}

// maskDRBDUnits masks them until the next boot, so that a host without volumes is left as it was.
func maskDRBDUnits() (changed bool, err error) {
	if ownResources() != nil {
		return false, nil // The creation of a volume has refused a host that runs them with those units.
	}
	for _, unit := range drbdUnits() {
		result := os.Symlink(os.DevNull, filepath.Join("/run/systemd/system", unit))
		if !os.IsExist(result) {
			changed, err = true, errors.Join(err, result)
		}
	}
	return changed, err
}

// ownResources returns the files of the DRBD resources that the administrator has configured.
func ownResources() []string {
	files, _ := filepath.Glob("/etc/drbd.d/*.res") // The pattern is valid.
	return files
}

// checkDRBDUnits refuses a host on which drbd.service cannot be masked, because other resources need it.
func checkDRBDUnits(ctx context.Context) error {
	files := ownResources()
	if files == nil {
		return nil
	}
	for _, query := range []string{"is-enabled", "is-active"} {
		if _, err := run(ctx, nil, "systemctl", query, "--quiet", "drbd.service"); err == nil {
			return fmt.Errorf("drbd.service runs the resource in %s, and its stop would unmount the volume; disable that unit, and start the resource in another way", files[0])
		}
	}
	return nil
}

// removeMountConditions lets the units of a volume start on this host's own disks again.
func removeMountConditions(ctx context.Context, volume string) error {
	paths, _ := filepath.Glob(mountConditionPath("*", volume)) // The name of a resource has no wildcard.
	for _, path := range paths {
		if err := errors.Join(os.Remove(path), atomicfile.SyncDir(filepath.Dir(path))); err != nil {
			return err
		}
	}
	if len(paths) == 0 {
		return nil
	}
	return reloadSystemd(ctx)
}

func reloadSystemd(ctx context.Context) error {
	_, err := run(ctx, nil, "systemctl", "daemon-reload")
	return err
}

package storage

import (
	"context"
	"os"
	"slices"
	"strings"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

// mountUnits returns the last answer of systemd, which it first renews if asked to.
func (i *Inspector) mountUnits(ctx context.Context, renew bool) []systemd.MountUnit {
	if renew {
		ctx, cancel := context.WithTimeout(ctx, inspectionTime)
		defer cancel()
		if units, err := i.host.MountUnits(ctx); err == nil {
			i.units.Store(&units)
		}
	}
	if units := i.units.Load(); units != nil {
		return *units
	}
	return nil
}

// findAutomaticMount reports what would mount m's disk without the cluster. identity may be empty.
// fstab comes first, because 'mount -a' reads it too, and systemd does so only at a reload.
func findAutomaticMount(r *cluster.StorageReport, m Mount, identity string, units []systemd.MountUnit) {
	fstab, _ := os.ReadFile("/etc/fstab") // a host need not have one
	if r.Fstab = automaticLine(string(fstab), m, identity); r.Fstab == "" {
		r.MountUnit, r.MountUnitSource = automaticUnit(units, m, identity)
	}
}

// conflictsWith reports whether a mount of a source on a directory has m's disk, or another one in its place.
func (m Mount) conflictsWith(source, directory, identity string) bool {
	path := devicePath(source)
	if path == "" {
		return false
	}
	sameName := path == devicePath(m.Device) || path == devicePath(identity)
	sameDisk := deviceOf(path) != 0 && deviceOf(path) == deviceOf(m.Device)
	return sameName || sameDisk || resolve(directory) == resolve(m.Directory)
}

// automaticLine returns the mount point of a line that mounts m's disk at boot, by 'mount -a' or on access, or "".
func automaticLine(fstab string, m Mount, identity string) string {
	for line := range strings.Lines(fstab) {
		fields := strings.Fields(line)
		if len(fields) < 2 || len(fields) > 3 && isManual(fields[3]) {
			continue
		}
		if directory := strings.ReplaceAll(fields[1], `\040`, " "); m.conflictsWith(fields[0], directory, identity) {
			return directory
		}
	}
	return ""
}

// isManual reports whether the options of a line in fstab keep it from being mounted unasked.
func isManual(options string) bool {
	namesTarget := func(option string) bool {
		return cluster.HasMountOption(option, "x-systemd.wanted-by", "x-systemd.required-by") && strings.HasSuffix(option, ".target")
	}
	started := cluster.HasMountOption(options, "x-systemd.automount") || slices.ContainsFunc(strings.Split(options, ","), namesTarget)
	return cluster.HasMountOption(options, "noauto") && !started
}

// automaticUnit returns a unit that would mount m's disk, and the file from which that is generated. It
// leaves out the unit of m's own directory if a guard keeps other units from starting that.
func automaticUnit(units []systemd.MountUnit, m Mount, identity string) (name, source string) {
	for _, u := range units {
		guarded := u.Name == m.Unit || u.Name == systemd.MountUnitName(m.Directory) && u.CanBeGuarded()
		switch {
		case !m.conflictsWith(u.What, u.Where, identity):
		case u.Automount != "" && u.Name != m.Unit:
			return u.Automount, u.Source
		case u.StartedBy != nil && !guarded:
			return u.Name, u.Source
		}
	}
	return "", ""
}

// automaticObstacle describes the automatic mount of a report with its remedy, or returns "".
func automaticObstacle(r cluster.StorageReport) string {
	switch {
	case r.Fstab != "":
		return "/etc/fstab mounts " + r.Fstab + " automatically; " + cluster.AutomaticMountRemedy(r)
	case r.MountUnit != "":
		return r.MountUnit + " mounts the disk automatically; " + cluster.AutomaticMountRemedy(r)
	}
	return ""
}

// Package devmapper creates, changes and removes device-mapper devices that have a single target. It finds
// them in sysfs, and changes them with dmsetup.
package devmapper

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"linuxha/internal/host/spawn"
)

// SectorSize is the unit of a table, whatever the sectors of the disk are.
const SectorSize = 512

const maxOutput = 4 << 10

// Device is the name of a device, which need not exist.
type Device string

// Table is the only line of a device's table, or of its status.
type Table struct {
	Sectors int64
	Target  string
	Args    []string
}

func (t Table) String() string {
	return strings.Join(append([]string{"0", strconv.FormatInt(t.Sectors, 10), t.Target}, t.Args...), " ")
}

// ParseTable reads the output of 'dmsetup table' or 'dmsetup status'.
func ParseTable(text string) (Table, error) {
	words := strings.Fields(text)
	if len(words) < 3 || words[0] != "0" || strings.Contains(strings.TrimSpace(text), "\n") {
		return Table{}, fmt.Errorf("%.100q is not a table with one target", text)
	}
	sectors, err := strconv.ParseInt(words[1], 10, 64)
	return Table{Sectors: sectors, Target: words[2], Args: words[3:]}, err
}

// WithPrefix returns the existing devices whose names begin with a prefix.
func WithPrefix(prefix string) (devices []Device) {
	for _, device := range all() {
		if strings.HasPrefix(string(device), prefix) {
			devices = append(devices, device)
		}
	}
	return devices
}

// all returns the devices by the kernel's names, such as dm-3.
func all() map[string]Device {
	devices := map[string]Device{}
	directories, _ := filepath.Glob("/sys/block/dm-*") // The pattern is valid.
	for _, directory := range directories {
		if name, err := os.ReadFile(directory + "/dm/name"); err == nil { // Otherwise it was just removed.
			devices[filepath.Base(directory)] = Device(strings.TrimSpace(string(name)))
		}
	}
	return devices
}

// Path returns the kernel's own device file, which needs no udev, or "" if the device does not exist.
func (d Device) Path() string {
	for kernelName, device := range all() {
		if device == d {
			return "/dev/" + kernelName
		}
	}
	return ""
}

// Below returns the device file of the only disk that the device uses, or "".
func (d Device) Below() string {
	disks, _ := os.ReadDir(filepath.Join("/sys/block", filepath.Base(d.Path()), "slaves")) // A missing device has none.
	if len(disks) != 1 {
		return ""
	}
	return "/dev/" + disks[0].Name()
}

func (d Device) run(ctx context.Context, command string, options ...string) (string, error) {
	stdout, stderr := &spawn.Head{Limit: maxOutput}, &spawn.Head{Limit: maxOutput}
	args := append([]string{"dmsetup", command, string(d)}, options...)
	if err := spawn.Run(ctx, spawn.Job{Args: args, Dir: "/", Stdout: stdout, Stderr: stderr}); err != nil {
		return "", fmt.Errorf("dmsetup %s %s: %w: %s", command, d, err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return stdout.String(), nil
}

// change does not wait for udev, which any other disk of the host can hold up.
func (d Device) change(ctx context.Context, command string, options ...string) error {
	_, err := d.run(ctx, command, append(options, "--noudevrules", "--noudevsync")...)
	return err
}

// Create creates the device. udev may still be reading it afterwards.
func (d Device) Create(ctx context.Context, t Table) error {
	return d.change(ctx, "create", "--table", t.String())
}

// CreateAndSettle is Create, but returns only when udev has finished with the device.
func (d Device) CreateAndSettle(ctx context.Context, t Table) error {
	_, err := d.run(ctx, "create", "--table", t.String(), "--noudevrules")
	return err
}

// Replace gives the device another table, after its pending requests have completed. The kernel suspends and
// resumes the device within one call, so that no crash of the caller leaves it suspended.
func (d Device) Replace(ctx context.Context, t Table) error {
	if err := d.change(ctx, "load", "--table", t.String()); err != nil {
		return err
	}
	return d.change(ctx, "resume", "--nolockfs")
}

// Remove removes the device, and waits for some seconds if it is open.
func (d Device) Remove(ctx context.Context) error { return d.change(ctx, "remove", "--retry") }

// RemoveWhenClosed removes the device now, or has the kernel do so when its last user closes it.
func (d Device) RemoveWhenClosed(ctx context.Context) error {
	return d.change(ctx, "remove", "--deferred")
}

// Table returns the table in force.
func (d Device) Table(ctx context.Context) (Table, error) { return d.query(ctx, "table") }

// Status returns the table with the target's status in place of its arguments.
func (d Device) Status(ctx context.Context) (Table, error) { return d.query(ctx, "status") }

func (d Device) query(ctx context.Context, command string) (Table, error) {
	text, err := d.run(ctx, command)
	if err != nil {
		return Table{}, err
	}
	return ParseTable(text)
}

// IsOpen reports whether a process or a file system uses the device.
func (d Device) IsOpen(ctx context.Context) (bool, error) {
	count, err := d.run(ctx, "info", "--columns", "--noheadings", "--options", "open")
	return strings.TrimSpace(count) != "0", err
}

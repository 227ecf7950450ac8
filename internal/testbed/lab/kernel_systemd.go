package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/host/sandbox"
)

// A host with both its own kernel and systemd is the closest to a real one. Its first process
// mounts the root and becomes systemd, which needs no confinement there. A child, the console,
// runs the commands of the chassis.

// DataDisk is the empty disk of a host with its own kernel and systemd. It is a device-mapper
// device, so that a test can fail it, hang it or enlarge it.
const DataDisk = "/dev/mapper/" + dataDiskName

const (
	dataDiskName = "data"
	// dataDiskTable keeps the disk's size across boots.
	dataDiskTable = "/etc/ha-lab-data.table"
	// initialDataDiskSize is small, because a mirror copies all of it at first.
	initialDataDiskSize = 256 << 20
	sectorSize          = 512
)

// udevUnits are started in addition to sandbox.BootUnits where the devices are the host's own.
var udevUnits = []string{
	"systemd-udev-trigger.service", "systemd-udevd-control.socket", "systemd-udevd-kernel.socket", "systemd-udevd.service",
}

// bootSystemd starts the console, and runs systemd in this process. It returns only if that fails.
func bootSystemd(name string) error {
	// With this file systemd would take the host for a container, and start no udev.
	if err := os.Remove("/.dockerenv"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := createDataDisk(); err != nil {
		return fmt.Errorf("create %s: %w", DataDisk, err)
	}
	attributes := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}}
	if _, err := syscall.ForkExec("/proc/self/exe", []string{faceKernelConsole, name}, attributes); err != nil {
		return fmt.Errorf("start the console: %w", err)
	}
	err := syscall.Exec(sandbox.SystemdProgram, []string{sandbox.SystemdProgram, "--unit=multi-user.target"}, os.Environ())
	return fmt.Errorf("start systemd: %w", err)
}

// kernelConsoleMain runs the commands of the chassis beside systemd.
func kernelConsoleMain(args []string) int {
	if os.Getppid() != 1 || len(args) != 2 {
		fmt.Fprintln(os.Stderr, faceKernelConsole+" is started by 'ha lab up --kernel --systemd'")
		return 2
	}
	err := serveKernelHost(args[1], func(*initProcess) error {
		sandbox.AwaitSystemd()
		return nil
	})
	fmt.Fprintln(os.Stderr, err)
	return 1
}

func linearTable(size int64) string {
	return fmt.Sprintf("0 %d linear /dev/ubdb 0", size/sectorSize)
}

func createDataDisk() error {
	if _, err := os.Stat(dataDiskTable); err != nil {
		if err := os.WriteFile(dataDiskTable, []byte(linearTable(initialDataDiskSize)+"\n"), 0o644); err != nil {
			return err
		}
		syscall.Sync()
	}
	// udev does not run yet, so dmsetup has to make the device file.
	script := "modprobe dm-mod; DM_DISABLE_UDEV=1 dmsetup create " + dataDiskName + " " + dataDiskTable
	if output, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

// FailDataDisk makes all I/O to a host's DataDisk fail, until RepairDataDisk or the next boot.
func (l *Lab) FailDataDisk(ctx context.Context, host string) error {
	return l.loadDataDisk(ctx, host, `sed 's/linear.*/error/' `+dataDiskTable)
}

// HangDataDisk makes all I/O to a host's DataDisk wait, until RepairDataDisk or the next boot.
func (l *Lab) HangDataDisk(ctx context.Context, host string) error {
	return l.changeDataDisk(ctx, host, "dmsetup suspend --nolockfs --noflush "+dataDiskName)
}

// DelayDataDisk makes each read and each write of a host's DataDisk take a time, until RepairDataDisk or
// the next boot. A flush counts as a write.
func (l *Lab) DelayDataDisk(ctx context.Context, host string, read, write time.Duration) error {
	return l.delayDataDisk(ctx, host, read, write, write)
}

// HangUncachedDataDisk makes only the writes of a host's DataDisk hang. A flush completes at once, as on
// a disk without a write cache.
func (l *Lab) HangUncachedDataDisk(ctx context.Context, host string) error {
	return l.delayDataDisk(ctx, host, 0, time.Hour, 0)
}

func (l *Lab) delayDataDisk(ctx context.Context, host string, read, write, flush time.Duration) error {
	target := fmt.Sprintf("delay /dev/ubdb 0 %d /dev/ubdb 0 %d /dev/ubdb 0 %d", read.Milliseconds(), write.Milliseconds(), flush.Milliseconds())
	return l.loadDataDisk(ctx, host, "modprobe dm-delay; sed 's|linear.*|"+target+"|' "+dataDiskTable)
}

// RepairDataDisk ends a failure, a delay or a hang. The disk has the data that it had before.
func (l *Lab) RepairDataDisk(ctx context.Context, host string) error {
	return l.loadDataDisk(ctx, host, "cat "+dataDiskTable)
}

// ResizeDataDisk sets the size of a host's DataDisk in bytes, up to 1 GiB.
func (l *Lab) ResizeDataDisk(ctx context.Context, host string, size int64) error {
	return l.loadDataDisk(ctx, host, fmt.Sprintf("echo %s | tee %s; sync", linearTable(size), dataDiskTable))
}

// loadDataDisk gives the disk the table that a script prints.
func (l *Lab) loadDataDisk(ctx context.Context, host, script string) error {
	return l.changeDataDisk(ctx, host, fmt.Sprintf("(%s) | dmsetup load %s; dmsetup resume --nolockfs --noflush %[2]s", script, dataDiskName))
}

func (l *Lab) changeDataDisk(ctx context.Context, host, script string) error {
	if !l.Spec.Systemd || l.Spec.kernelOf(host) == "" {
		return fmt.Errorf("%s has no %s: the lab needs --kernel and --systemd", host, DataDisk)
	}
	_, stderr, err := l.Output(ctx, host, "env", "DM_DISABLE_UDEV=1", "sh", "-ec", script)
	if err != nil {
		return fmt.Errorf("change %s on %s: %w: %s", DataDisk, host, err, strings.TrimSpace(stderr))
	}
	return nil
}

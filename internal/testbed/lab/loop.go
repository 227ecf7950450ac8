package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

const loopControl = "/dev/loop-control"

// Labs use loop devices with numbers of their own, which leaves hosts the eight that they can see.
const firstLoop, lastLoop = 7700, 7799

// loopDevice is a loop device that the kernel detaches when its last user closes it.
type loopDevice struct {
	*os.File
	disconnected bool
}

func attachLoopDevice(path string) (*loopDevice, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	control, err := os.Open(loopControl)
	if err != nil {
		return nil, err
	}
	defer control.Close()
	config := unix.LoopConfig{Fd: uint32(file.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	for n := firstLoop; n <= lastLoop; n++ {
		if err := unix.IoctlSetInt(int(control.Fd()), unix.LOOP_CTL_ADD, n); err != nil && !errors.Is(err, unix.EEXIST) {
			return nil, fmt.Errorf("add loop device %d: %w", n, err)
		}
		device, err := os.OpenFile(fmt.Sprintf("/dev/loop%d", n), os.O_RDWR, 0)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENXIO) {
			continue // another lab has just removed it
		}
		if err != nil {
			return nil, err
		}
		if err = unix.IoctlLoopConfigure(int(device.Fd()), &config); err == nil {
			return &loopDevice{File: device}, nil
		}
		device.Close()
		if !errors.Is(err, unix.EBUSY) {
			return nil, fmt.Errorf("configure %s: %w", device.Name(), err)
		}
	}
	return nil, fmt.Errorf("none of /dev/loop%d to /dev/loop%d is free, or /dev is not a devtmpfs", firstLoop, lastLoop)
}

// connect makes I/O work or fail, also on open descriptors, by moving the device's offset beyond
// the end of its file.
func (d *loopDevice) connect(connected bool) error {
	if d.disconnected != connected {
		return nil
	}
	info := unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}
	if !connected {
		info.Offset = 1 << 40
	}
	if err := unix.IoctlLoopSetStatus64(int(d.Fd()), &info); err != nil {
		return fmt.Errorf("set the offset of %s: %w", d.Name(), err)
	}
	d.disconnected = !connected
	return nil
}

// removeLoopDevices removes the detached devices that a lab with that Spec leaves.
func removeLoopDevices(spec Spec) {
	if spec.Tiebreaker != DiskStore && spec.DataDisk == 0 {
		return
	}
	control, err := os.Open(loopControl)
	if err != nil {
		return // then none was added
	}
	defer control.Close()
	for n := firstLoop; n <= lastLoop; n++ {
		_ = unix.IoctlSetInt(int(control.Fd()), unix.LOOP_CTL_REMOVE, n) // it fails for one that is missing or in use
	}
}

package watchdog

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// kernel is a Linux watchdog (Documentation/watchdog/watchdog-api.rst).
type kernel struct{ file *os.File }

func armKernel(path string, timeout time.Duration) (*Device, error) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0) // begins the countdown
	if err != nil {
		return nil, err
	}
	real, err := setUp(file, timeout)
	if err != nil {
		return nil, errors.Join(err, disarm(file), file.Close())
	}
	d := &Device{impl: &kernel{file}, timeout: real}
	return d, d.impl.feed()
}

// setUp sets the time-out, and returns the one that the device really has.
func setUp(file *os.File, timeout time.Duration) (time.Duration, error) {
	fd := int(file.Fd())
	info, err := unix.IoctlGetWatchdogInfo(fd)
	if err != nil {
		return 0, fmt.Errorf("query its capabilities: %w", err)
	}
	if info.Options&unix.WDIOF_MAGICCLOSE == 0 && !staysArmed(file) {
		return 0, errors.New("its driver stops it when the daemon dies; use softdog, or load the driver with nowayout=1, after which each stop of ha resets the host")
	}
	get := func() (int, error) { return unix.IoctlGetInt(fd, unix.WDIOC_GETTIMEOUT) }
	set := func(seconds int) error { return unix.IoctlSetPointerInt(fd, unix.WDIOC_SETTIMEOUT, seconds) }
	real, err := setTimeout(timeout, get, set)
	return time.Duration(real) * time.Second, err
}

// staysArmed tells whether nothing ever stops the device.
func staysArmed(file *os.File) bool { return readWord(sysfsDirectory(file.Name())+"/nowayout") == "1" }

// sysfsDirectory returns the directory that describes a watchdog device. For another path, it returns one that does not exist.
func sysfsDirectory(device string) string {
	const miscMajor, watchdogMinor = 10, 130
	var stat unix.Stat_t
	_ = unix.Stat(device, &stat) // No device has the number 0.
	major, minor := unix.Major(stat.Rdev), unix.Minor(stat.Rdev)
	if major == miscMajor && minor == watchdogMinor { // /dev/watchdog is another name of the first one.
		return "/sys/class/watchdog/watchdog0"
	}
	return fmt.Sprintf("/sys/dev/char/%d:%d", major, minor)
}

// setTimeout sets the time-out in whole seconds, rounded up: the device must not be
// quicker than was asked. Drivers refuse what is too short for them: then it is the
// shortest one that they take, and at most what the device had. Some have one only.
func setTimeout(timeout time.Duration, get func() (int, error), set func(seconds int) error) (int, error) {
	had, err := get()
	if err != nil {
		return 0, fmt.Errorf("query its timeout: %w", err)
	}
	for seconds := int((timeout + time.Second - 1) / time.Second); ; seconds++ {
		err := set(seconds)
		switch {
		case err == nil, errors.Is(err, unix.ENOTSUP), errors.Is(err, unix.ENOTTY), errors.Is(err, unix.EINVAL) && seconds >= had:
			return get()
		case !errors.Is(err, unix.EINVAL):
			return 0, fmt.Errorf("set its timeout: %w", err)
		}
	}
}
func (k *kernel) feed() error {
	_, err := k.file.Write([]byte{0})
	return err
}

func (k *kernel) release() error {
	if staysArmed(k.file) {
		return errors.New("its driver has the option nowayout, so it cannot be stopped")
	}
	return disarm(k.file)
}

func (k *kernel) close() error { return k.file.Close() }

// disarm writes the letter after which closing stops the countdown.
func disarm(file *os.File) error {
	_, err := file.Write([]byte("V"))
	return err
}

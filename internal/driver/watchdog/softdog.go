package watchdog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// modprobeTime limits the loading of the module.
const modprobeTime = 20 * time.Second

const softdogModule = "/sys/module/softdog"

// HasSoftdog reports whether the running kernel has the module softdog. It does not load it.
func HasSoftdog(ctx context.Context) bool {
	_, err := modprobe(ctx, "--dry-run", "softdog")
	return err == nil
}

// Prepare returns the path of a configured device for Arm. It fails for a softdog that may not reset the host.
// The file record is what it has found out earlier in this boot.
//
// unverified is set for a softdog that an earlier daemon has left running, and whose options are unknown.
// The other nodes count on that one already, and it cannot be reloaded without a gap.
func Prepare(device, record string) (path string, unverified bool, err error) {
	loaded := softdogDevice()
	if device != cluster.Softdog && !isSameWatchdog(device, loaded) {
		return device, false, nil
	}
	options, err := prepareSoftdog(loaded, record)
	if err != nil {
		return "", false, err
	}
	if options.Fault != "" {
		return "", false, fmt.Errorf("softdog may not reset this host in time, because it has the option %s; "+
			"remove that from /etc/modprobe.d and the kernel's command line, and run 'rmmod softdog' or reboot", options.Fault)
	}
	if path = softdogDevice(); path == "" {
		return "", false, errors.New("cannot tell which device the module softdog has made; name that device instead")
	}
	return path, !options.Known, nil
}

// prepareSoftdog loads or reloads the module if that gives it better options, and returns those that it then has.
func prepareSoftdog(device, record string) (softdogOptions, error) {
	isModule := readWord(softdogModule+"/initstate") != ""
	if device == "" && !isModule {
		return loadSoftdog(record)
	}
	options := findOptions(record, isModule)
	isRunning := readWord(softdogModule+"/refcnt") != "0"
	switch {
	case !isModule, options.isIdeal(), options.OwnLoad:
		return options, nil
	case isRunning && options.Fault == "":
		return options, nil
	case isRunning: // It protects nothing, so its countdown can end.
		stop(device)
	}
	if _, err := modprobe(context.Background(), "--remove", "softdog"); err != nil {
		if options.Known || options.Fault != "" {
			return options, nil
		}
		return options, fmt.Errorf("the options of softdog are unknown, and it cannot be reloaded: %w", err)
	}
	return loadSoftdog(record)
}

// loadSoftdog overrides modprobe's configuration and the kernel's default for nowayout, with which
// each release of the watchdog would reset the host.
func loadSoftdog(record string) (softdogOptions, error) {
	const wanted = "soft_noboot=0 nowayout=0"
	if _, err := modprobe(context.Background(), strings.Fields("softdog "+wanted)...); err != nil {
		return softdogOptions{}, err
	}
	options := optionsInLog(kernelLog())
	if !options.Known {
		options = parseOptions(configuredOptions() + " " + wanted)
	}
	options.Known, options.OwnLoad = true, true
	options.store(record)
	return options, nil
}

// stop ends a countdown. Its failure shows when the module cannot be removed.
func stop(device string) {
	if file, err := os.OpenFile(device, os.O_WRONLY, 0); err == nil {
		_ = disarm(file)
		file.Close()
	}
}

// softdogDevice returns the device of softdog, or "". That is not /dev/watchdog if the host has another watchdog too.
func softdogDevice() string {
	// The watchdog of a real device is listed below that device.
	virtual, _ := filepath.Glob("/sys/devices/virtual/watchdog/watchdog*") // The pattern is valid.
	for _, directory := range virtual {
		// Some kernels do not show the identity, and opening a device to ask for it would arm it.
		identity := readWord(directory + "/identity")
		isOnlyCandidate := identity == "" && len(virtual) == 1 && readWord(softdogModule+"/initstate") != ""
		if identity == "Software Watchdog" || isOnlyCandidate {
			return filepath.Join("/dev", filepath.Base(directory))
		}
	}
	return ""
}

func isSameWatchdog(a, b string) bool {
	first, firstErr := os.Stat(sysfsDirectory(a))
	second, secondErr := os.Stat(sysfsDirectory(b))
	return firstErr == nil && secondErr == nil && os.SameFile(first, second)
}

// readWord returns the content of a file in sysfs, or "" if there is none.
func readWord(path string) string {
	text, _ := os.ReadFile(path)
	return strings.TrimSpace(string(text))
}

func modprobe(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, modprobeTime)
	defer cancel()
	output, err := spawn.Command(ctx, "modprobe", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("modprobe %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(output)))
	}
	return string(output), nil
}

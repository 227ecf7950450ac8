package watchdog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"linuxha/internal/host/spawn"
)

// modprobeTime limits the loading of the module.
const modprobeTime = 20 * time.Second

// HasSoftdog reports whether the running kernel has the module softdog. It does not load it.
func HasSoftdog(ctx context.Context) bool { return modprobe(ctx, "--dry-run", "softdog") == nil }

// loadSoftdog returns the device of softdog. That is not /dev/watchdog if the host has another watchdog too.
func loadSoftdog() (string, error) {
	if _, err := os.Stat("/sys/module/softdog"); err != nil {
		if err := modprobe(context.Background(), "softdog"); err != nil {
			return "", err
		}
	}
	// The watchdog of a real device is listed below that device.
	virtual, _ := filepath.Glob("/sys/devices/virtual/watchdog/watchdog*") // The pattern is valid.
	for _, directory := range virtual {
		// Some kernels do not show the identity, and opening a device to ask for it would arm it.
		identity, err := os.ReadFile(filepath.Join(directory, "identity"))
		if strings.TrimSpace(string(identity)) == "Software Watchdog" || os.IsNotExist(err) && len(virtual) == 1 {
			return filepath.Join("/dev", filepath.Base(directory)), nil
		}
	}
	return "", errors.New("cannot tell which device the module softdog has made; name that device instead")
}

func modprobe(ctx context.Context, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, modprobeTime)
	defer cancel()
	if output, err := spawn.Command(ctx, "modprobe", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("load the module softdog: %w: %s", err, strings.TrimSpace(string(output)))
	}
	return nil
}

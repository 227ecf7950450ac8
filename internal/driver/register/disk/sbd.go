package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SBDRuns reports whether this host has a process of sbd. It does not open its disks exclusively,
// so Inspect cannot notice it.
func SBDRuns() (bool, error) {
	processes, err := os.ReadDir("/proc")
	if err != nil {
		return false, err
	}
	for _, p := range processes {
		if p.Name()[0] < '0' || p.Name()[0] > '9' {
			continue
		}
		switch name, err := os.ReadFile(filepath.Join("/proc", p.Name(), "comm")); {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ESRCH): // it has ended
		case err != nil:
			return false, err
		case string(name) == "sbd\n":
			return true, nil
		}
	}
	return false, nil
}

package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// ClaimInterval is how often a host checks whether it has the service's address.
const ClaimInterval = 10 * time.Millisecond

// Owners returns the claims whose processes live, by what they claim: "ledger", "address" or
// "guest". It removes the others.
func (l *Lab) Owners() (map[string][]string, error) {
	dir := filepath.Join(l.SharedDir(), ownersDir)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for owners: %w", err)
	}
	out := map[string][]string{}
	for _, e := range entries {
		what, owner, ok := strings.Cut(e.Name(), ".")
		if !ok || what == "" {
			continue // not named yet
		}
		f, err := os.Open(filepath.Join(dir, e.Name()))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look at an owner: %w", err)
		}
		err = unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB)
		if err == nil {
			os.Remove(f.Name())
		}
		f.Close()
		switch {
		case errors.Is(err, unix.EWOULDBLOCK):
			out[what] = append(out[what], owner)
		case err != nil:
			return nil, fmt.Errorf("look at an owner: %w", err)
		}
	}
	return out, nil
}

// RunHostHelpers runs two programs in every boot of each node, until ctx ends: the guest's
// hypervisor, and one that claims the service's address while the host has it.
func (l *Lab) RunHostHelpers(ctx context.Context) {
	begun := map[string]string{} // boot id in which a host has them
	for Sleep(ctx, 50*time.Millisecond) == nil {
		status, err := l.Status()
		if err != nil {
			continue
		}
		for _, h := range status.Hosts {
			if !IsNode(h.Name) || h.State != "on" || begun[h.Name] == h.BootID {
				continue
			}
			begun[h.Name] = h.BootID
			for _, args := range [][]string{{faceAddressWatch, ServiceTarget.Addr().String(), SharedDisk}, {faceHypervisor, SharedDisk}} {
				go func() {
					// It ends with the host or with the run.
					_ = l.Run(ctx, Command{Host: h.Name, Path: "/usr/sbin/ha", Args: args})
				}()
			}
		}
	}
}

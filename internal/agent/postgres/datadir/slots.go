package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"linuxha/internal/host/atomicfile"
)

// SendersExcept returns the WAL senders of all roles but one. It goes by the titles of the processes,
// because a server that is shutting down takes no queries.
func (d Dir) SendersExcept(role string) (pids []int) {
	titles, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range titles {
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		if !d.Runs(pid) {
			continue
		}
		title, _ := os.ReadFile(path)
		if _, client, is := strings.Cut(string(title), ": walsender "); is && !strings.HasPrefix(client, role+" ") {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Slots returns the names of the replication slots on disk.
func (d Dir) Slots() (names []string) {
	d.asOwner(func() error {
		entries, err := os.ReadDir(d.file("pg_replslot"))
		for _, entry := range entries {
			if entry.IsDir() && filepath.Ext(entry.Name()) == "" {
				names = append(names, entry.Name())
			}
		}
		return err
	})
	return names
}

// SlotRestart returns the restart_lsn that a slot has last saved, or 0 if it keeps no WAL.
func (d Dir) SlotRestart(name string) (uint64, error) {
	const magic, restartOffset = 0x1051CA1, 96 // the same in every supported version
	state, err := d.Read(d.file("pg_replslot", name, "state"))
	if err != nil {
		return 0, err
	}
	if len(state) < restartOffset+8 || binary.NativeEndian.Uint32(state) != magic {
		return 0, fmt.Errorf("the state of slot %s has an unknown format", name)
	}
	return binary.NativeEndian.Uint64(state[restartOffset:]), nil
}

// DropSlot removes a slot while no server runs. It renames it first, as a server does: the next one
// removes such a leftover, but would not start with half of a slot.
func (d Dir) DropSlot(name string) error {
	return d.asOwner(func() error {
		path := d.file("pg_replslot", name)
		if err := errors.Join(os.RemoveAll(path+".tmp"), os.Rename(path, path+".tmp")); err != nil {
			return err
		}
		if err := atomicfile.SyncDir(filepath.Dir(path)); err != nil {
			return err
		}
		return os.RemoveAll(path + ".tmp")
	})
}

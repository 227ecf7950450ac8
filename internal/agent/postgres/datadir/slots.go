package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/host/atomicfile"
)

// SendersExcept returns the WAL senders of all other roles. It goes by the titles of the processes,
// because a server that is shutting down takes no queries.
func (d Dir) SendersExcept(roles []string) (pids []int) {
	titles, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range titles {
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		if !d.Runs(pid) {
			continue
		}
		title, _ := os.ReadFile(path)
		_, client, isSender := strings.Cut(string(title), ": walsender ")
		if role, _, _ := strings.Cut(client, " "); isSender && !slices.Contains(roles, role) {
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

// The layout of a slot's state, which is the same in every supported version.
const slotMagic, slotDatabaseOffset, slotRestartOffset = 0x1051CA1, 80, 96

func (d Dir) slotState(name string) ([]byte, error) {
	state, err := d.Read(d.file("pg_replslot", name, "state"))
	if err != nil {
		return nil, err
	}
	if len(state) < slotRestartOffset+8 || binary.NativeEndian.Uint32(state) != slotMagic {
		return nil, fmt.Errorf("the state of slot %s has an unknown format", name)
	}
	return state, nil
}

// SlotRestart returns the restart_lsn that a slot has last saved, or 0 if it keeps no WAL.
func (d Dir) SlotRestart(name string) (uint64, error) {
	state, err := d.slotState(name)
	if err != nil {
		return 0, err
	}
	return binary.NativeEndian.Uint64(state[slotRestartOffset:]), nil
}

// IsLogicalSlot reports whether a slot belongs to a database, as only logical ones do.
func (d Dir) IsLogicalSlot(name string) bool {
	state, err := d.slotState(name)
	return err == nil && binary.NativeEndian.Uint32(state[slotDatabaseOffset:]) != 0
}

// staleFile is in a slot's directory, so the server deletes it with the slot, and a new slot of
// that name does not have it.
const staleFile = "ha_stale"

// MarkSlotStale notes that a slot can no longer be trusted.
func (d Dir) MarkSlotStale(name string) error {
	if d.StaleMark(name) != "" {
		return nil
	}
	return d.WriteSynced(d.file("pg_replslot", name, staleFile), nil)
}

// StaleMark returns the path of the file that MarkSlotStale has written, or "".
func (d Dir) StaleMark(name string) string {
	if mark := d.file("pg_replslot", name, staleFile); d.Exists(mark) {
		return mark
	}
	return ""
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

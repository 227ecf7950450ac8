package datadir

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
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

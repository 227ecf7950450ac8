package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/atomicfile"
)

// A tablespace's location has a directory for each major version, and may hold anything else besides.

// tablespacesFile, aside, identifies the copy's directories there, even when the data directory is gone.
const tablespacesFile = "tablespaces"

// tablespaces returns the locations that the data directory has links to.
func (d Dir) tablespaces() (locations []string) {
	links, _ := os.ReadDir(d.file("pg_tblspc"))
	for _, link := range links {
		if target, err := os.Readlink(d.file("pg_tblspc", link.Name())); err == nil && filepath.IsAbs(target) {
			locations = append(locations, filepath.Clean(target))
		}
	}
	return locations
}

func isVersionDirectory(name string, version int) bool {
	return regexp.MustCompile(fmt.Sprintf(`^PG_%d_\d+$`, version)).MatchString(name)
}

// versionDirectories returns a version's directories in the locations, by a line that no later
// directory of the same name has.
func versionDirectories(version int, locations []string) map[string]string {
	found := map[string]string{}
	for _, location := range locations {
		entries, _ := os.ReadDir(location)
		for _, entry := range entries {
			path := filepath.Join(location, entry.Name())
			var s unix.Statx_t
			if isVersionDirectory(entry.Name(), version) && unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO|unix.STATX_BTIME, &s) == nil {
				found[fmt.Sprintf("%q %d %d.%09d\n", path, s.Ino, s.Btime.Sec, s.Btime.Nsec)] = path
			}
		}
	}
	return found
}

// NoteTablespaces brings tablespacesFile up to date.
func (d Dir) NoteTablespaces() error {
	return d.asOwner(func() error {
		file := filepath.Join(d.Aside(), tablespacesFile)
		noted, _ := readFile(file)
		text := string(noted)
		for line := range versionDirectories(d.version(), d.tablespaces()) {
			if !strings.Contains(text, line) {
				text += line
			}
		}
		if text == string(noted) {
			return nil
		}
		return replace(file, []byte(text), true)
	})
}

// retireLeftovers renames the directories that an earlier copy has left in needed locations to which
// the present one has no link. They are kept, because that copy may have been moved away to save it.
func (d Dir) retireLeftovers(version int, needed, linked []string) error {
	noted, _ := readFile(filepath.Join(d.Aside(), tablespacesFile))
	for line, path := range versionDirectories(version, needed) {
		if location := filepath.Dir(path); strings.Contains(string(noted), line) && !slices.Contains(linked, location) {
			if err := errors.Join(os.Rename(path, path+time.Now().UTC().Format(".old-20060102T150405Z")), atomicfile.SyncDir(location)); err != nil {
				return err
			}
		}
	}
	return nil
}

// TablespaceMapping returns the option that has pg_basebackup stage a tablespace, since it needs an
// empty directory.
func TablespaceMapping(location string) string {
	location = strings.ReplaceAll(location, "=", `\=`)
	return "--tablespace-mapping=" + location + "=" + filepath.Join(location, stagingDirectory)
}

// unstageTablespaces moves the staged tablespaces into their locations, and corrects their links.
func unstageTablespaces(links string) error {
	entries, err := os.ReadDir(links)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := unstageLink(filepath.Join(links, entry.Name())); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(links)
}

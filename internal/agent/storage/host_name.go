package storage

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// hostNamed returns the outermost paths in a unit's data that contain this host's name: directories, and
// the files that the unit has open for writing. On another host, the unit would look for other paths.
func hostNamed(data []string, pids []int) []string {
	host, _ := os.Hostname() // an empty name matches nothing
	return namedAfter(host, data, openForWriting(pids))
}

func namedAfter(host string, data, open []string) (paths []string) {
	const most = 3
	host, _, _ = strings.Cut(host, ".")
	if host == "" || host == "localhost" {
		return nil
	}
	isNamed := regexp.MustCompile(`(?i)(^|[^a-z0-9])` + regexp.QuoteMeta(host) + `($|[^a-z0-9])`).MatchString
	for _, root := range data {
		root = resolve(root)
		inside := slices.DeleteFunc(slices.Clone(open), func(file string) bool { return !cluster.PathWithin(file, root) })
		for _, path := range slices.Concat(directoriesIn(root)[1:], inside) { // the root is the same on all nodes
			covered := slices.ContainsFunc(paths, func(outer string) bool { return cluster.PathWithin(printable(path), outer) })
			if len(paths) < most && !covered && isNamed(filepath.Base(path)) {
				paths = append(paths, printable(path))
			}
		}
	}
	return paths
}

// directoriesIn returns root and the directories below it, level by level, until it has seen mostEntries entries.
func directoriesIn(root string) []string {
	directories, seen := []string{root}, 0
	for n := 0; n < len(directories) && seen < mostEntries; n++ {
		entries := entriesOf(directories[n])
		seen += len(entries)
		slices.Sort(entries)
		for _, path := range entries {
			if info, err := os.Lstat(path); err == nil && info.IsDir() {
				directories = append(directories, path)
			}
		}
	}
	return directories
}

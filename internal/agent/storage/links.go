package storage

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// A symbolic link follows a service to another node, but its target does not. A server that opens the
// target only while it writes, as for an archive or a tablespace, shows no other sign of that data.

// These bound the entries that one search reads in a data directory, level by level.
const (
	linkSearchOfSurvey = 500_000
	linkSearchOfHolder = 20_000
)

// linkTimeOfHolder keeps a slow file system from costing the holder's inspection all its other findings.
const linkTimeOfHolder = time.Second

// mostLinks bounds the links that a search returns.
const mostLinks = 16

// leavingLinks returns the links in a directory that lead to data for which staysBehind is true. Of
// several links into one directory, it returns one.
func leavingLinks(ctx context.Context, directory string, limit int, staysBehind func(target string) bool) (links []client.DataLink) {
	root := resolve(directory)
	for _, path := range linksIn(ctx, root, limit) {
		target, err := filepath.EvalSymlinks(path)
		if err != nil { // The link dangles, so it has no data to lose.
			continue
		}
		leaves := !cluster.PathWithin(target, root) && !cluster.PathWithin(root, target)
		isKnown := slices.ContainsFunc(links, func(l client.DataLink) bool { return cluster.PathWithin(target, l.Target) })
		if leaves && !isKnown && mayBeData(target) && staysBehind(target) {
			links = append(links, client.DataLink{Path: path, Target: target})
		}
		if len(links) == mostLinks {
			break
		}
	}
	return links
}

// mayBeData is false for logs, caches, the system's own files, sockets and devices.
func mayBeData(path string) bool {
	if dispensable(path) || isInstalled(path) {
		return false
	}
	info, err := os.Stat(path)
	return err != nil || info.IsDir() || info.Mode().IsRegular()
}

// isInstalled reports whether a path belongs to the programs that each node has itself. Software that is
// installed by hand may keep its data in /usr/local.
func isInstalled(path string) bool {
	roots := []string{"/usr", "/bin", "/sbin", "/lib", "/lib64", "/snap", "/nix/store"}
	if cluster.PathWithin(path, "/usr/local") {
		roots = []string{"/usr/local/bin", "/usr/local/sbin", "/usr/local/lib"}
	}
	return slices.ContainsFunc(roots, func(root string) bool { return cluster.PathWithin(path, root) })
}

// linksIn returns the symbolic links below a directory, the outer ones first.
func linksIn(ctx context.Context, root string, limit int) (links []string) {
	for directories := []string{root}; len(directories) > 0 && limit > 0; directories = directories[1:] {
		if ctx.Err() != nil {
			break
		}
		entries := readEntries(directories[0], limit)
		limit -= len(entries)
		for _, entry := range entries {
			path := filepath.Join(directories[0], entry.Name())
			switch {
			case entry.Type().IsRegular(), hasDispensableName(path):
			case entry.IsDir():
				directories = append(directories, path)
			case entry.Type() == fs.ModeSymlink:
				links = append(links, path)
			}
		}
	}
	return links
}

// linkedData returns the targets of the links in a unit's data directories that no other node has.
func (in *inspection) linkedData(isLocal func(path string) bool) (targets []string) {
	ctx, cancel := context.WithTimeout(context.Background(), linkTimeOfHolder)
	defer cancel()
	for _, directory := range in.Data {
		for _, link := range leavingLinks(ctx, directory, linkSearchOfHolder, isLocal) {
			targets = append(targets, link.Target)
		}
	}
	return targets
}

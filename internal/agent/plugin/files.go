package plugin

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// SourceOf tells who could supply a file that is missing. Only packages write to the operating
// system's directories; anywhere else, an earlier resource may mount it.
func SourceOf(path string) cluster.Prerequisite {
	system := []string{"/bin", "/sbin", "/lib", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/libexec"}
	if slices.ContainsFunc(system, func(dir string) bool { return strings.HasPrefix(filepath.Clean(path), dir+"/") }) {
		return cluster.FromAdministrator
	}
	return cluster.FromResource
}

// PlainPath returns the path of a missing file for cluster.AgentProblem.Path. It returns "" for a device,
// and if a symbolic link may lead the path into any mount.
func PlainPath(path string) string {
	if cluster.PathWithin(path, "/dev") {
		return ""
	}
	for part := path; part != filepath.Dir(part); part = filepath.Dir(part) {
		if _, err := os.Readlink(part); err == nil {
			return ""
		}
	}
	return path
}

package plugin

import (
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

package sites

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	configComment       = regexp.MustCompile(`(?m)(^|[\s;])#.*`)
	certificatePath     = regexp.MustCompile(`(?i)\b(?:ssl_certificate(?:_key)?|SSLCertificate(?:Key|Chain)?File|crt(?:-list)?)\s+("/[^"]*"|'/[^']*'|/[^\s;]+)`)
	usesCertificateBase = regexp.MustCompile(`\scrt\s+["']?[^/"'\s]|\scrt-list\s`)
	apacheHostFile      = regexp.MustCompile(`\((/.*):\d+\)`)
)

// certificateFiles returns the certificates and keys that a configuration names by absolute paths.
// It follows links, because a push does not.
func certificateFiles(config string) (paths []string) {
	config = configComment.ReplaceAllString(config, "$1")
	matches := certificatePath.FindAllStringSubmatch(config, -1)
	if usesCertificateBase.MatchString(config) {
		matches = append(matches, haproxyBase.FindAllStringSubmatch(config, -1)...)
	}
	for _, match := range matches {
		path := strings.Trim(match[1], `"'`)
		if target, err := filepath.EvalSymlinks(path); err == nil {
			path = target
		}
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// apacheText returns the files that define the virtual hosts of a dump.
func apacheText(dump string) string {
	var all strings.Builder
	read := map[string]bool{}
	for _, match := range apacheHostFile.FindAllStringSubmatch(dump, -1) {
		if !read[match[1]] {
			read[match[1]] = true
			text, _ := os.ReadFile(match[1]) // Apache has just read it
			all.Write(append(text, '\n'))
		}
	}
	return all.String()
}

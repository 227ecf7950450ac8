package sites

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/policy/webserver"
)

// ConfigDirectory returns the usual directory of a known server's configuration. It is "" if the
// unit selects a file elsewhere, whose directory may hold anything.
func ConfigDirectory(c systemd.Command) string {
	if len(c.Words) == 0 {
		return ""
	}
	var dirs, selected []string
	program, arguments := filepath.Base(c.Words[0]), c.Words[1:]
	switch webserver.Named(program).Family {
	case webserver.Nginx:
		dirs, selected = []string{"/etc/" + program}, options(arguments, "cp")
	case webserver.Apache:
		dirs, selected = []string{"/etc/apache2", "/etc/httpd"}, options(arguments, "fd")
		for _, word := range c.Prefix {
			if dir, ok := strings.CutPrefix(word, "APACHE_CONFDIR="); ok {
				dirs = []string{dir}
			}
		}
	case webserver.HAProxy:
		dirs, selected = []string{"/etc/haproxy"}, options(arguments, "fC")
	case webserver.Caddy:
		dirs, selected = []string{"/etc/caddy"}, arguments
	}
	for _, dir := range dirs {
		elsewhere := func(word string) bool { return filepath.IsAbs(word) && !cluster.PathWithin(word, dir) }
		if _, err := os.Stat(dir); err == nil && !slices.ContainsFunc(selected, elsewhere) {
			return dir
		}
	}
	return ""
}

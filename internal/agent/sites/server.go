// Package sites finds what a running server offers to clients, for 'ha protect': its ports, virtual
// hosts and certificates, and a health check for each.
package sites

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/webserver"
)

// Server is nginx, Apache or HAProxy, as a unit starts it.
type Server struct {
	command []string // with the options that select its configuration
	test    []string // the arguments that test the configuration
	list    []string // those that also print what read needs
	read    func(output string, nodes []string) Reading
	text    func(output string) string // of the configuration
}

// Recognize returns nil for any other program.
func Recognize(c systemd.Command) *Server {
	if len(c.Words) == 0 {
		return nil
	}
	with := func(letters string) []string {
		return slices.Concat(c.Prefix, c.Words[:1], options(c.Words[1:], letters))
	}
	switch webserver.Named(filepath.Base(c.Words[0])).Family {
	case webserver.Nginx:
		return &Server{with("cpeg"), []string{"-t", "-q"}, []string{"-T"}, nginxHosts, func(dump string) string { return dump }}
	case webserver.Apache:
		return &Server{with("fdDCc"), []string{"-t"}, []string{"-t", "-D", "DUMP_VHOSTS"}, apacheHosts, apacheText}
	case webserver.HAProxy:
		text := func(string) string { return haproxyText(options(c.Words[1:], "f")) }
		read := func(_ string, nodes []string) Reading { return haproxyHosts(text(""), nodes) }
		return &Server{with("fC"), []string{"-c"}, []string{"-c"}, read, text}
	}
	return nil
}

// options returns the options with one of these letters, each followed by its value.
func options(arguments []string, letters string) (kept []string) {
	for i, a := range arguments {
		switch {
		case len(a) < 2 || a[0] != '-' || !strings.Contains(letters, a[1:2]):
		case len(a) > 2:
			kept = append(kept, a[:2], a[2:])
		case i+1 < len(arguments) && arguments[i+1] != "daemon on; master_process on;": // Debian repeats nginx's defaults
			kept = append(kept, a, arguments[i+1])
		}
	}
	return kept
}

// Validate returns the command line that tests the server's configuration.
func (s *Server) Validate() string {
	return settings.QuoteIfNeeded(slices.Concat(s.command, s.test)...)
}

// Read tests the server's configuration, and returns the sites and certificate files in it.
func (s *Server) Read(ctx context.Context, nodes []string) (Reading, error) {
	var complaints bytes.Buffer
	cmd := spawn.Command(ctx, s.command[0], slices.Concat(s.command[1:], s.list)...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = "/", &complaints, time.Second
	out, err := cmd.Output()
	if err != nil {
		return Reading{}, fmt.Errorf("%w: %.400q", err, strings.Join(strings.Fields(complaints.String()), " "))
	}
	r := s.read(string(out), nodes)
	r.Certificates = certificateFiles(s.text(string(out)))
	return r, nil
}

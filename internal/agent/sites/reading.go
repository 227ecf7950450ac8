package sites

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
)

// Reading is what a reader has found in a server's configuration. The readers know only the usual
// forms, so each must report whatever it cannot account for.
type Reading struct {
	Hosts        []VirtualHost
	Certificates []string // and keys, which the configuration names by absolute paths

	unread string // the first part that was not understood
	// hasMainServer: the server answers on a port without any virtual host, as Apache does.
	hasMainServer bool
}

func (r *Reading) cannotRead(format string, args ...any) {
	r.unread = cmp.Or(r.unread, fmt.Sprintf(format, args...))
}

// Unread returns why a server with these sockets may have further sites, or "".
func (r *Reading) Unread(listens []netip.AddrPort) string {
	if r.unread != "" || r.hasMainServer {
		return r.unread
	}
	for _, l := range listens {
		onPort := func(h VirtualHost) bool { return h.Port == l.Port() }
		if !l.Addr().IsLoopback() && !slices.ContainsFunc(r.Hosts, onPort) {
			return fmt.Sprintf("ha has found no site for port %d", l.Port())
		}
	}
	return ""
}

package sites

import (
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// VirtualHost is a site in a server's configuration.
type VirtualHost struct {
	Address netip.Addr // not valid: all addresses
	Port    uint16
	Name    string   // "": it has none that clients of a virtual IP would use
	Aliases []string // all its names and patterns
	Block   string   // identifies its place in the configuration, and is the same for all its addresses

	forwards   bool // see client.Site
	statistics bool // it has only the server's own status pages
}

func (h VirtualHost) hasName(name string) bool {
	return h.Name == name || slices.Contains(h.Aliases, name)
}

// virtualHosts returns a site for each address, such as "443", "*:443" or "[::1]:443".
func (r *Reading) virtualHosts(block string, addresses, names, nodes []string) (hosts []VirtualHost) {
	for _, text := range addresses {
		if isLocalSocket(text) {
			continue
		}
		host, port := text, "80"
		if i := strings.LastIndexAny(text, ":]"); i >= 0 && text[i] == ':' {
			host, port = text[:i], text[i+1:]
		} else if _, err := strconv.Atoi(text); err == nil {
			port = text
		}
		address, _ := netip.ParseAddr(strings.Trim(strings.Replace(host, "localhost", "127.0.0.1", 1), "[]"))
		if address.IsUnspecified() {
			address = netip.Addr{}
		}
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			r.cannotRead("ha cannot read the address %.60q", text)
			continue
		}
		hosts = append(hosts, VirtualHost{Address: address, Port: uint16(n), Name: publicName(names, nodes), Aliases: names, Block: block})
	}
	return hosts
}

// isLocalSocket reports whether an address of nginx or HAProxy is that of a Unix socket.
func isLocalSocket(address string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(address, prefix) }
	return slices.ContainsFunc([]string{"unix:", "unix@", "abns@", "/"}, hasPrefix)
}

var hostName = regexp.MustCompile(`^[a-z0-9][a-z0-9_.-]*$`)

// publicName picks one of a site's names, a wildcard last. It skips those of this host and of the
// cluster's nodes, so that all nodes pick the same.
func publicName(names, nodes []string) string {
	self, _ := os.Hostname()
	private := map[string]bool{"localhost": true, firstLabel(self): true}
	for _, node := range nodes {
		private[firstLabel(node)] = true
	}
	candidates := slices.Clone(names)
	for _, name := range names {
		candidates = append(candidates, strings.Replace(strings.TrimPrefix(name, "."), "*.", "www.", 1))
	}
	for _, name := range candidates {
		name = strings.ToLower(name)
		if hostName.MatchString(name) && net.ParseIP(name) == nil && !private[firstLabel(name)] {
			return name
		}
	}
	return ""
}

func firstLabel(name string) string {
	label, _, _ := strings.Cut(strings.ToLower(name), ".")
	return label
}

// Package coverage compares what a survey has found at a unit, such as the sites of a web server, with
// its health checks. 'ha protect' adds the checks that are missing, and the rest is listed as not verified.
package coverage

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/webserver"
)

// IsQuery reports whether a value of --check is a DNS query.
func IsQuery(text string) bool { return strings.HasPrefix(text, settings.DNSScheme) }

// NamedCheck returns the check that 'ha protect' writes for a command or a DNS query. It tolerates a
// server that is busy for a while, because its failure causes a restart.
func NamedCheck(text string) cluster.Check {
	if IsQuery(text) {
		if name := strings.TrimPrefix(text, settings.DNSScheme); name != "" && name[0] != '/' {
			text = name
		}
		return cluster.Check{DNS: text, Timeout: 2 * time.Second}
	}
	return cluster.Check{Command: text, Interval: 5 * time.Second, Timeout: 10 * time.Second, Fall: 2}
}

// IsWebServer reports whether a unit is a known web server or proxy, which keeps no data of its own.
func IsWebServer(unit string) bool {
	return webserver.Named(strings.TrimSuffix(unit, ".service")).StatelessUnit
}

// ServesPages reports whether one of the checks requests a page. A stateless unit with such a check may
// be a web server with further sites, whatever its name.
func ServesPages(checks []cluster.Check) bool {
	return slices.ContainsFunc(checks, func(c cluster.Check) bool { return c.HTTP != "" })
}

// ListsSites reports whether a node has read the virtual hosts from the server's configuration.
func ListsSites(f client.UnitFacts) bool { return f.Validate != "" || f.Untestable != "" }

// HasPattern reports whether a regular expression or a map gives a site names that are not known.
func HasPattern(s client.Site) bool { return strings.Contains(s.Aliases, "~") }

// Incomplete returns why the survey of a web server may lack some of its sites, or "".
func Incomplete(f client.UnitFacts) string {
	switch {
	case f.ID == "caddy.service":
		return "ha reads neither its configuration nor its automatic certificates, which each node obtains for itself"
	case !ListsSites(f):
		return "ha cannot read its configuration"
	case slices.ContainsFunc(f.Sites, func(s client.Site) bool { return s.Name == "" && HasPattern(s) }):
		return "it selects them by a pattern, a map or another condition"
	}
	return f.Unread
}

// Title names a site.
func Title(s client.Site) string {
	if s.URL == "" && s.Name != "" {
		return fmt.Sprintf("%s on port %d", s.Name, s.Port)
	}
	return cmp.Or(s.URL, fmt.Sprintf("port %d", s.Port))
}

// Explained names a site, with its mismatch if it has one.
func Explained(s client.Site) string {
	if s.Mismatch == "" {
		return Title(s)
	}
	return Title(s) + " (" + s.Mismatch + ")"
}

// Answers reports whether a site works. One that returns 403 or 404 does, although it has no front page.
func Answers(s client.Site) bool { return s.Status > 0 && s.Status < 500 }

// IsCatchAll reports whether s is a default server that only turns unknown names away, or is one of
// the named sites.
func IsCatchAll(s client.Site, all []client.Site) bool {
	hasLogin := s.Status == 401
	return s.Path == "" && s.Name == "" && !hasLogin && slices.ContainsFunc(all, func(o client.Site) bool {
		return o.Port == s.Port && o.Name != "" && Answers(o) && (s.Status/100 != 2 || o.URL == s.URL)
	})
}

// LeadsToHTTPS reports whether s only redirects, and an HTTPS site has its pages.
func LeadsToHTTPS(s client.Site, all []client.Site) bool {
	return s.Path == "" && s.Status/100 == 3 && !s.Check.UsesTLS() && slices.ContainsFunc(all, func(o client.Site) bool {
		return o.Status != 0 && o.Check.UsesTLS() && (s.Name == "" || hasName(o, s.Name))
	})
}

// Name returns the host name that an HTTP check sends, or "" for an address.
func Name(c cluster.Check) string {
	name := cmp.Or((&url.URL{Host: c.Host}).Hostname(), c.Target())
	if _, err := netip.ParseAddr(name); err == nil || name == "localhost" {
		return ""
	}
	return strings.ToLower(name)
}

func hasName(s client.Site, name string) bool {
	return s.Name == name || slices.Contains(strings.Fields(s.Aliases), name)
}

func matchesWildcard(s client.Site, name string) bool {
	return slices.ContainsFunc(strings.Fields(s.Aliases), func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches || pattern[0] == '.' && strings.HasSuffix("."+name, pattern)
	})
}

// Requested returns the index of the site that answers a check, or -1 if that is unknown. named is
// false if the site answers only because none has the check's name.
func Requested(c cluster.Check, sites []client.Site) (index int, named bool) {
	if !settings.RequestsPage(c) {
		return -1, false
	}
	port, name := cluster.CheckPort(c), Name(c)
	find := func(match func(client.Site, string) bool) int {
		return slices.IndexFunc(sites, func(s client.Site) bool { return s.Port == port && match(s, name) })
	}
	byCertificate := func(s client.Site, name string) bool { return s.Status != 0 && Name(*s.Check) == name }
	for _, match := range []func(client.Site, string) bool{hasName, matchesWildcard, byCertificate} {
		if i := find(match); i >= 0 {
			return i, true
		}
	}
	onPort := slices.DeleteFunc(slices.Clone(sites), func(s client.Site) bool { return s.Port != port })
	return find(func(s client.Site, _ string) bool { return s.Name == "" || len(onPort) == 1 && name == "" }), false
}

// IsLocal reports whether a check connects to a loopback address.
func IsLocal(c cluster.Check) bool {
	target, _ := netip.ParseAddr(c.Target())
	return target.IsLoopback()
}

// Covers reports whether one of the checks requests a page of the site with that index, and gets what
// its clients get.
func Covers(checks []cluster.Check, sites []client.Site, index int) bool {
	return slices.ContainsFunc(checks, func(c cluster.Check) bool {
		i, _ := Requested(c, sites)
		return i == index && mismatch(c, sites[i]) == ""
	})
}

// mismatch returns why a check that names a site does not show that it works, or "".
func mismatch(c cluster.Check, s client.Site) string {
	switch {
	case !IsLocal(c) && c.Target() != "localhost":
		return ""
	case c.Target() == "127.0.0.1" && s.Check != nil && s.Check.Target() == "127.0.0.2": // the survey has avoided a private site
		return "another site answers at 127.0.0.1"
	}
	return s.Mismatch
}

// LacksSite reports whether one of the checks, c, names a virtual host that is not among all of a server's.
func LacksSite(c cluster.Check, checks []cluster.Check, all []client.Site) bool {
	port := cluster.CheckPort(c)
	hasPattern := slices.ContainsFunc(all, func(s client.Site) bool { return s.Port == port && HasPattern(s) })
	ownPort := slices.ContainsFunc(all, func(s client.Site) bool { return s.Port == port })
	canTell := IsLocal(c) && ownPort && !hasPattern
	i, named := Requested(c, all)
	if !canTell || named || Name(c) == "" || !settings.RequestsPage(c) {
		return false
	}
	// The default server may be the site that the check means, unless it has a check of its own.
	return i < 0 || IsCatchAll(all[i], all) || slices.ContainsFunc(checks, func(other cluster.Check) bool {
		j, named := Requested(other, all)
		return j == i && named
	})
}

// Vanished names the sites that have a check, but that the server does not have. Such a check gets the
// default site, and may pass.
func Vanished(sites []client.Site, checks []cluster.Check) (titles []string) {
	for _, c := range checks {
		site := client.Site{Name: Name(c), Port: cluster.CheckPort(c), Mismatch: "the server has no such site"}
		title := Explained(site)
		if LacksSite(c, checks, sites) && !slices.Contains(titles, title) {
			titles = append(titles, title)
		}
	}
	return titles
}

// Mismatched names the sites that have checks, of which none gets what their clients get.
func Mismatched(sites []client.Site, checks []cluster.Check) (titles []string) {
	for _, c := range checks {
		i, _ := Requested(c, sites)
		if i < 0 || Covers(checks, sites, i) {
			continue
		}
		s := sites[i]
		s.Mismatch = mismatch(c, s)
		if !slices.Contains(titles, Explained(s)) {
			titles = append(titles, Explained(s))
		}
	}
	return titles
}

// HasPort reports whether one of the checks connects to a port.
func HasPort(checks []cluster.Check, port uint16) bool {
	return slices.ContainsFunc(checks, func(c cluster.Check) bool { return cluster.CheckPort(c) == port })
}

// Unchecked names the sites that no check requests.
func Unchecked(sites []client.Site, checks []cluster.Check) (titles []string) {
	for i, s := range sites {
		if isUnchecked(sites, i, checks) {
			titles = append(titles, Explained(s))
		}
	}
	return titles
}

func isUnchecked(sites []client.Site, index int, checks []cluster.Check) bool {
	s := sites[index]
	otherProtocol := s.Status == 0 && s.Name == "" && s.Port != 80 && s.Port != 443
	if otherProtocol && HasPort(checks, s.Port) {
		return false
	}
	return !Covers(checks, sites, index) && !IsCatchAll(s, sites) && !LeadsToHTTPS(s, sites)
}

// forwardedPorts returns those that have only a TCP check. A proxy accepts a connection even if it has
// no server for it.
func forwardedPorts(sites []client.Site, checks []cluster.Check) (ports []uint16) {
	for _, s := range sites {
		isPage := func(c cluster.Check) bool { return c.HTTP != "" && cluster.CheckPort(c) == s.Port }
		if s.Forwards && HasPort(checks, s.Port) && !slices.ContainsFunc(checks, isPage) {
			ports = append(ports, s.Port)
		}
	}
	return slices.Compact(ports)
}

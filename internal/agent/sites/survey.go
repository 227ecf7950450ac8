package sites

import (
	"cmp"
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"linuxha/client"
	"linuxha/internal/cluster"
)

const (
	mostRequested = 64 // named sites of one port
	mostAtOnce    = 16
	// firstEphemeral is the lowest port that the kernel assigns by default. Such a port may change at each start.
	firstEphemeral = 32768
)

// usualSchemes are tried on any server. Other ports may log a request as an attack.
var usualSchemes = map[uint16][]string{80: {"http"}, 8000: {"http"}, 8080: {"http"}, 443: {"https"}, 8443: {"https"}}

// Survey describes a running server.
type Survey struct {
	Listens []netip.AddrPort // by port
	Virtual netip.Addr       // where clients will connect
	Further []netip.Addr     // the cluster's virtual IPs
	Web     bool             // any of its ports may get a request
	Control bool             // see client.UnitQuestion
	Nodes   []string         // the names of the cluster's members
	Hosts   []VirtualHost
	URLs    []*url.URL // to request in place of the front pages
}

// Run requests each site over the loopback interface.
func (s Survey) Run(ctx context.Context) []client.Site {
	targets := s.targets()
	found, places := make([]client.Site, len(targets)), make(chan struct{}, mostAtOnce)
	var requests sync.WaitGroup
	for i, t := range targets {
		t.nodes = s.Nodes
		if h := s.selected(t.at, t.name); h != nil {
			t.forwards, t.statistics = h.forwards, h.statistics
		}
		places <- struct{}{}
		requests.Go(func() {
			found[i] = t.visit(ctx)
			if s.Control && found[i].Status == http.StatusOK {
				tryControl(ctx, &found[i])
			}
			found[i].Aliases = s.aliases(t.at.Port(), t.name)
			<-places
		})
	}
	requests.Wait()
	return found
}

func (s Survey) targets() (targets []target) {
	for _, u := range s.URLs {
		port, _ := strconv.ParseUint(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]), 10, 16)
		t := target{at: s.local(uint16(port)), name: u.Hostname(), path: u.RequestURI(), schemes: []string{u.Scheme}}
		if address, err := netip.ParseAddr(t.name); err == nil {
			if t.name = ""; address.IsLoopback() {
				t.at = netip.AddrPortFrom(address, t.at.Port())
			}
		}
		t.mismatch = s.mismatch(t.at, t.name)
		targets = append(targets, t)
	}
	for _, port := range s.ports() {
		t := target{at: s.local(port)}
		if s.URLs != nil {
			if !slices.ContainsFunc(targets, func(t target) bool { return t.at.Port() == port }) {
				targets = append(targets, t)
			}
			continue
		}
		if t.schemes = usualSchemes[port]; s.Web && port != 80 {
			t.schemes = []string{"https", "http"}
		}
		for i, name := range s.names(port) {
			t.name, t.mismatch = name, s.mismatch(t.at, name)
			t.skip = i >= mostRequested || t.mismatch != ""
			targets = append(targets, t)
		}
	}
	if s.Web && s.URLs == nil {
		targets = append(targets, s.unreachable()...)
	}
	return targets
}

func (s Survey) isVirtual(a netip.Addr) bool { return a == s.Virtual || slices.Contains(s.Further, a) }

func (s Survey) isPublicHost(h VirtualHost) bool {
	return !h.Address.IsValid() || s.isVirtual(h.Address)
}

// unreachable returns the sites on ports that are bound only to virtual IPs. They are named, but not requested.
func (s Survey) unreachable() (targets []target) {
	listed := s.ports()
	for _, l := range s.Listens {
		if !s.isVirtual(l.Addr()) || slices.Contains(listed, l.Port()) {
			continue
		}
		listed = append(listed, l.Port())
		for _, name := range s.names(l.Port()) {
			targets = append(targets, target{at: l, name: name, skip: true})
		}
	}
	return targets
}

// ports returns the public ports that also answer on the loopback interface. A web server that has
// none is asked on its private ones, which at least shows a hang.
func (s Survey) ports() []uint16 {
	local := slices.Compact(cluster.OpenPorts(s.Listens, s.loopback()))
	public := slices.DeleteFunc(slices.Clone(local), func(port uint16) bool { return !s.isPublic(port) })
	fixed := slices.DeleteFunc(slices.Clone(public), func(port uint16) bool { return port >= firstEphemeral })
	switch {
	case s.Web && len(public) == 0:
		return local
	case s.Web:
		return public
	case len(fixed) > 0:
		return fixed
	}
	return public[:min(1, len(public))]
}

// isPublic reports whether clients will find a port. Servers other than web servers may have a socket
// for each of the host's addresses, and open another for the virtual IP.
func (s Survey) isPublic(port uint16) bool {
	external := func(l netip.AddrPort) bool {
		return l.Port() == port && !l.Addr().IsLoopback() && l.Addr().Is4() == s.Virtual.Is4()
	}
	return slices.Contains(cluster.OpenPorts(s.Listens, s.Virtual), port) || !s.Web && slices.ContainsFunc(s.Listens, external)
}

// aliases returns all names of a site.
func (s Survey) aliases(port uint16, name string) string {
	var all []string
	for _, h := range s.Hosts {
		if h.Port == port && h.hasName(name) {
			all = append(all, h.Aliases...)
		}
	}
	slices.Sort(all)
	return strings.ToLower(strings.Join(slices.Compact(all), " "))
}

func (s Survey) loopback() netip.Addr {
	if s.Virtual.Is4() {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return netip.IPv6Loopback()
}

// local returns where to reach a port. A status page on 127.0.0.1 would hide the public sites there.
func (s Survey) local(port uint16) netip.AddrPort {
	clientsGetWildcard := s.hasHosts(netip.Addr{}, port) && !s.hasHosts(s.Virtual, port)
	if s.Virtual.Is4() && s.hasHosts(s.loopback(), port) && clientsGetWildcard {
		return netip.AddrPortFrom(s.loopback().Next(), port)
	}
	return netip.AddrPortFrom(s.loopback(), port)
}

// names returns those of the public sites on a port, in the order of the configuration.
func (s Survey) names(port uint16) (names []string) {
	for _, h := range s.Hosts {
		if h.Port == port && s.isPublicHost(h) && !slices.Contains(names, h.Name) {
			names = append(names, h.Name)
		}
	}
	if names == nil {
		return []string{""}
	}
	return names
}

// selected returns the virtual host that has a name at an address, or nil. If any virtual host names
// the address, the server ignores those for all addresses there.
func (s Survey) selected(at netip.AddrPort, name string) *VirtualHost {
	address := at.Addr()
	if !s.hasHosts(address, at.Port()) {
		address = netip.Addr{}
	}
	for i, h := range s.Hosts {
		if h.Address == address && h.Port == at.Port() && h.hasName(name) {
			return &s.Hosts[i]
		}
	}
	return nil
}

func (s Survey) hasHosts(address netip.Addr, port uint16) bool {
	return slices.ContainsFunc(s.Hosts, func(h VirtualHost) bool { return h.Address == address && h.Port == port })
}

// mismatch returns why a local request for a public site does not reach the virtual host that its
// clients get, or "".
func (s Survey) mismatch(local netip.AddrPort, name string) string {
	isNamed := func(h VirtualHost) bool { return h.Port == local.Port() && s.isPublicHost(h) && h.hasName(name) }
	if !slices.ContainsFunc(s.Hosts, isNamed) {
		return ""
	}
	public := s.selected(netip.AddrPortFrom(s.Virtual, local.Port()), name)
	for _, address := range s.Further {
		if public == nil && s.hasHosts(address, local.Port()) {
			public = s.selected(netip.AddrPortFrom(address, local.Port()), name)
		}
	}
	switch checked := s.selected(local, name); {
	case public == nil:
		return "another site answers at " + s.Virtual.String()
	case checked == nil || checked.Block != public.Block:
		return "another site answers at " + local.Addr().String()
	}
	return ""
}

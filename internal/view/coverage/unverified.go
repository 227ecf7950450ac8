package coverage

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/webserver"
	"linuxha/internal/view/readiness"
)

// Unit is a systemd unit of the cluster, with what a survey has found on the node that has its clients.
type Unit struct {
	Name      string
	Facts     client.UnitFacts
	Checks    []cluster.Check
	Verifying []cluster.Check // the checks that pass there with a real request
	Addresses []cluster.VirtualIP
}

// entries gives each text the same rank and remedy.
func entries(rank report.Rank, remedy string, texts ...string) (all []report.Unverified) {
	for _, text := range texts {
		all = append(all, report.Unverified{Text: text, Remedy: remedy, Rank: rank})
	}
	return all
}

// UnverifiedSites returns the sites of a web server whose failure no check would notice.
func (u Unit) UnverifiedSites() []report.Unverified {
	sites, repeat := u.Facts.Sites, "ha protect "+settings.QuoteIfNeeded(u.Name)
	all := entries(report.RankRequest, repeat, Vanished(sites, u.Checks)...)
	for i, s := range sites {
		switch {
		case !isUnchecked(sites, i, u.Checks):
			all = append(all, u.portOnly(i)...)
		case s.Mismatch != "":
			remedy := "correct the configuration of " + u.Name + ", and run: " + repeat
			all = append(all, entries(report.RankRequest, remedy, Explained(s))...)
		default:
			remedy := readiness.CheckCommand(u.Name, pageOf(s))
			all = append(all, entries(report.RankRequest, remedy, Title(s)+" (no check requests it)")...)
		}
	}
	const addFamily = "add a check of that family's loopback address with 'ha config edit'"
	family := entries(report.RankRare, addFamily, UncheckedFamily(u.Checks, u.Addresses)...)
	return slices.Concat(all, u.forwarded(), family)
}

// backEndChecks counts the checks that do not ask one of the server's own ports. They test what is behind it.
func (u Unit) backEndChecks() (count int) {
	for _, c := range u.Checks {
		isOwn := func(s client.Site) bool { return s.Port == cluster.CheckPort(c) }
		asksServer := IsLocal(c) && slices.ContainsFunc(u.Facts.Sites, isOwn)
		if !asksServer && c.Path == "" {
			count++
		}
	}
	return count
}

// forwarded returns an entry until a TCP proxy has as many checks of back ends as ports. Which check
// covers which port is unknown.
func (u Unit) forwarded() []report.Unverified {
	ports, checks := forwardedPorts(u.Facts.Sites, u.Checks), u.backEndChecks()
	if checks >= len(ports) {
		return nil
	}
	var names []string
	for _, port := range ports {
		names = append(names, fmt.Sprint("port ", port))
	}
	text := "the servers behind " + readiness.List(names)
	if checks > 0 {
		text += fmt.Sprintf(" (each port needs a check of its own, and they have %d)", checks)
	}
	return entries(report.RankRequest, readiness.CheckCommand(u.Name, "COMMAND"), text)
}

// portOnly returns an entry if the checks of a site get an answer from the web server, but no page.
func (u Unit) portOnly(index int) []report.Unverified {
	sites := u.Facts.Sites
	s := sites[index]
	returnsNoPage := Answers(s) && s.Status/100 != 2
	hasNoContent := IsCatchAll(s, sites) || LeadsToHTTPS(s, sites)
	if !returnsNoPage || hasNoContent || Covers(u.Verifying, sites, index) {
		return nil
	}
	page := pageOf(s)
	if s.Status == 400 { // it needs a client certificate, so it has no public page
		if u.backEndChecks() > 0 {
			return nil
		}
		page = "URL_OF_ITS_BACK_END"
	}
	text := fmt.Sprintf("%s (it returns %d, which verifies only the port)", Title(s), s.Status)
	return entries(report.RankRequest, readiness.CheckCommand(u.Name, page), text)
}

// pageOf returns a URL on a site, in which the user has to fill in the page.
func pageOf(s client.Site) string {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" {
		return "URL"
	}
	return settings.QuoteIfNeeded(u.Scheme + "://" + u.Host + "/PAGE")
}

// FurtherSites returns an entry for a server whose sites may not all be known. It ends when the
// administrator names sites that the survey has not found, since only they know the rest.
func (u Unit) FurtherSites(why string) []report.Unverified {
	namesUnknownSite := func(c cluster.Check) bool {
		isOnPort := func(s client.Site) bool { return s.Port == cluster.CheckPort(c) && hasName(s, Name(c)) }
		return c.HTTP != "" && !settings.IsFrontPageOnly(c) && !slices.ContainsFunc(u.Facts.Sites, isOnPort)
	}
	if u.Facts.Invalid == "" && slices.ContainsFunc(u.Verifying, namesUnknownSite) {
		return nil
	}
	text := fmt.Sprintf("any further sites of %s (%s)", u.Name, why)
	return entries(report.RankRare, readiness.CheckCommand(u.Name, "URL")+", once for each site", text)
}

// firstEphemeral is the lowest port that the kernel assigns by default, as for a server's own queries.
const firstEphemeral = 32768

const dnsPort = 53

// UnverifiedUDP returns the unit's UDP ports that have no DNS check. No probe tests them, and a server that
// listens on all addresses may reply from its host's own.
func (u Unit) UnverifiedUDP() (all []report.Unverified) {
	ports := u.servedUDPPorts()
	for _, port := range ports {
		text := fmt.Sprintf("UDP port %d of %s (a server may reply from its host's own address)", port, u.Name)
		isQueried := func(c cluster.Check) bool { return c.DNS != "" && cluster.CheckPort(c) == port }
		switch {
		case slices.ContainsFunc(u.Checks, isQueried):
		case port == dnsPort:
			all = append(all, entries(report.RankRequest, readiness.CheckCommand(u.Name, "dns:NAME"), text)...)
		default:
			all = append(all, entries(report.RankLimit, "test it from a client, before and after 'ha drill'", text)...)
		}
	}
	return all
}

// UnboundPorts returns the ports that answer at a virtual IP now, and for which a spare has no socket
// there. Probes of the spare's own address do not show that.
func (u Unit) UnboundPorts(spare string, listens []netip.AddrPort) (all []report.Unverified) {
	for _, ip := range u.Addresses {
		address, err := cluster.ParseAddress(ip.Address)
		if err != nil {
			continue // a claimed address may have none on the hosts
		}
		bound := cluster.OpenPorts(listens, address.Addr())
		for _, port := range slices.Compact(cluster.OpenPorts(u.Facts.Listens, address.Addr())) {
			if !slices.Contains(bound, port) && port < firstEphemeral {
				all = append(all, report.Unverified{
					Text:   fmt.Sprintf("port %d at %v (%s listens neither there nor on all addresses)", port, address.Addr(), u.Name),
					Nodes:  []string{spare},
					Remedy: "make it listen on all addresses, or run 'ha drill " + ip.ID + "'",
					Rank:   report.RankPorts,
				})
			}
		}
	}
	return all
}

// DataSigns returns the directories in which a unit seems to keep data, without those that have only a
// web server's buffers and sockets.
func DataSigns(f client.UnitFacts) []string {
	isBuffer := func(path string) bool {
		return slices.ContainsFunc(webserver.BufferDirectories(), func(dir string) bool { return cluster.PathWithin(path, dir) })
	}
	return slices.DeleteFunc(slices.Clone(f.DataSigns), isBuffer)
}

// LeftBehind returns the directories of a stateless unit that each node keeps for itself.
func (u Unit) LeftBehind(sets []cluster.FileSet) (all []report.Unverified) {
	for _, dir := range DataSigns(u.Facts) {
		if !slices.ContainsFunc(sets, func(set cluster.FileSet) bool { return set.Covers(dir) }) {
			text := fmt.Sprintf("what %s saves in %q, which a failover leaves behind", u.Name, dir)
			remedy := "put it on shared storage; if each node can have its own: ha protect " + settings.QuoteIfNeeded(u.Name) + " --no-data"
			all = append(all, entries(report.RankData, remedy, text)...)
		}
	}
	return all
}

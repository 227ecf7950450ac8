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

// entries gives each text the same remedy.
func entries(remedy string, texts ...string) (all []report.Unverified) {
	for _, text := range texts {
		all = append(all, report.Unverified{Text: text, Remedy: remedy})
	}
	return all
}

// UnverifiedSites returns the sites of a web server whose failure no check would notice.
func (u Unit) UnverifiedSites() []report.Unverified {
	const editChecks = "add a check of %s with 'ha config edit'"
	sites, repeat := u.Facts.Sites, "ha protect "+settings.QuoteIfNeeded(u.Name)
	all := entries(repeat, Vanished(sites, u.Checks)...)
	for i, s := range sites {
		switch {
		case !isUnchecked(sites, i, u.Checks):
			all = append(all, u.portOnly(i)...)
		case s.Mismatch != "":
			all = append(all, entries("correct the configuration of "+u.Name, Explained(s))...)
		default:
			all = append(all, entries(readiness.CheckCommand(u.Name, pageOf(s)), Title(s)+" (no check requests it)")...)
		}
	}
	all = append(all, entries(fmt.Sprintf(editChecks, "their own port"), Forwarded(sites, u.Checks)...)...)
	return append(all, entries(fmt.Sprintf(editChecks, "that family's loopback address"), UncheckedFamily(u.Checks, u.Addresses)...)...)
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
	text := fmt.Sprintf("%s (it returns %d, which verifies only the port)", Title(s), s.Status)
	if s.Status == 400 { // it needs a client certificate, so it has no public page
		return entries(readiness.CheckCommand(u.Name, "URL_OF_ITS_BACK_END")+"; this entry stays", text)
	}
	return entries(readiness.CheckCommand(u.Name, pageOf(s)), text)
}

// pageOf returns a URL on a site, in which the user has to fill in the page.
func pageOf(s client.Site) string {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" {
		return "URL"
	}
	return settings.QuoteIfNeeded(u.Scheme + "://" + u.Host + "/PAGE")
}

// FurtherSites returns the entry for a server whose sites may not all be known.
func (u Unit) FurtherSites(why string) report.Unverified {
	return report.Unverified{Text: fmt.Sprintf("any further sites of %s (%s)", u.Name, why), Remedy: readiness.CheckCommand(u.Name, "URL")}
}

// firstEphemeral is the lowest port that the kernel assigns by default, as for a server's own queries.
const firstEphemeral = 32768

// UnverifiedUDP returns the unit's UDP ports. No probe tests them, and a server that listens on all
// addresses may reply from its host's own.
func (u Unit) UnverifiedUDP() (all []report.Unverified) {
	var ports []uint16
	for _, l := range u.Facts.ListensUDP {
		if !l.Addr().IsLoopback() && l.Port() < firstEphemeral && !slices.Contains(ports, l.Port()) {
			ports = append(ports, l.Port())
		}
	}
	for _, port := range ports {
		text := fmt.Sprintf("UDP port %d of %s (a server may reply from its host's own address)", port, u.Name)
		all = append(all, entries("test it from a client, before and after 'ha drill'", text)...)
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
			all = append(all, entries(remedy, text)...)
		}
	}
	return all
}

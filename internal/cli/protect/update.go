package protect

import (
	"regexp"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/coverage"
)

// This file brings the checks of a protected unit up to date. Nothing records who wrote a check, so
// only one that has the form that 'ha protect' writes is ever changed, and only if its site has.

// acceptsRefusal matches the status for a site that had no public front page.
var acceptsRefusal = regexp.MustCompile(`^` + otherStatus + `4\d\d$`).MatchString

// isGenerated reports whether a check has the form that 'ha protect' writes, whatever its timing.
func isGenerated(c cluster.Check) bool {
	isCustomized := c.Contains != "" || c.CA != "" || c.Role != "" || c.OnFail == settings.CheckRestarts
	if !coverage.IsLocal(c) || isCustomized || c.DNS != "" {
		return false
	}
	if c.HTTP == "" {
		return c.OnFail == settings.CheckWithdraws
	}
	usualStatus := slices.Contains([]string{"", pageStatus, settings.AnyStatus}, c.Status) || acceptsRefusal(c.Status)
	return usualStatus && c.Fall != 0 && c.Timeout != 0
}

func pathOf(c cluster.Check) string {
	u, err := c.URL()
	if err != nil {
		return ""
	}
	return u.RequestURI()
}

// survey is what the nodes have found at a unit.
type survey struct {
	unit        Unit
	all, usable []site
}

// updateChecks returns the checks that remain, and the sites of those that it has changed.
func (d *draft) updateChecks(v survey, checks []cluster.Check) (kept []cluster.Check, changed []site) {
	for _, c := range checks {
		i, named := coverage.Requested(c, v.all)
		frontPage := isGenerated(c) && pathOf(c) == "/"
		asPage := c
		asPage.Status = pageStatus
		obsolete := d.Checks == nil && coverage.ListsSites(v.unit.Hosts[0].UnitFacts) && coverage.LacksSite(asPage, checks, v.all)
		switch {
		case isGenerated(c) && v.lacksPort(c):
			d.p.say("%s no longer listens on port %d, so that check is removed.", v.unit.Name, cluster.CheckPort(c))
			continue
		case obsolete && isGenerated(c) && settings.IsLiveness(c): // another site gets a new one
			continue
		case obsolete && frontPage:
			d.p.say("%s no longer has the site %s on port %d, so its check is removed.",
				v.unit.Name, coverage.Name(c), cluster.CheckPort(c))
			continue
		case obsolete:
			d.p.warn("a check requests %s, which is not among the sites of %s; if it is obsolete, remove it with 'ha config edit'", coverage.Name(c), v.unit.Name)
		case !frontPage || i < 0 || v.all[i].Mismatch != "":
		case c.Status == pageStatus && coverage.LeadsToHTTPS(v.all[i], v.usable):
			d.p.say("%s now redirects to HTTPS, so its check is replaced.", title(v.all[i]))
			continue
		case named && v.supersedes(v.all[i], c, checks):
			now := siteCheck(v.all[i])
			if c.Host != now.Host || !now.UsesTLS() {
				c.Verify = now.Verify
			}
			c.HTTP, c.Host, c.Status = now.HTTP, now.Host, now.Status
			changed = append(changed, v.all[i])
		}
		kept = append(kept, c)
	}
	return kept, changed
}

// lacksPort reports whether a check's port is closed on all nodes. Another program may own it.
func (v survey) lacksPort(c cluster.Check) bool {
	port := cluster.CheckPort(c)
	return !slices.ContainsFunc(v.unit.Active(), func(h Host) bool { return slices.Contains(h.HostPorts, port) })
}

// supersedes reports whether the check of a site's front page should request what the survey has:
// a page that --check names in its place, a redirect or login that the check would not accept, or a
// page that was missing, and whose loss the check would not notice.
func (v survey) supersedes(s site, c cluster.Check, checks []cluster.Check) bool {
	if s.Path != "" {
		stillWanted := slices.ContainsFunc(v.all, func(o site) bool { return o.Status != 0 && sameRequest(*o.Check, c) })
		return !stillWanted && !v.covered(s, checks)
	}
	if c.Status == otherStatus+"403" || c.Status == otherStatus+"404" {
		return s.Status/100 == 2
	}
	redirects := s.Status/100 == 3 || s.Status/100 == 2 && pathOf(*s.Check) != "/"
	return (redirects || s.Status == 401) && c.Status == pageStatus
}

func sameRequest(a, b cluster.Check) bool {
	return cluster.CheckPort(a) == cluster.CheckPort(b) && coverage.Name(a) == coverage.Name(b) && pathOf(a) == pathOf(b)
}

// covered reports whether a usable site needs no further check.
func (v survey) covered(s site, checks []cluster.Check) bool {
	switch {
	case s.Check.HTTP == "":
		onlyCommands := len(checks) > 0 && !slices.ContainsFunc(checks, func(c cluster.Check) bool { return c.Command == "" })
		return coverage.HasPort(checks, s.Port) || onlyCommands // the administrator has replaced the TCP check
	case s.Path != "":
		return slices.ContainsFunc(checks, func(c cluster.Check) bool { return sameRequest(c, *s.Check) })
	}
	return coverage.Covers(checks, v.all, indexOf(v.all, s))
}

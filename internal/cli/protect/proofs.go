package protect

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// This file decides which pages verify a service. Only the administrator knows which page needs the
// application, so one that the survey has chosen does not.

// doubtOf returns why a page proves nothing about a back end, or "".
func doubtOf(s site) string {
	switch {
	case s.Cached:
		return "it comes from a cache"
	case s.Fallback:
		return "a URL that cannot exist gets the same answer"
	}
	return ""
}

// verifies reports whether the administrator has named a page, and its control does not contradict that.
// A static site may return its front page for every URL, and then has no other to name.
func verifies(s site) bool {
	if s.Path == "" || s.Cached {
		return false
	}
	return !s.Fallback || s.Path == "/"
}

// recordProofs notes in a unit's checks what their pages prove. An existing check changes only if it is named again.
func (d *draft) recordProofs(v survey, before, checks []cluster.Check) {
	for _, s := range v.usable {
		if s.Check.HTTP == "" {
			continue
		}
		requestsPage := func(c cluster.Check) bool { return settings.RequestsPage(c) && sameRequest(c, *s.Check) }
		i := slices.IndexFunc(checks, requestsPage)
		isNamed := s.Path != ""
		isNewPage := s.Status/100 == 2 && !slices.ContainsFunc(before, requestsPage)
		switch {
		case i < 0, !isNamed && !isNewPage:
		case verifies(s) || isGenerated(checks[i]): // an edited check may require a text
			d.setProof(&checks[i], s)
		}
		if isNamed && doubtOf(s) != "" {
			d.p.warn("%s proves nothing about a back end, because %s; if the site has one, name a page that needs it",
				title(s), doubtOf(s))
		}
	}
}

// setProof leaves the option out where its default is right.
func (d *draft) setProof(c *cluster.Check, s site) {
	c.Proves = ""
	switch {
	case settings.IsFrontPageOnly(*c) != verifies(s):
	case d.Format < cluster.FormatCheckProofs:
		d.p.warn("until all nodes are upgraded, the cluster cannot record whether %s verifies its site; "+
			"name it with --check then", title(s))
	case verifies(s):
		c.Proves = settings.ProvesApplication
	default:
		c.Proves = settings.ProvesFrontPage
	}
}

package protect

import (
	"fmt"
	"net/netip"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/coverage"
	"linuxha/internal/view/readiness"
)

// Question asks the administrator for the check that shows a site or a unit working.
type Question struct {
	Text    string
	Origin  string // of the site, for an answer that is only a path
	Default string // the URL that an empty answer accepts, if there is one
}

// Questions returns one for each surveyed site that the administrator has named no check for, or else one
// for the first unit, if no check sends it a request.
func Questions(units []Unit, cfg *cluster.Config) (questions []Question) {
	hasSites := false
	for _, u := range units {
		checks := existingChecks(u, cfg)
		all, _ := commonSites(u)                           // Propose reports how they differ
		usable, _ := usableSites(&Proposal{}, u.Name, all) // and why they are useless
		for _, s := range selectSites(usable, MostChecks) {
			if s.Check.HTTP == "" {
				continue
			}
			hasSites = true
			if !hasNamedCheck(all, s, checks) {
				questions = append(questions, askAboutSite(s))
			}
		}
	}
	first := units[0]
	if hasSites || IsTrigger(first.Name) || slices.ContainsFunc(existingChecks(first, cfg), readiness.NoticesHangs) {
		return questions
	}
	kinds := "command or URL"
	if first.servesDNS() {
		kinds = "query (dns:NAME), " + kinds
	}
	text := fmt.Sprintf("Which %s shows that %s works? Without one, a hang goes unnoticed.", kinds, first.Name)
	return []Question{{Text: text}}
}

func existingChecks(u Unit, cfg *cluster.Config) []cluster.Check {
	if r := cfg.FindResource(ResourceOf(cfg, u.Name)); r != nil {
		return cfg.ChecksOf(r)
	}
	return nil
}

// hasNamedCheck reports whether a command or a page other than the survey's own choice tests one of all sites.
func hasNamedCheck(all []site, s site, checks []cluster.Check) bool {
	return slices.ContainsFunc(checks, func(c cluster.Check) bool {
		i, _ := coverage.Requested(c, all)
		isSurveyed := settings.IsFrontPageOnly(c) || s.Status/100 != 2 && sameRequest(c, *s.Check)
		return settings.RunsCommand(c) || i == indexOf(all, s) && !isSurveyed
	})
}

func askAboutSite(s site) Question {
	q := Question{Origin: settings.Origin(*s.Check)}
	q.Text = fmt.Sprintf("Which URL or command shows that the application behind %s works?", q.Origin)
	switch {
	case s.Status/100 != 2:
		q.Text += fmt.Sprintf("\nIts front page %s, which verifies only the port.", outcome(s))
	case doubtOf(s) != "":
		q.Text += fmt.Sprintf("\nIts front page proves nothing about a back end, because %s.", doubtOf(s))
	default:
		q.Default = s.URL
	}
	return q
}

const dnsPort = 53

func (u Unit) servesDNS() bool {
	_, udp := listeners([]Unit{u})
	return slices.ContainsFunc(udp, func(l netip.AddrPort) bool { return l.Port() == dnsPort })
}

// suggestedCheck returns the value of --check that suits a unit without pages.
func (u Unit) suggestedCheck() string {
	if u.servesDNS() {
		return "dns:NAME"
	}
	return "COMMAND"
}

// KeepOtherSites completes the survey of the pages that the answers name with the sites of the earlier
// survey. Unlike --check, an answer replaces only the front page of its own site.
func KeepOtherSites(named, earlier []Unit) {
	for i, u := range named {
		for k := range u.Hosts {
			h, others := &u.Hosts[k], earlier[i].Hosts[k].Sites
			h.Sites = slices.DeleteFunc(h.Sites, func(s site) bool { return s.Path == "" })
			isReplaced := map[int]bool{}
			for _, s := range h.Sites {
				if s.Check != nil {
					index, _ := coverage.Requested(*s.Check, others)
					isReplaced[index] = true
				}
			}
			for index, s := range others {
				if !isReplaced[index] {
					h.Sites = append(h.Sites, s)
				}
			}
		}
	}
}

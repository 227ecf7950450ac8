package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// MostChecks bounds the checked sites of a unit, and so the CPU time.
const MostChecks = 10

// rank orders sites by how much their check shows.
func rank(s site) int {
	page := s.Status/100 == 2
	return slices.Index([]bool{
		s.Path != "",
		s.Port == 443 && page, s.Port == 80 && page && s.Name != "", s.Port == 443 && s.Status != 0, s.Port == 80 && page,
		page, s.Check.HTTP != "", true,
	}, true)
}

// selectSites returns the sites to check: the main one, then one of each other port, then the rest.
func selectSites(p *Proposal, sites []site) []site {
	slices.SortStableFunc(sites, func(a, b site) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(min(len(b.Name+b.Path), 1), min(len(a.Name+a.Path), 1)))
	})
	var first, rest []site
	for _, s := range sites {
		if s.Path == "" && slices.ContainsFunc(first, func(o site) bool { return o.Port == s.Port }) {
			rest = append(rest, s)
		} else {
			first = append(first, s)
		}
	}
	sites = append(first, rest...)
	n := min(len(sites), MostChecks)
	for _, s := range sites[n:] {
		p.unchecked = append(p.unchecked, title(s))
	}
	if more := len(p.unchecked) - 5; more > 1 {
		p.unchecked = append(p.unchecked[:5], fmt.Sprintf("and %d more", more))
	}
	if p.unchecked != nil {
		p.warn("not checked: %s\n  at most %d sites are checked, and only over the loopback interface; choose them with --check URL", strings.Join(p.unchecked, ", "), MostChecks)
	}
	return sites[:n]
}

// checks returns one for each site. Only the main site may restart the server, since that
// interrupts all the others.
func (r Request) checks(sites []site) (checks []cluster.Check) {
	for i, s := range sites {
		c := *s.Check
		if c.Verify == settings.VerifyFull {
			c.Verify = ""
		}
		if s.Status >= 400 {
			c.Status = fmt.Sprintf("200-399, %d", s.Status)
		} else if s.Status/100 == 2 { // this notices a redirect loop
			c.Status = "200-299"
		}
		if c.HTTP != "" { // a page that is merely slow must not cost clients their connections
			c.Timeout, c.Fall = max(3*time.Second, 3*s.Took.Round(time.Second)), 2
		}
		if i > 0 {
			c.Interval, c.Fall = time.Duration(len(sites))*time.Second, 2 // together, one a second
		}
		// HAProxy's pages come from other servers, which its restart would not help.
		if i > 0 || r.Unit == "haproxy" && c.HTTP != "" {
			c.OnFail = settings.CheckWithdraws
		}
		checks = append(checks, c)
	}
	// A bad page or certificate is usually bad on every node. It would fail every start of the only
	// instance, and take the other pages down too. So that is restarted only if it does not answer.
	if !r.Stateless && len(checks) > 0 && checks[0].Restarts() && checks[0].HTTP != "" {
		page, alive := checks[0], &checks[0]
		page.OnFail, page.Interval = settings.CheckWithdraws, time.Duration(len(sites)+1)*time.Second
		if alive.Status, alive.Timeout = "100-599", max(alive.Timeout, 10*time.Second); alive.UsesTLS() {
			alive.Verify = settings.VerifyNone
		}
		alive.HTTP = r.livenessURL(page)
		checks = append(checks, page)
	}
	return checks
}

// livenessURL returns one on the server of a page that depends on no backend. Web servers reject a
// null byte before they route a request; applications have their own answer for an unknown path.
func (r Request) livenessURL(page cluster.Check) string {
	u, err := page.URL()
	if err != nil {
		return page.HTTP
	}
	url := u.Scheme + "://" + u.Host + "/ha-alive"
	if KnownStateless(r.Unit) {
		url += "%00"
	}
	return url
}

// describeChecks shows what each check has seen, and what its failure will do.
func (r Request) describeChecks(sites []site, checks []cluster.Check) []string {
	if len(sites) == 0 {
		return []string{"No health check was found for it, so a hang is not noticed."}
	}
	lines := []string{"Its health checks pass now:"}
	for _, s := range sites {
		seen := s.URL + " " + outcome(s)
		if s.Status == 0 {
			seen = "accepts connections; this does not notice errors or a hang"
		}
		if s.Status != 0 && s.Check.HTTP == "" {
			seen += ", a redirect; only the connection is checked"
		}
		if tested := map[string]string{settings.VerifyFull: "trusted", settings.VerifyName: "issuer not checked", settings.VerifyDates: "name and issuer not checked"}[s.Check.Verify]; tested != "" {
			seen += fmt.Sprintf("; certificate valid until %s, %s", s.Expires.UTC().Format(time.DateOnly), tested)
		}
		lines = append(lines, fmt.Sprintf("  port %-5d %s", s.Port, seen))
	}
	effect := "A failed check moves the address."
	if !r.Stateless {
		effect = "A failed check is reported."
	} else if r.HealthPort != 0 {
		effect = "A failed check makes the node's health port return 503."
	}
	switch {
	case !checks[0].Restarts():
		effect += " It restarts nothing."
	case !r.Stateless:
		effect += " " + r.Unit + " is restarted if it stops answering."
	case len(checks) == 1:
		effect += " It can also restart " + r.Unit + "."
	default:
		effect += " The first one can also restart " + r.Unit + "."
	}
	return append(lines, effect)
}

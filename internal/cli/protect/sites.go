package protect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/coverage"
)

type site = client.Site

// expiresSoon is less than the 30 days at which certbot renews a certificate.
const expiresSoon = 21 * 24 * time.Hour

// ErrNoPage is the refusal of a web server for which the administrator has to name a check.
var ErrNoPage = errors.New("no check would notice that a site fails")

const chooseURL = "or choose the pages to check with --check URL"

func title(s site) string { return coverage.Title(s) }

func outcome(s site) string {
	if s.Mismatch != "" {
		return "cannot be checked (" + s.Mismatch + ")"
	}
	if s.Status == 0 {
		return "gives no HTTP response"
	}
	return fmt.Sprintf("returns %d", s.Status)
}

// isPage reports whether a site has content of its own, even if only for some clients.
func isPage(s site) bool { return s.Status/100 == 2 || s.Status == 401 || s.Status == 403 }

// failsEverywhere reports whether the server of a --check URL runs, but gets nothing from its back
// ends. Those may need the virtual IP before they can start, as a new Kubernetes cluster does.
func failsEverywhere(s site) bool {
	hasPageCheck := s.Check != nil && s.Check.HTTP != ""
	return s.Path != "" && hasPageCheck && !coverage.Answers(s)
}

// survey returns the sites of a unit, or why they cannot be checked.
func (d *draft) survey(u Unit) (v survey, err error) {
	v.unit = u
	if v.all, err = commonSites(u); err != nil {
		return v, err
	}
	if v.usable, err = usableSites(d.p, u.Name, v.all); err != nil {
		return v, err
	}
	needsPage := u.isWebServer() && d.isNew(u) && d.Checks == nil && d.Commands == nil
	if needsPage && !slices.ContainsFunc(v.usable, isPage) {
		found := ""
		for _, s := range v.all[:min(len(v.all), MostChecks)] {
			found += "\n  " + title(s) + " " + outcome(s)
		}
		return v, fmt.Errorf("no page of %s was found, so %w; add --check with the URL of one, or with a command%s",
			u.Name, ErrNoPage, found)
	}
	d.warnOfExpiry(d.p, v.usable)
	return v, nil
}

// commonSites returns the sites of the hosts that run a unit, or how they differ.
func commonSites(u Unit) ([]site, error) {
	active := u.Active()
	common := slices.Clone(active[0].Sites)
	for _, h := range active[1:] {
		for _, pair := range [][2]Host{{active[0], h}, {h, active[0]}} {
			for _, s := range pair[0].Sites {
				if indexOf(pair[1].Sites, s) < 0 {
					return nil, fmt.Errorf("%s has %s, but %s does not; give %s the same configuration on all nodes, %s", pair[0].Name, title(s), pair[1].Name, u.Name, chooseURL)
				}
			}
		}
		for i := range common {
			if err := merge(&common[i], active[0].Name, h.Sites[indexOf(h.Sites, common[i])], h.Name); err != nil {
				return nil, err
			}
		}
	}
	return common, nil
}

func indexOf(sites []site, s site) int {
	return slices.IndexFunc(sites, func(o site) bool { return o.Port == s.Port && o.Name == s.Name && o.Path == s.Path })
}

// merge makes a, which the node first has reported, also stand for b of the node second.
func merge(a *site, first string, b site, second string) error {
	switch {
	case a.Status != b.Status, a.Mismatch != b.Mismatch:
		return fmt.Errorf("%s %s on %s, but %s on %s; fix that, %s", title(*a), outcome(*a), first, outcome(b), second, chooseURL)
	case a.Status == 0:
		return nil
	case a.URL != b.URL:
		return fmt.Errorf("port %d serves %s on %s, but %s on %s; use the same configuration and certificate names on all nodes, %s", a.Port, a.URL, first, b.URL, second, chooseURL)
	case a.Check.Verify != b.Check.Verify:
		return fmt.Errorf("the certificates of %s differ; install the same chain and CAs on all nodes\n  %s: %q\n  %s: %q", a.URL, first, cmp.Or(a.Problem, "valid"), second, cmp.Or(b.Problem, "valid"))
	}
	a.Fallback, a.Cached = a.Fallback || b.Fallback, a.Cached || b.Cached
	if a.Took = max(a.Took, b.Took); b.Expires.Before(a.Expires) {
		a.Expires = b.Expires
	}
	return nil
}

// usableSites returns the sites that are worth a check, and warns of the others.
func usableSites(p *Proposal, unit string, all []site) (usable []site, err error) {
	for _, s := range all {
		onPort := func(sites []site, match func(site) bool) bool {
			return slices.ContainsFunc(sites, func(o site) bool { return o.Port == s.Port && match(o) })
		}
		portChecked := onPort(usable, func(site) bool { return true })
		hasPages := isPage(s) || s.Status/100 == 3
		isSidePort := s.Port != 80 && s.Port != 443 && slices.ContainsFunc(all, isPage)
		switch {
		case failsEverywhere(s) && (s.Status != 0 || onlyForwards(unit)):
			p.warn("--check: %s %s on all nodes; no node is verified until it returns a page, so run 'ha ready' then", title(s), outcome(s))
			usable = append(usable, s)
		case s.Path != "" && s.Status == 0:
			return nil, fmt.Errorf("--check: the request to %s over the loopback interface %s", title(s), s.Problem)
		case s.Path != "" && !hasPages:
			return nil, fmt.Errorf("--check: %s %s; name a page that works", title(s), outcome(s))
		case s.Check == nil, s.Path == "" && s.Mismatch != "", coverage.IsCatchAll(s, all):
		case coverage.LeadsToHTTPS(s, all):
			if u, err := s.Check.URL(); err == nil && !portChecked {
				s.Check = &client.Check{TCP: strings.TrimPrefix(fmt.Sprintf("%s:%d", strings.TrimSuffix(u.Host, ":"+u.Port()), s.Port), "127.0.0.1:")}
				usable = append(usable, s)
			}
		case coverage.Answers(s):
			usable = append(usable, s)
			warnOfRefusal(p, s)
		case onPort(all, coverage.Answers), s.Status != 0 && isSidePort:
			p.warn("%s %s, so no check is added for it", title(s), outcome(s))
		case s.Status != 0:
			return nil, fmt.Errorf("%s %s; fix that, %s", title(s), outcome(s), chooseURL)
		case !portChecked:
			usable = append(usable, s)
		}
	}
	return usable, nil
}

func warnOfRefusal(p *Proposal, s site) {
	switch {
	case s.Check.Verify == settings.VerifyNone:
		p.warn("clients will refuse %s: %s; its check ignores the certificate", s.URL, s.Problem)
	case s.Check.Verify == settings.VerifyDates && s.Name != "":
		p.warn("clients will refuse %s: %.200q; its check ignores the name", s.URL, s.Problem)
	}
}

// warnOfExpiry names each certificate once, although many sites may share it.
func (r Request) warnOfExpiry(p *Proposal, sites []site) {
	for i, s := range sites {
		if left := s.Expires.Sub(r.Now); left > 0 && left < expiresSoon && !slices.ContainsFunc(sites[:i], func(o site) bool { return o.Expires.Equal(s.Expires) }) {
			p.warn("the certificate of %s expires on %s; renew it on every node", s.URL, s.Expires.UTC().Format(time.DateOnly))
		}
	}
}

package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster/settings"
)

type site = client.Site

// expiresSoon is less than the 30 days at which certbot renews a certificate.
const expiresSoon = 21 * 24 * time.Hour

const chooseURL = "or choose the pages to check with --check URL"

func title(s site) string {
	if s.URL == "" && s.Name != "" {
		return fmt.Sprintf("%s on port %d", s.Name, s.Port)
	}
	return cmp.Or(s.URL, fmt.Sprintf("port %d", s.Port))
}

func outcome(s site) string {
	if s.Status == 0 {
		return "gives no HTTP response"
	}
	return fmt.Sprintf("returns %d", s.Status)
}

// answers tells whether a site works. One that returns 403 or 404 does, although it has no front page.
func answers(s site) bool { return s.Status > 0 && s.Status < 500 }

// commonSites returns the sites of the hosts that run the unit, or how they differ.
func (r Request) commonSites(active []Host) ([]site, error) {
	common := slices.Clone(active[0].Sites)
	for _, h := range active[1:] {
		for _, pair := range [][2]Host{{active[0], h}, {h, active[0]}} {
			for _, s := range pair[0].Sites {
				if indexOf(pair[1].Sites, s) < 0 {
					return nil, fmt.Errorf("%s has %s, but %s does not; give %s the same configuration on all nodes, %s", pair[0].Name, title(s), pair[1].Name, r.Unit, chooseURL)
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
	case a.Status != b.Status:
		return fmt.Errorf("%s %s on %s, but %s on %s; fix that, %s", title(*a), outcome(*a), first, outcome(b), second, chooseURL)
	case a.Status == 0:
		return nil
	case a.URL != b.URL:
		return fmt.Errorf("port %d serves %s on %s, but %s on %s; use the same configuration and certificate names on all nodes, %s", a.Port, a.URL, first, b.URL, second, chooseURL)
	case a.Check.Verify != b.Check.Verify:
		return fmt.Errorf("the certificates of %s differ; install the same chain and CAs on all nodes\n  %s: %q\n  %s: %q", a.URL, first, cmp.Or(a.Problem, "valid"), second, cmp.Or(b.Problem, "valid"))
	}
	if a.Took = max(a.Took, b.Took); b.Expires.Before(a.Expires) {
		a.Expires = b.Expires
	}
	return nil
}

// usableSites returns the sites that are worth a check, and warns of the others.
func usableSites(p *Proposal, all []site) (usable []site, err error) {
	for _, s := range all {
		onPort := func(sites []site, match func(site) bool) bool {
			return slices.ContainsFunc(sites, func(o site) bool { return o.Port == s.Port && match(o) })
		}
		secure := func(o site) bool { return answers(o) && o.Check.UsesTLS() && (s.Name == "" || o.Name == s.Name) }
		portChecked := onPort(usable, func(site) bool { return true })
		hasPages := s.Status/100 == 2 || s.Status/100 == 3 || s.Status == 401 || s.Status == 403
		switch {
		case s.Path != "" && s.Status == 0:
			return nil, fmt.Errorf("--check: the request to %s over the loopback interface %s", title(s), s.Problem)
		case s.Path != "" && !hasPages:
			return nil, fmt.Errorf("--check: %s %s; name a page that works", title(s), outcome(s))
		case s.Check == nil:
			p.unchecked = append(p.unchecked, title(s))
		case s.Path == "" && s.Name == "" && onPort(all, func(o site) bool { return o.Name != "" && answers(o) && (s.Status/100 != 2 || o.URL == s.URL) }):
			// The default server only turns unknown names away, or is one of the named sites.
		case s.Path == "" && s.Status/100 == 3 && !s.Check.UsesTLS() && slices.ContainsFunc(all, secure):
			// It only leads to an HTTPS site, which has its own check.
			if u, err := s.Check.URL(); err == nil && !portChecked {
				s.Check = &client.Check{TCP: strings.TrimPrefix(fmt.Sprintf("%s:%d", strings.TrimSuffix(u.Host, ":"+u.Port()), s.Port), "127.0.0.1:")}
				usable = append(usable, s)
			}
		case answers(s):
			usable = append(usable, s)
			warnOfRefusal(p, s)
		case onPort(all, answers):
			p.warn("%s %s, so it is not checked", title(s), outcome(s))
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

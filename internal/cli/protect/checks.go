package protect

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/coverage"
	"linuxha/internal/view/readiness"
)

// MostChecks bounds the checked sites of a unit, and so the CPU time.
const MostChecks = 10

// configureChecks gives a unit's resource the checks that it lacks, and updates those that it has.
func (d *draft) configureChecks(u Unit, resource *cluster.Resource) error {
	v, err := d.survey(u)
	if err != nil {
		return err
	}
	before := resource.Checks
	var changed []site
	resource.Checks, changed = d.updateChecks(v, before)
	d.stopCommandRestarts(u, resource.Checks)
	kept := d.cfg.ChecksOf(resource)
	commands, err := d.commandChecks(u, kept)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(v.usable), func(s site) bool { return v.covered(s, kept) })
	sites := selectSites(missing, MostChecks-len(kept))
	for _, s := range missing {
		if s.Path != "" && indexOf(sites, s) < 0 {
			return fmt.Errorf("--check: %s would exceed the limit of %d checks; first remove one with 'ha config edit'", title(s), MostChecks)
		}
	}

	lostRestart := slices.ContainsFunc(before, cluster.Check.Restarts) && !slices.ContainsFunc(kept, cluster.Check.Restarts)
	addsFirstPage := len(sites) > 0 && sites[0].Check.HTTP != "" && !slices.ContainsFunc(kept, readiness.NoticesHangs)
	resource.Checks = addSites(resource.Checks, sites, pageInterval(before))
	if len(kept) == 0 || addsFirstPage || lostRestart {
		resource.Checks = d.addRestartCheck(u.Name, resource.Checks)
	}
	resource.Checks = append(resource.Checks, commands...)
	d.recordProofs(v, before, resource.Checks)

	if len(changed)+len(sites)+len(commands) > 0 {
		d.p.say("The new health checks of %s get these answers now:", u.Name)
		d.describeSites(slices.Concat(changed, sites), commands)
	}
	if addsFirstPage && failsEverywhere(sites[0]) && !slices.ContainsFunc(v.usable, coverage.Answers) {
		d.p.unserved = true
	}
	if addsFirstPage || len(before) == 0 && len(resource.Checks) > 0 {
		d.describeEffects(u, resource.Checks)
	}
	d.warnOfGaps(v, d.cfg.ChecksOf(resource))
	return nil
}

// warnOfGaps names the failures that a unit's checks would not notice, before the user agrees to them.
func (d *draft) warnOfGaps(v survey, checks []cluster.Check) {
	if !slices.ContainsFunc(checks, readiness.NoticesHangs) && !IsTrigger(v.unit.Name) {
		command := readiness.CheckCommand(v.unit.Name, v.unit.suggestedCheck())
		d.p.say("No check notices if %s hangs or returns errors. To add one: %s", v.unit.Name, command)
	}
	mayHaveSites := v.unit.isWebServer() || d.Stateless && coverage.ServesPages(checks)
	sites := coverage.Unchecked(v.all, checks)
	if !mayHaveSites || d.Checks != nil || sites == nil {
		return
	}
	advice := "a check needs a site that works, and that is the same at the loopback address and the virtual IP"
	if len(checks) >= MostChecks {
		advice = fmt.Sprintf("a unit gets at most %d checks; choose the sites with --check URL", MostChecks)
	}
	d.p.warn("not checked: %s\n  %s", readiness.List(sites), advice)
}

const kindsOfChecks = "a check is a command that exits with 0, a URL that begins with http:// or https://, " +
	"or dns:NAME for a name that the server resolves"

// commandChecks returns the checks for the request's commands and DNS queries, which belong to the first unit.
func (d *draft) commandChecks(u Unit, existing []cluster.Check) (checks []cluster.Check, err error) {
	if u.Name != d.units[0].Name {
		return nil, nil
	}
	for _, command := range d.Commands {
		check := d.commandCheck(u, command)
		if check.DNS != "" && d.Format < cluster.FormatCheckProofs {
			return nil, fmt.Errorf("--check %q: %s", command, cluster.NoCheckProofs)
		}
		for _, h := range u.Hosts {
			if reason := h.FailedCommands[command]; reason != "" {
				return nil, fmt.Errorf("--check %q fails on %s: %s\n  %s", command, h.Name, reason, kindsOfChecks)
			}
		}
		isSame := func(c cluster.Check) bool { return c.Command == check.Command && c.DNS == check.DNS }
		if !slices.ContainsFunc(slices.Concat(existing, checks), isSame) {
			checks = append(checks, check)
		}
	}
	return checks, nil
}

// commandCheck returns the check for a command. That of a stateless proxy tests one of its back ends,
// which no restart repairs, and a restart would cut the connections to all others.
func (d *draft) commandCheck(u Unit, command string) cluster.Check {
	c := coverage.NamedCheck(command)
	if d.Stateless && u.isWebServer() {
		c.OnFail = settings.CheckWithdraws
	}
	return c
}

// stopCommandRestarts updates the command checks that an earlier release has written for a stateless proxy.
func (d *draft) stopCommandRestarts(u Unit, checks []cluster.Check) {
	for i, c := range checks {
		if wanted := d.commandCheck(u, c.Command); c == coverage.NamedCheck(c.Command) && c != wanted {
			checks[i] = wanted
			d.p.say("A failure of %s no longer restarts %s.", cluster.CheckName(c), u.Name)
		}
	}
}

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
func selectSites(sites []site, room int) []site {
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
	return sites[:max(0, min(len(sites), room))]
}

// The statuses that the check of a site accepts.
const (
	pageStatus  = settings.PageStatus
	otherStatus = "200-399, " // and the one that the site returns
)

// siteCheck returns a check that keeps requiring what a site has answered. It restarts nothing, because
// that would interrupt all other sites.
func siteCheck(s site) cluster.Check {
	c := *s.Check
	if c.Verify == settings.VerifyFull {
		c.Verify = ""
	}
	c.Fall, c.OnFail = 2, settings.CheckWithdraws
	if c.HTTP == "" {
		return c
	}
	if s.Status/100 == 4 {
		c.Status = fmt.Sprint(otherStatus, s.Status)
	} else if s.Status/100 != 3 {
		c.Status = pageStatus
	}
	// A page that is merely slow must not cost clients their connections.
	c.Timeout = max(3*time.Second, 3*s.Took.Round(time.Second))
	return c
}

// pageInterval returns the interval at which some checks request at most one page a second. Several
// pages stay a tenth below that rate, so that a rate limit recovers when all are requested at once.
func pageInterval(checks []cluster.Check) time.Duration {
	var interval time.Duration
	for _, c := range checks {
		if settings.RequestsPage(c) {
			interval += time.Second
		}
	}
	if interval <= time.Second {
		return time.Second
	}
	return interval + interval/10
}

// addSites appends a check for each site. The existing checks that have the former common interval get the new one.
func addSites(checks []cluster.Check, sites []site, former time.Duration) []cluster.Check {
	existing := len(checks)
	for _, s := range sites {
		checks = append(checks, siteCheck(s))
	}
	interval := pageInterval(checks)
	for i, c := range checks {
		isAsGenerated := (c.Interval - former).Abs() < time.Second // Releases differ in the margin.
		hasCommonInterval := isGenerated(c) && !c.Restarts() && isAsGenerated
		if i >= existing || hasCommonInterval && interval != former {
			checks[i].Interval = interval
		}
	}
	return checks
}

// addRestartCheck gives a unit the one check that may restart it. That is a liveness check or, for a
// server without pages, the connection to its first port.
func (r Request) addRestartCheck(unit string, checks []cluster.Check) []cluster.Check {
	page := slices.IndexFunc(checks, func(c cluster.Check) bool { return isGenerated(c) && settings.RequestsPage(c) })
	port := slices.IndexFunc(checks, func(c cluster.Check) bool { return isGenerated(c) && c.TCP != "" })
	switch {
	case page >= 0 && onlyForwards(unit):
	case page >= 0:
		return slices.Insert(checks, 0, r.livenessCheck(unit, checks[page]))
	case port >= 0:
		checks[port] = cluster.Check{TCP: checks[port].TCP}
	}
	return checks
}

// onlyForwards reports whether a unit's answers come from other servers, which its restart would not help.
func onlyForwards(unit string) bool { return unit == "haproxy" }

// livenessCheck returns a check that fails only if the server of a page answers nothing. A bad page or
// certificate is usually bad on every node, and no restart repairs it.
func (r Request) livenessCheck(unit string, page cluster.Check) cluster.Check {
	c := cluster.Check{HTTP: livenessURL(unit, page), Host: page.Host, Status: settings.AnyStatus, Fall: 2}
	c.Timeout = max(page.Timeout, 10*time.Second)
	if r.Stateless {
		// The pages move the traffic, so this check can wait in the queue of a saturated server.
		c.Interval = 5 * time.Second
		c.Timeout = max(c.Timeout, 30*time.Second)
	}
	if c.UsesTLS() {
		c.Verify = settings.VerifyNone
	}
	return c
}

// livenessURL returns one on the server of a page that depends on no backend. Web servers reject a
// null byte before they route a request; applications have their own answer for an unknown path.
func livenessURL(unit string, page cluster.Check) string {
	u, err := page.URL()
	if err != nil {
		return page.HTTP
	}
	url := u.Scheme + "://" + u.Host + "/ha-alive"
	if coverage.IsWebServer(unit) {
		url += "%00"
	}
	return url
}

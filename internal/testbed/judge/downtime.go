package judge

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// downtimeTolerance is by how much the client's gap may lie outside a range that ha gives.
	downtimeTolerance = 500 * time.Millisecond
	// widestRange is the uncertainty that the default checks can justify.
	widestRange = 4 * time.Second
)

// bounds are the least and the most that a downtime can have been.
type bounds struct{ least, most time.Duration }

func (b bounds) String() string {
	if b.least == b.most {
		return seconds(b.least)
	}
	return fmt.Sprintf("%.1f to %s", b.least.Seconds(), seconds(b.most))
}

func (b *bounds) add(other bounds) {
	b.least += other.least
	b.most += other.most
}

func (g gap) bounds() bounds { return bounds{g.least, g.length()} }

// episode joins the client's gaps and the recorded outages that touch each other. Either side may have
// split what the other saw as one.
type episode struct {
	Period
	seen, recorded bounds
	isRecorded     bool
}

// judgeHistory compares the recorded outages with the gaps of each site, or of a service that has no sites.
func (v *verdict) judgeHistory(service string) {
	i := slices.IndexFunc(v.History, func(h History) bool { return h.Service == service })
	if i < 0 {
		v.find(Downtime, "no-history", "no node has shown the availability of %s", service)
		return
	}
	history := v.History[i]
	history.Unknown = slices.DeleteFunc(slices.Clone(history.Unknown), func(p Period) bool { return !v.justifiesDoubt(p) })
	for _, c := range v.sitesOf(service) {
		for _, e := range episodes(c, history) {
			if e.From >= v.Begin-stall && !v.isUnverified(e.From) {
				v.judgeEpisode(c, e, history.unknownIn(e.Period))
			}
		}
	}
	for _, o := range history.Outages {
		isTooWide := o.Most-o.Least > widestRange+history.unknownIn(o.period())
		if isTooWide && o.Began >= v.Begin {
			v.find(Downtime, "too-wide", "the outage of %s at %s is recorded as %v", service, seconds(o.Began), bounds{o.Least, o.Most})
		}
	}
}

// justifiesDoubt reports whether ha has a reason not to know what happened in a period. Otherwise it could
// excuse every missing outage.
func (r *Record) justifiesDoubt(p Period) bool {
	around := Period{p.From - statusLife, p.To + statusLife}
	lacksQuorum := func(status Status) bool { return !status.Quorate && around.contains(status.At) }
	isInDoubt := func(step Step) bool { return step.InDoubt && step.At <= p.To }
	return slices.ContainsFunc(r.Statuses, lacksQuorum) || slices.ContainsFunc(r.Steps, isInDoubt)
}

func (v *verdict) judgeEpisode(c Client, e episode, unknown time.Duration) {
	isTooShort := e.seen.least > e.recorded.most+unknown+downtimeTolerance
	// An outage may fit between two requests.
	isTooLong := e.recorded.least > max(e.seen.most, c.Requests.spacing())+downtimeTolerance
	evidence := fmt.Sprintf("at %s the %s failed for %v, and %v is recorded", seconds(e.From), c.Name, e.seen, e.recorded)
	switch {
	case isTooShort && e.isRecorded:
		v.find(Downtime, "too-short", "%s", evidence)
	case isTooShort && e.seen.least > v.Patience(e.To):
		v.find(Downtime, "unrecorded", "%s", evidence)
	case isTooLong:
		v.find(Downtime, "too-long", "%s", evidence)
	}
}

// sitesOf returns the clients of a service that ha keeps a history for.
func (r *Record) sitesOf(service string) []Client {
	sites := slices.DeleteFunc(r.clientsOf(service), func(c Client) bool { return c.Site == "" })
	if len(sites) == 0 {
		return []Client{{Service: service, Name: "service " + service, Requests: r.requestsTo(service)}}
	}
	return sites
}

// spacing returns the average time between two requests.
func (s Series) spacing() time.Duration {
	if len(s) < 2 {
		return 0
	}
	return (s[len(s)-1].At - s[0].At) / time.Duration(len(s)-1)
}

func (o Outage) period() Period { return Period{o.Began, o.Began + o.Most} }

func (h History) unknownIn(p Period) time.Duration {
	var sum time.Duration
	for _, unknown := range h.Unknown {
		sum += max(0, unknown.overlap(p))
	}
	return sum
}

func episodes(c Client, h History) []episode {
	var parts []episode
	for _, g := range c.Requests.Between(0, h.At).gaps(h.At) {
		parts = append(parts, episode{Period: g.Period, seen: g.bounds()})
	}
	for _, o := range outagesOfSite(h.Outages, c.Site) {
		parts = append(parts, episode{Period: o.period(), recorded: bounds{o.Least, o.Most}, isRecorded: true})
	}
	slices.SortStableFunc(parts, func(a, b episode) int { return cmp.Compare(a.From, b.From) })

	var joined []episode
	for _, part := range parts {
		if len(joined) == 0 || part.From > joined[len(joined)-1].To+downtimeTolerance {
			joined = append(joined, part)
			continue
		}
		last := &joined[len(joined)-1]
		last.To = max(last.To, part.To)
		last.seen.add(part.seen)
		last.recorded.add(part.recorded)
		last.isRecorded = last.isRecorded || part.isRecorded
	}
	return joined
}

// outagesOfSite returns those of the site and of its whole service. Time that both record counts once.
func outagesOfSite(all []Outage, site string) []Outage {
	var outages []Outage
	for _, o := range all {
		if o.Site == "" {
			outages = append(outages, o)
			continue
		}
		if site == "" || !strings.Contains(o.Site, site) {
			continue
		}
		own := o.period()
		for _, whole := range all {
			if whole.Site == "" {
				shared := max(0, whole.period().overlap(own))
				o.Least = max(0, o.Least-shared)
				o.Most -= shared
			}
		}
		outages = append(outages, o)
	}
	return outages
}

const lengthPattern = `([0-9.]+ (?:ms|s|min|h))\b`

var reportedDowntime = regexp.MustCompile(`down for (up to |at least )?` + lengthPattern + `(?: to ` + lengthPattern + `)?`)

func reportsDowntime(summary string) bool { return strings.Contains(summary, " down for ") }

// parseDowntime returns the downtime in a message, widened by the rounding of its figures.
func parseDowntime(summary string) (b bounds, ok bool) {
	match := reportedDowntime.FindStringSubmatch(summary)
	if match == nil {
		return b, false
	}
	first, last := parseLength(match[2]), parseLength(cmp.Or(match[3], match[2]))
	b = bounds{first.least, last.most}
	switch match[1] {
	case "up to ":
		b.least = 0
	case "at least ":
		b.most = 24 * time.Hour
	}
	return b, true
}

func parseLength(text string) bounds {
	length, _ := time.ParseDuration(strings.NewReplacer(" min", "m", " ", "").Replace(text)) // 0 will be too short
	if strings.HasSuffix(text, "min") {
		const rounding = 3 * time.Second
		return bounds{length - rounding, length + rounding}
	}
	return bounds{length, length}
}

// judgeReportedDowntime requires that a message gives the total of the outages since the previous one.
func (v *verdict) judgeReportedDowntime(service string) {
	previous := Message{At: v.Begin, Since: v.Begin}
	for _, m := range v.messagesAbout(service) {
		if m.Since >= v.Begin && reportsDowntime(m.Summary) {
			v.compareDowntime(m, previous)
		}
		// The leader does not know what a node without quorum has sent.
		if m.SeenFrom == "" {
			previous = m
		}
	}
}

func (v *verdict) compareDowntime(m, previous Message) {
	reported, ok := parseDowntime(m.Summary)
	if !ok {
		v.find(Downtime, "message-unreadable", "the message at %s said: %s", seconds(m.At), m.Summary)
		return
	}
	// An outage that ended while a message was on its way may be in either.
	certain := Period{previous.At, m.Since + downtimeTolerance}
	possible := Period{previous.Since - v.Patience(m.At), m.At}
	var seen bounds
	for _, g := range v.requestsTo(m.Service).gaps(v.End) {
		if certain.contains(g.To) {
			seen.least += max(0, g.least-downtimeTolerance)
		}
	}
	for _, c := range v.clientsOf(m.Service) {
		most := c.Requests.spacing() + downtimeTolerance
		for _, g := range c.Requests.gaps(v.End) {
			if g.overlap(possible) >= 0 {
				most += g.length()
			}
		}
		seen.most = max(seen.most, most)
	}
	evidence := fmt.Sprintf("the client allows for %v, and the message at %s said: %s", seen, seconds(m.At), m.Summary)
	if reported.most < seen.least {
		v.find(Downtime, "message-too-short", "%s", evidence)
	}
	if reported.least > seen.most {
		v.find(Downtime, "message-too-long", "%s", evidence)
	}
}

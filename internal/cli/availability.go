package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/view/readiness"
)

func newAvailability() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "availability [SERVICE]",
		Short: "Show how long each service was down, planned and unplanned",
		Long: `Show the uptime of each service since it first started. A service is down while it or one of its
virtual IPs is. Downtime is planned if an administrator or a rule caused it: a move, stop, standby,
configuration change or drill. It is unplanned if a failure caused it. With SERVICE, also list its
outages. An outage that began or ended between two probes has a range, and the totals count its upper
limit. Time without quorum is unobserved and does not count as uptime, unless the node that had the
clients has reported on it since. So is time in which that node had no gateway, or no free connection.`,
		Example: "  ha availability\n  ha availability site --since 2026-07-01",
		Args:    cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	sinceText := cmd.Flags().String("since", "30d", "a time (14:30, 2026-07-01), or the last 8h, 365d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		since, err := parseSince(*sinceText, time.Now())
		if err != nil {
			return err
		}
		status, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		chosen, err := chooseService(status, args)
		if err != nil {
			return err
		}
		warnOfMissingHistory(cmd, status)
		c := connect()
		named, err := readUptime(ctx, c.NamedAvailability, c.NamedTimeline, chosen.name, since, status.Time)
		if err != nil {
			return err
		}
		if *asJSON {
			byResource, err := readUptime(ctx, c.Availability, c.Timeline, chosen.resource, since, status.Time)
			if err != nil {
				return err
			}
			byResource.Named = named
			return printJSON(out, byResource)
		}
		if len(named.Services) == 0 {
			fmt.Fprintln(out, "there is no record of", cmp.Or(chosen.name, "any service"), "yet: recording begins when a service first runs")
			return nil
		}
		p := readyText{out: out, style: styleOf(out)}
		p.availability(withSites(named.Services, named.Sites), status.Time)
		p.outages(slices.Concat(named.Outages, named.SiteOutages))
		return nil
	}
	return cmd
}

// uptime is the output of 'ha availability'. It has outages only if it is about one service.
type uptime struct {
	Services    []timeline.Availability `json:"services"`
	Outages     []timeline.Outage       `json:"outages,omitempty"`
	Sites       []timeline.Availability `json:"sites,omitempty"`
	SiteOutages []timeline.Outage       `json:"site_outages,omitempty"`
	Named       *uptime                 `json:"named,omitempty"` // the same by service, and not by resource
}

type (
	availabilitySource func(ctx context.Context, from time.Time) ([]timeline.Availability, error)
	timelineSource     func(ctx context.Context, from, to time.Time) (*timeline.Timeline, error)
)

// readUptime asks for the figures of one service, or with "" of all.
func readUptime(ctx context.Context, availability availabilitySource, history timelineSource, service string, from, to time.Time) (*uptime, error) {
	services, err := availability(ctx, from)
	if err != nil {
		return nil, err
	}
	past, err := history(ctx, from, to)
	if err != nil {
		return nil, err
	}
	if service == "" {
		return &uptime{Services: services, Sites: past.Sites}, nil
	}
	other := func(a timeline.Availability) bool { return a.Service != service }
	ofOther := func(o timeline.Outage) bool { return o.Service != service }
	return &uptime{
		Services: slices.DeleteFunc(services, other), Outages: slices.DeleteFunc(past.Outages, ofOther),
		Sites: slices.DeleteFunc(past.Sites, other), SiteOutages: slices.DeleteFunc(past.SiteOutages, ofOther),
	}, nil
}

// withSites puts the sites after their services.
func withSites(services, sites []timeline.Availability) (rows []timeline.Availability) {
	for _, service := range services {
		rows = append(rows, service)
		for _, site := range sites {
			if site.Service == service.Service {
				rows = append(rows, site)
			}
		}
	}
	return rows
}

func (p readyText) availability(services []timeline.Availability, now time.Time) {
	percent := func(ratio float64) string { return fmt.Sprintf("%.4f %%", math.Floor(ratio*1e6)/1e4) } // no outage is rounded away
	down := func(d cluster.Downtime) string {
		if d.Count == 0 {
			return "none"
		}
		return fmt.Sprintf("%s (%d)", readiness.Length(d.Total), d.Count)
	}
	t := &table{}
	titles := []string{"SERVICE", "PERIOD", "UPTIME", "EXCL. PLANNED", "UNPLANNED", "PLANNED", "LAST DRILL"}
	gaps := slices.ContainsFunc(services, func(a timeline.Availability) bool { return a.Unobserved > 0 })
	if gaps {
		titles = append(titles, "UNOBSERVED")
	}
	p.heading(t, titles...)
	for _, a := range services {
		name, drill := a.Service, "never"
		if a.Site != "" {
			name, drill = "  "+a.Site, ""
		}
		if d := a.LastDrill; d != nil {
			drill = string(d.Result) + " " + ago(now, d.Ended)
		}
		bound, unobserved := "", ""
		if a.Unobserved > 0 {
			bound, unobserved = ">= ", readiness.Length(a.Unobserved)
		}
		row := []string{name, span(now.Sub(a.From)), bound + percent(a.Ratio), bound + percent(a.RatioWanted), down(a.Unplanned), down(a.Planned), drill, unobserved}
		t.add(row[:len(titles)]...)
	}
	if t.print(p.out); gaps {
		fmt.Fprintln(p.out, p.faint("\nIn unobserved time, as without quorum, an outage may be missing. It does not count as uptime."))
	}
}

func (p readyText) outages(outages []timeline.Outage) {
	if len(outages) == 0 {
		return
	}
	slices.SortStableFunc(outages, func(a, b timeline.Outage) int { return a.Began.Compare(b.Began) })
	t := &table{}
	p.heading(t, "BEGAN", "DOWNTIME", "KIND", "FROM", "TO", "WHY")
	for _, o := range outages {
		away, kind := readiness.Range(o.Took-o.Uncertain, o.Took), p.warn(cluster.SpanUnplanned)
		if o.Open {
			away += " so far"
		}
		if o.Planned {
			kind = cluster.SpanPlanned
		}
		t.add(o.Began.Local().Format(time.DateTime), away, kind, readiness.List(o.From), readiness.List(o.To), o.Why)
	}
	fmt.Fprintln(p.out)
	t.print(p.out)
}

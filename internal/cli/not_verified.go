package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/internal/cluster/report"
)

// notVerified prints the list of what is not verified, or is left behind in a failover. Unless all is
// set, each service shows only its likeliest entries.
func (p readyText) notVerified(services []report.Service, all bool) {
	entries, omitted := report.Likeliest(services)
	if all {
		entries, omitted = report.NotVerified(services), 0
	} else if len(entries) > mostRows {
		entries, omitted = entries[:mostRows], omitted+len(entries)-mostRows
	}
	if len(entries)+omitted == 0 {
		return
	}
	fmt.Fprintln(p.out, "\n"+p.bold("Not verified:"))
	for _, u := range entries {
		where := ""
		if u.Nodes != nil {
			where = "on " + someNodes(u.Nodes) + ": "
		}
		fmt.Fprintf(p.out, "  %s%s\n    %s %s\n", where, u.Text, p.faint("remedy:"), u.Remedy)
	}
	switch {
	case len(entries) == 0:
		fmt.Fprintf(p.out, "  %d that no command can verify: ha ready --all\n", omitted)
	case omitted > 0:
		fmt.Fprintf(p.out, "  and %d more: ha ready --all\n", omitted)
	}
}

// surveyAndList prints that list for some services, after a command that has changed them.
func (p readyText) surveyAndList(ctx context.Context, services ...string) {
	var surveyed []report.Service
	for _, id := range services {
		r, err := connect().SurveyedReadiness(ctx, id)
		if err == nil && r.Unknown != "" {
			err = errors.New(r.Unknown)
		}
		if err != nil {
			fmt.Fprintf(p.out, "\nIt is unknown what is not verified (%v); run 'ha ready' later.\n", err)
			return
		}
		surveyed = append(surveyed, slices.DeleteFunc(r.Services, func(s report.Service) bool { return s.ID != id })...)
	}
	p.notVerified(surveyed, false)
}

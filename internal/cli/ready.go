package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

func newReady() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ready [SERVICE]",
		Short: "Predict whether a failover would succeed now, and how long it would take",
		Long: `Predict what would happen to each service if a node, cable, network, fence device, process or the
tie-breaker failed now. Nothing is changed. With SERVICE, list every single and double failure that
would affect it.

Times come from the configuration and from the last measured fencing, stop and start. A time with
"~" is partly estimated; 'ha drill' measures it.

A service is verified on a node by a page, command or DNS query that you have named, or by a database
transaction. The output lists what is not verified, or is left behind in a failover: for each service
the three likeliest causes of a failed failover, each with its remedy. For that, it requests the sites
of each web server. The list does not change the exit code.

The exit code is 3 if a service is down, unmanaged or in a crash loop, has a stray instance, runs on
a node whose fencing must be tested again, or would stay down after one failure.`,
		Example: `  ha ready
  ha ready site
  ha ready --pairs
  ha ready --without beta                  what stops, moves or waits if beta fails
  ha ready --without cable:beta:1,ipmi-b   ... if it loses link 1, and its fence device fails
  ha ready --without beta,tiebreaker       ... if it fails together with the tie-breaker`,
		Args: cobra.MaximumNArgs(1),
	}
	asJSON := addJSON(cmd)
	pairs := cmd.Flags().Bool("pairs", false, "also list double failures")
	all := cmd.Flags().Bool("all", false, "list everything that is not verified")
	gone := cmd.Flags().StringSlice("without", nil, "simultaneous failures: nodes, fence devices, tiebreaker, primitives, network:LINK, cable:NODE:LINK")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		if *pairs && cmd.Flags().Changed("without") {
			return usage("--without and --pairs cannot be combined")
		}
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		chosen, err := chooseService(s, args)
		if err != nil {
			return err
		}
		slow := time.AfterFunc(progressPause, func() {
			fmt.Fprintln(cmd.ErrOrStderr(), "querying nodes and fence devices, and simulating each failure")
		})
		defer slow.Stop()
		text := readyText{out: out, style: styleOf(out), listsAll: *all}
		end := func(v any, show func(), trouble bool) (err error) {
			if slow.Stop(); *asJSON {
				err = printJSON(out, v)
			} else {
				show()
			}
			if err == nil && trouble {
				return &ExitError{Code: ExitTrouble}
			}
			return err
		}
		if cmd.Flags().Changed("without") {
			var faults []report.Fault
			for _, name := range *gone {
				faults = append(faults, report.Fault(name))
			}
			scenario, err := connect().WhatIf(ctx, faults...)
			if err != nil {
				return err
			}
			shown := *scenario
			if chosen.resource != "" {
				*scenario = scenario.Only(chosen.resource)
			}
			if shown.Effects = report.EffectsByName(shown.Effects, status.Names(s)); chosen.name != "" {
				shown = shown.Only(chosen.name)
			}
			return end(scenario, func() { text.scenario(&shown, chosen.name) }, report.FirstFailure(&shown) != nil)
		}
		r, err := connect().FreshReadiness(ctx, *pairs || chosen.name != "")
		if err != nil {
			return err
		}
		if err := addSkippedCrashes(ctx, r, chosen.resource); err != nil {
			return err
		}
		shown := *r
		shown.Report = report.ByName(r.Report)
		if chosen.name == "" {
			return end(r, func() { text.overview(&shown) }, !health.Ready(&shown.Report))
		}
		narrow(r, chosen.resource)
		narrow(&shown, chosen.name)
		if len(r.Services) == 0 {
			return usage("the cluster does not run %s as a service", chosen.resource)
		}
		return end(r, func() { text.service(&shown) }, !health.Ready(&shown.Report))
	}
	return cmd
}

// chosenService is the service that an argument names, or is a part of. Screens show all of it. JSON
// has the top-level resource that contains the argument.
type chosenService struct{ name, resource string }

// chooseService returns the zero value if there is no argument.
func chooseService(s *client.Status, args []string) (chosenService, error) {
	if len(args) == 0 {
		return chosenService{}, nil
	}
	r, err := findResource(s, args[0])
	if err != nil {
		return chosenService{}, err
	}
	if slices.ContainsFunc(s.Devices, func(d client.Device) bool { return d.ID == r.ID }) {
		return chosenService{}, usage("%s is a fence device, not a service; to see what depends on it: ha ready --without %[1]s,NODE", r.ID)
	}
	top := s.Resources[slices.IndexFunc(s.Resources, func(top client.Resource) bool { return contains(&top, r.ID) })].ID
	return chosenService{name: cmp.Or(status.Names(s)[top], top), resource: top}, nil
}

// addSkippedCrashes asks for the crashes of a resource's processes, if a large cluster has skipped them.
func addSkippedCrashes(ctx context.Context, r *client.Readiness, service string) error {
	i := slices.IndexFunc(r.Services, func(s report.Service) bool { return s.ID == service })
	if i < 0 {
		return nil
	}
	own := &r.Services[i]
	for _, member := range own.Members {
		death := report.Fault(report.ProcessFault + ":" + member)
		if r.Skipped == 0 || slices.ContainsFunc(r.Singles, func(s report.Scenario) bool { return s.Faults[0] == death }) {
			continue
		}
		s, err := connect().WhatIf(ctx, death)
		if err != nil {
			return err
		}
		r.Singles, own.Ready = append(r.Singles, *s), own.Ready && !report.Fails(s.On(service))
	}
	return nil
}

// narrow leaves in r what concerns one service.
func narrow(r *client.Readiness, service string) {
	r.Services = slices.DeleteFunc(r.Services, func(s report.Service) bool { return s.ID != service })
	for _, list := range []*[]report.Scenario{&r.Singles, &r.Pairs} {
		for i, s := range *list {
			(*list)[i] = s.Only(service)
		}
		*list = slices.DeleteFunc(*list, func(s report.Scenario) bool { return s.Effects == nil })
	}
}

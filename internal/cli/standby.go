package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/ops"
	"linuxha/internal/view/status"
)

func newStandby() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "standby NODE",
		Short: "Drain a node, and keep it empty",
		Long: "Move everything off a node, keep it empty, and wait until its services run elsewhere. A service that no other node can run\n" +
			"stops: on a terminal the command asks first, and with --if-safe it refuses. Use --if-safe for rolling updates.\n\n" +
			"The exit code is 3 if a service has failed to start on its new node. With --if-safe, a standby\n" +
			"whose takeover fails is withdrawn.\n\n" +
			"For a lost node the command returns at once, with exit code 1 if that node may still run an exclusive service.\n" +
			"With --if-safe, it also refuses if a reboot of the node would end the quorum and so stop a service.",
		Example: "  ha node standby alpha\n  ha node standby alpha --if-safe && ssh alpha reboot",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: completeNodes,
	}
	f, lasts := addOrderFlags(cmd), addFor(cmd, true)
	ifSafe := cmd.Flags().Bool("if-safe", false, "refuse if a service is down or would be left down, and fail unless all have started in time")
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	wait := cmd.Flags().Duration("wait", time.Minute, "how long to wait for the stops, and then for the starts; 0: do not wait"+waitsForMigrations)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out, node := cmd.Context(), cmd.OutOrStdout(), args[0]
		order := client.Order{Do: "standby", Node: node, For: *lasts, IfSafe: *ifSafe}
		if *f.dryRun {
			return f.show(order)
		}
		if !*yes && !*ifSafe && onTerminal() {
			question, err := standbyQuestion(ctx, order)
			if err == nil && question != "" {
				err = confirm(cmd, question)
			}
			if err != nil {
				return err
			}
		}
		before, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		var ran []string
		lost := false
		withdrawable, undo := false, client.Order{Do: "online", Node: node}
		if i := slices.IndexFunc(before.Nodes, func(n client.Node) bool { return n.Name == node }); i >= 0 {
			if lost = before.Nodes[i].State == "unclean" && !before.Nodes[i].Reachable; !lost {
				ran = slices.Concat(before.Nodes[i].Running, before.Nodes[i].Starting)
			}
			withdrawable = *ifSafe && !before.Nodes[i].Standby
		}
		d, err := beginDiary(ctx, func(e *client.Event) bool { return e.Node == node || slices.Contains(ran, e.Resource) })
		if err != nil {
			return err
		}
		a, err := give(ctx, order)
		if err != nil {
			return err
		}
		if a.Result.Problem != "" && (*wait > 0 || lost) { // it would wait in vain
			return fmt.Errorf("the standby is set, but %s", a.Result.Problem)
		}
		warnOfSlots(cmd, a.Result)
		warnOf(cmd, a.Result)
		h := cluster.Hold{Kind: cluster.HoldStandby, Node: node}
		until, err := deadlineOf(ctx, h, *lasts)
		if err != nil {
			return err
		}
		result := map[string]any{"node": node, "standby": "true", "until": until}
		if len(a.Result.Stranded) > 0 {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", notTakenOver(a.Result))
			result["stranded"] = a.Result.Stranded
		}
		if a.Result.Gap != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", notReady(a.Result))
			result["gap"] = a.Result.Gap
		}
		if a.Result.QuorumRisk != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", a.Result.QuorumRisk)
			result["quorum_risk"] = a.Result.QuorumRisk
		}
		if why := whyHopeless(a.Result); why != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s, so the standby causes an outage\n", why)
		} else if *wait <= 0 && *ifSafe && len(ran) > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: with --wait 0, services may still run on %s or fail to start elsewhere; run 'ha wait' and 'ha check' before you reboot it\n", node)
		}
		var troubles, failed []string
		var migrated map[string]*client.Migrated
		if *wait > 0 && !lost { // nothing can be stopped on a lost node
			guests := followMigrations(cmd, slices.DeleteFunc(allPrimitives(before), func(p *client.Resource) bool { return !slices.Contains(ran, p.ID) }))
			if err := guests.awaitEmpty(ctx, *wait, node); err != nil {
				return fmt.Errorf("%s is in standby, but resources still run there: %w", node, err)
			}
			if migrated = guests.results(ctx); len(migrated) > 0 {
				result["migrated"] = migrated
			}
			var late error
			down := hopeless(a.Result)
			if failed, late = awaitTakeover(ctx, *wait, before, ran, down); late == nil && *ifSafe && len(failed) == 0 {
				_, late = waitFor(cmd, *wait, strandedBy(node))
			}
			if late != nil && *ifSafe && len(failed) == 0 {
				if withdrawable && !mayStillStart(ctx) {
					line, _ := withdraw(ctx, "standby", undo)
					return fmt.Errorf("the services of %s have not started elsewhere: %w%s", node, late, line)
				}
				return fmt.Errorf("%s is in standby, but its services have not started elsewhere yet: %w", node, late)
			}
			if len(ran) == 0 {
				failed = failedTakeovers(before, a.Result.Stranded)
			}
			outages := homeless(ctx, ran)
			if len(outages) == 0 && len(down) > 0 { // it has a place, but does not work there
				outages = []string{"no other node can serve " + strings.Join(down, ", ") + "; see 'ha status'"}
			}
			if troubles = append(d.read(ctx), outages...); late != nil {
				troubles = append(troubles, "its services have not started elsewhere yet: "+late.Error())
			}
			result["troubles"], result["down"] = troubles, append([]string{}, slices.Concat(down, failed)...)
		}
		advice, withdrawn := fmt.Sprintf("; see 'ha status', or undo the standby with '%s'", h.Undo()), false
		if withdrawable && len(failed) > 0 {
			advice, withdrawn = withdraw(ctx, "standby", undo)
			result["standby"] = strconv.FormatBool(!withdrawn)
		}
		if *f.asJSON {
			err = printJSON(out, result)
		} else {
			printTroubles(out, styleOf(out), troubles)
			printMigrated(out, migrated)
			if !withdrawn {
				fmt.Fprintln(out, node, "is in standby"+deadlineText(h, until))
			}
		}
		if err == nil && len(failed) > 0 {
			return &ExitError{ExitTrouble, fmt.Errorf("%s did not start on another node%s", strings.Join(failed, ", "), advice)}
		}
		return err
	}
	return cmd
}

// strandedBy lists the services that are down during a standby. That includes one which has failed
// just after its takeover.
func strandedBy(node string) outstanding {
	return func(ctx context.Context) ([]string, error) {
		if claims, err := awaitedClaims(ctx); err != nil || claims != nil {
			return claims, err
		}
		v, err := preview(ctx, client.Order{Do: "standby", Node: node})
		if err != nil {
			return nil, err
		}
		return v.Result.Outages, nil
	}
}

// standbyQuestion returns what to ask before a standby, "" if it is known to leave no service down.
func standbyQuestion(ctx context.Context, o client.Order) (string, error) {
	if err := knownNode(ctx, o.Node); err != nil {
		return "", err
	}
	v, err := preview(ctx, o)
	switch no, refused := errors.AsType[*client.Refusal](err); {
	case refused && no.Kind == client.RefusedForbidden:
		return "", err
	case err != nil:
		return fmt.Sprintf("The preview has failed: %v\nIt is unknown whether the standby of %s causes an outage. Continue?", err, o.Node), nil
	case len(v.Result.WhyDown) > 0:
		return fmt.Sprintf("Warning: %s.\nThe standby of %s causes an outage. Continue?", whyHopeless(v.Result), o.Node), nil
	case len(hopeless(v.Result)) > 0:
		return fmt.Sprintf("No other node can run %s, so the standby of %s causes an outage. Continue?", strings.Join(hopeless(v.Result), ", "), o.Node), nil
	case len(v.Result.Retried) > 0:
		return fmt.Sprintf("Warning: %s.\nUnless that was repaired, the standby of %s causes an outage. Continue?", onlyFailedSpares(v.Result), o.Node), nil
	case v.Result.Gap != "":
		return fmt.Sprintf("Warning: %s. Continue?", notReady(v.Result)), nil
	}
	return "", nil
}

// hopeless returns the services that a standby leaves down without another attempt to start them.
func hopeless(r client.Result) []string {
	return slices.DeleteFunc(slices.Clone(r.Down), func(id string) bool { return slices.Contains(r.Retried, id) })
}

// whyHopeless says why those services are down, or returns "" if there are none.
func whyHopeless(r client.Result) string {
	down := hopeless(r)
	switch {
	case len(r.WhyDown) > 0:
		return ops.DescribeOutages(r.Down, r.WhyDown)
	case len(down) > 0:
		return "no other node can run " + strings.Join(down, ", ")
	}
	return ""
}

func notTakenOver(r client.Result) string {
	return "no other node has taken over " + strings.Join(r.Stranded, ", ") + " yet; see 'ha status'"
}

func notReady(r client.Result) string {
	return r.Gap + ", so the standby causes an outage"
}

func onlyFailedSpares(r client.Result) string {
	return strings.Join(r.Retried, ", ") + " can only move to a node on which a start has failed; see 'ha status'"
}

// awaitTakeover waits until the instances that ran on a node run elsewhere, and returns the
// services for which the cluster has given that up, or at the limit those that are missing
// and have a failed start. Those in down are not expected to run.
func awaitTakeover(ctx context.Context, limit time.Duration, before *client.Status, ran, down []string) (failed []string, err error) {
	type need struct {
		service  string
		promoted bool
	}
	needs, moved := map[string]need{}, map[string]bool{} // by primitive
	for _, instance := range ran {
		moved[cluster.ConfiguredID(instance)] = true
	}
	for i := range before.Resources {
		top := &before.Resources[i]
		for _, p := range primitivesOf(top) {
			isDevice := slices.ContainsFunc(before.Devices, func(d client.Device) bool { return d.ID == p.ID })
			if moved[p.ID] && !isDevice && !slices.Contains(down, top.ID) {
				needs[p.ID] = need{top.ID, len(p.PromotedOn()) > 0}
			}
		}
	}
	if len(needs) == 0 {
		return nil, nil
	}
	latest := before
	awaited := func(s *client.Status) *client.Resource {
		all := &client.Resource{}
		latest = s
		for i := range s.Resources {
			stopped := strings.EqualFold(s.Resources[i].Target, "stopped")
			for _, p := range primitivesOf(&s.Resources[i]) {
				if stopped = stopped || strings.EqualFold(p.Target, "stopped"); needs[p.ID].service != "" && !stopped {
					all.Members = append(all.Members, *p)
				}
			}
		}
		return all
	}
	missing := func(all *client.Resource) (services []string) {
		for _, p := range all.Members {
			serves := func(i client.Instance) bool {
				return status.Describe(i).Serves() && (!needs[p.ID].promoted || i.Role == "promoted")
			}
			if !slices.ContainsFunc(p.On, serves) || arriving(&p) {
				services = append(services, needs[p.ID].service)
			}
		}
		return slices.Compact(services)
	}
	last, err := settleForGood(ctx, limit, awaited, func(all *client.Resource) bool { return len(missing(all)) == 0 })
	if _, late := errors.AsType[notDone](err); late { // a start that fails its health checks is repeated without end
		all := awaited(latest)
		all.Members = slices.DeleteFunc(all.Members, func(p client.Resource) bool { return !keepsFailing(latest, needs[p.ID].service, p.ID) })
		return missing(all), err
	}
	if err != nil {
		return nil, err
	}
	return missing(last), nil
}

// failedTakeovers returns those of the stranded services that have a failed start.
func failedTakeovers(s *client.Status, stranded []string) (failed []string) {
	for _, v := range s.Services {
		if slices.Contains(stranded, v.ID) && slices.ContainsFunc(v.Members, func(id string) bool { return keepsFailing(s, v.ID, id) }) {
			failed = append(failed, v.ID)
		}
	}
	return failed
}

// keepsFailing reports whether the start of a primitive has failed, unless its service is now
// starting on another node than that.
func keepsFailing(s *client.Status, service, id string) bool {
	var starting []string
	if top, _ := findResource(s, service); top != nil {
		for _, p := range primitivesOf(top) {
			starting = append(starting, p.Starting...)
		}
	}
	return slices.ContainsFunc(s.Failures, func(f client.Failure) bool {
		return cluster.ConfiguredID(f.Resource) == id && f.Operation == "start" && (starting == nil || slices.Contains(starting, f.Node))
	})
}

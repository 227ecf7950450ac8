package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/view/readiness"
)

// orderFlags are the flags of every command that gives an order.
type orderFlags struct {
	cmd            *cobra.Command
	asJSON, dryRun *bool
}

func addOrderFlags(cmd *cobra.Command) orderFlags {
	return orderFlags{cmd, addJSON(cmd), cmd.Flags().Bool("dry-run", false, "show the plan, and change nothing")}
}

const dryRunHeading = "dry run: nothing was changed"

// show prints what an order would do.
func (f orderFlags) show(o client.Order) error {
	return f.showAs(o, func(out io.Writer, v *client.Consequences) { printConsequences(out, styleOf(out), v) })
}

// showAs is show for an order whose effect is not on services.
func (f orderFlags) showAs(o client.Order, describe func(io.Writer, *client.Consequences)) error {
	v, err := preview(f.cmd.Context(), o)
	switch out := f.cmd.OutOrStdout(); {
	case err != nil:
		return err
	case *f.asJSON:
		return printJSON(out, v)
	default:
		fmt.Fprintln(out, dryRunHeading)
		describe(out, v)
		return nil
	}
}

func printConsequences(out io.Writer, st style, v *client.Consequences) {
	printChanges(out, st, v.Config, false)
	var problems []string
	for _, node := range v.Fences {
		if slices.Contains(v.PendingFences, node) {
			problems = append(problems, node+" has yet to be fenced or confirmed off, with or without this command; its services cannot start elsewhere until then")
		} else {
			fmt.Fprintln(out, st.bad("this will fence "+node))
		}
	}
	own := slices.DeleteFunc(slices.Clone(v.Moves), func(m client.PlanMove) bool { return m.Pending })
	switch {
	case len(own) > 0:
		printPlanMoves(out, st, own)
	case len(v.Moves) == 0 && len(v.Effects) > 0:
		fmt.Fprintln(out)
		readyText{out: out, style: st}.effects(v.Effects)
	case len(v.Fences) == len(v.PendingFences):
		fmt.Fprintln(out, "no service is affected")
	}
	if len(own) < len(v.Moves) {
		problems = append(problems, "the cluster has other starts or stops pending, with or without this command; 'ha wait' lists them")
	}
	if len(v.Result.Interrupts) > 0 {
		problems = append(problems, outageText(v.Result))
	}
	if why := whyHopeless(v.Result); why != "" {
		problems = append(problems, why)
	}
	if len(v.Result.Stranded) > 0 {
		problems = append(problems, notTakenOver(v.Result))
	}
	if v.Result.Gap != "" {
		problems = append(problems, notReady(v.Result))
	}
	if len(v.Result.Retried) > 0 {
		problems = append(problems, onlyFailedSpares(v.Result))
	}
	if v.Result.Problem != "" {
		problems = append(problems, v.Result.Problem)
	}
	problems = append(problems, v.Result.SlotWarnings...)
	for _, r := range v.Risks {
		problems = append(problems, r.Text)
	}
	printTroubles(out, st, problems)
}

// warnOfSlots names the replication slots that an order leaves behind.
func warnOfSlots(cmd *cobra.Command, r client.Result) {
	for _, text := range r.SlotWarnings {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", text)
	}
}

// announceTime keeps a slow forecast from holding up a stop.
const announceTime = 5 * time.Second

// announceOutage names the services that an order will take down, before it is given. It asks no
// question, because scripts run on terminals too.
func announceOutage(cmd *cobra.Command, o client.Order) {
	ctx, cancel := context.WithTimeout(cmd.Context(), announceTime)
	defer cancel()
	v, err := preview(ctx, o)
	if err == nil && len(v.Result.Interrupts) > 0 { // the order itself reports an error
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", outageText(v.Result))
	}
}

func outageText(r client.Result) string {
	return "this takes " + readiness.List(r.Interrupts) + " down"
}

// warnOf reports an order that was accepted and has no effect.
func warnOf(cmd *cobra.Command, r client.Result) {
	if r.Problem != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", r.Problem)
	}
}

// give has an order carried out.
func give(ctx context.Context, o client.Order) (*client.Answer, error) {
	a, err := connect().Order(ctx, o)
	return a, badName(o, err)
}

// preview returns what an order would do.
func preview(ctx context.Context, o client.Order) (*client.Consequences, error) {
	v, err := connect().Preview(ctx, o)
	return v, badName(o, err)
}

// badName gives the refusal of an unknown name the exit code of wrong input. That a node has no
// fence device is no such mistake.
func badName(o client.Order, err error) error {
	if no, is := errors.AsType[*client.Refusal](err); is && no.Kind == client.RefusedNotFound && (o.Resource+o.Node+o.Ticket != "" || o.Right != nil) && o.Do != "fence" {
		return usage("%w", err)
	}
	return err
}

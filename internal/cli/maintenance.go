package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/health"
)

func newMaintenance() *cobra.Command {
	cmd := &cobra.Command{
		Use: "maintenance", Short: "Put the whole cluster in maintenance",
		Long: "Stop monitoring, starting and stopping all resources. See also 'ha node maintenance' and 'ha resource maintenance'.",
	}
	cmd.AddCommand(maintenanceSwitch("maintenance", "on", true), maintenanceSwitch("maintenance", "off", false))
	return cmd
}

// maintenanceSwitch makes the command below parent that begins or ends a maintenance: that of
// a resource below "resource", else that of the cluster.
func maintenanceSwitch(parent, use string, on bool) *cobra.Command {
	cmd := &cobra.Command{Use: use, Example: "  ha " + parent + " " + use, Args: cobra.NoArgs}
	whom := "all resources"
	if parent == "resource" {
		cmd.Use, cmd.Example, cmd.Args, whom = use+" RESOURCE", cmd.Example+" nginx", cobra.ExactArgs(1), "a resource"
	}
	cmd.Short = "End the maintenance of " + whom
	if on {
		cmd.Short = "Put " + whom + " in maintenance: no monitoring, starts or stops"
		cmd.Example += "\n" + cmd.Example + " --for 30m"
	}
	f, lasts := addOrderFlags(cmd), addFor(cmd, on)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		h, subject := cluster.Hold{Kind: cluster.HoldMaintenance}, "all resources are"
		result := map[string]any{"maintenance": on}
		if len(args) > 0 {
			h.Resource, result["resource"], subject = args[0], args[0], args[0]+" is"
		}
		order := client.Order{Do: "maintenance-off", Resource: h.Resource, For: *lasts}
		if on {
			order.Do = "maintenance"
		}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(ctx, order); err != nil {
			return err
		}
		until, err := deadlineOf(ctx, h, *lasts)
		if err != nil {
			return err
		}
		result["until"] = until
		switch {
		case *f.asJSON:
			return printJSON(out, result)
		case on:
			fmt.Fprintln(out, subject, "in maintenance", lasting(h, until))
			return nil
		}
		s, err := connect().Status(ctx)
		if err != nil {
			return err
		}
		for _, w := range s.Warnings {
			if w.Code == health.Detached {
				defer printTroubles(out, styleOf(out), []string{"but " + w.Text + "; " + w.Hint})
			}
		}
		others := slices.DeleteFunc(s.Holds, func(d cluster.Deadline) bool { return d.Kind != cluster.HoldMaintenance })
		if len(others) == 0 {
			fmt.Fprintln(out, subject, "managed again")
			return nil
		}
		fmt.Fprintln(out, h, "has ended")
		for _, d := range others {
			fmt.Fprintf(out, "%s continues: '%s' ends it\n", d.Hold, d.Undo())
		}
		return nil
	}
	return cmd
}

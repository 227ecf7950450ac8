package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newResource() *cobra.Command {
	cmd := &cobra.Command{Use: "resource", Short: "List, move, restart, stop and clean up resources"}
	cmd.AddCommand(newResourceList(), newMove(), newClear(), newRestart(), newCleanup(),
		alias(resourceSwitch("stop", "Stopped", "Stop a resource and keep it stopped"), "disable"),
		alias(resourceSwitch("start", "", "Allow a stopped resource to run again"), "enable"),
		newManage("unmanage", "Keep monitoring a resource, but do not start, stop or recover it", "%[1]s is unmanaged until 'ha resource manage %[1]s'"),
		newManage("manage", "Manage an unmanaged resource again", "%s is managed"))
	cmd.AddCommand(newBan(), newResourceProbe(), newResourceTest(), newResourceLogs(), newForgetDisks(), newPromoteDRBD())
	cmd.AddCommand(withOnOff(maintenanceSwitch("resource", "maintenance", true), maintenanceSwitch("resource", "ready", false))...)
	return cmd
}

// errRemoved says that somebody else has removed what a command waits for.
var errRemoved = errors.New("it is no longer configured")

func orNone(list []string) string {
	if len(list) == 0 {
		return "nowhere"
	}
	return strings.Join(list, ", ")
}

// resourceNamed asks the daemon for a resource, at any depth.
func resourceNamed(ctx context.Context, id string) (*client.Resource, error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	return findResource(s, id)
}

// findResource looks a resource up at any depth.
func findResource(s *client.Status, id string) (*client.Resource, error) {
	var known []string
	var walk func(rs []client.Resource) *client.Resource
	walk = func(rs []client.Resource) *client.Resource {
		for i := range rs {
			known = append(known, rs[i].ID)
			if rs[i].ID == id {
				return &rs[i]
			}
			if r := walk(rs[i].Members); r != nil {
				return r
			}
		}
		return nil
	}
	if r := walk(s.Resources); r != nil {
		return r, nil
	}
	if near := cluster.Nearest(id, known); near != "" {
		return nil, usage("there is no resource %q; did you mean %q?", id, near)
	}
	if len(known) == 0 {
		return nil, usage("there is no resource %q, and none is configured yet; see 'ha apply'", id)
	}
	return nil, usage("there is no resource %q; 'ha status' lists all resources", id)
}

// runsOn lists the nodes where a resource, or any member of it, is active.
func runsOn(r *client.Resource) []string {
	var out []string
	for _, i := range r.On {
		if !slices.Contains(out, i.Node) {
			out = append(out, i.Node)
		}
	}
	for i := range r.Members {
		for _, n := range runsOn(&r.Members[i]) {
			if !slices.Contains(out, n) {
				out = append(out, n)
			}
		}
	}
	return out
}

// untouched says why the cluster leaves a resource, or a part of it, as it is; "" if it does not.
func untouched(r *client.Resource) string {
	switch {
	case r.Maintenance:
		return r.ID + " is in maintenance"
	case !r.Managed:
		return r.ID + " is unmanaged"
	}
	for i := range r.Members {
		if why := untouched(&r.Members[i]); why != "" {
			return why
		}
	}
	return ""
}

func newCleanup() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cleanup [RESOURCE]",
		Short: "Reset fail counts, so that a resource may run again where it failed",
		Example: `  ha resource cleanup nginx
  ha resource cleanup --node beta`,
		Args: cobra.MaximumNArgs(1),
	}
	f := addOrderFlags(cmd)
	node := cmd.Flags().String("node", "", "only on this node")
	repaired := cmd.Flags().Bool("repaired", false, "use this fence device again, although it has reported a false success")
	accepts := cmd.Flags().Bool("accept-changes", false, "let this Compose project start with other images or data than it last had")
	cmd.MarkFlagsMutuallyExclusive("repaired", "accept-changes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: "cleanup", Resource: strings.Join(args, ""), Node: *node}
		if *repaired {
			if order.Resource == "" || order.Node != "" {
				return usage("--repaired needs the name of a fence device, and takes no --node")
			}
			order.Do = "device-repaired"
		}
		if *accepts {
			if order.Resource == "" || order.Node != "" {
				return usage("--accept-changes needs the name of a Compose project, and takes no --node")
			}
			order.Do = "accept-project"
		}
		if *f.dryRun {
			return f.show(order)
		}
		if _, err := give(cmd.Context(), order); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), cluster.HistoryForget{Node: order.Node, Resource: order.Resource, Failcount: true, Repaired: *repaired})
		}
		fmt.Fprintln(cmd.OutOrStdout(), "fail counts reset")
		if *repaired {
			fmt.Fprintf(cmd.OutOrStdout(), "%s is used again; test it with 'ha fence NODE'\n", order.Resource)
		}
		return nil
	}
	return cmd
}

func resourceSwitch(use, role, short string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " RESOURCE", Short: short, Example: "  ha resource " + use + " nginx", Args: cobra.ExactArgs(1),
	}
	if role != "" {
		cmd.Long = short + ". If that takes a service down, the command prints a warning first, but asks no question."
	}
	f, force := addOrderFlags(cmd), new(bool)
	if role == "" {
		cmd.Flags().BoolVar(force, "force", false, "start it even if that takes another service down")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		order := client.Order{Do: use, Resource: args[0], Force: *force}
		if *f.dryRun {
			return f.show(order)
		}
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		if role != "" {
			announceOutage(cmd, order)
		}
		a, err := give(cmd.Context(), order)
		if err != nil {
			return err
		}
		warnOfSlots(cmd, a.Result)
		warnOf(cmd, a.Result)
		if why := untouched(r); why != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: this takes effect only when that ends\n", why)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"resource": r.ID, "target_role": role})
		}
		if role == "" {
			fmt.Fprintf(cmd.OutOrStdout(), "%s may run again\n", r.ID)
		} else {
			fmt.Fprintf(cmd.OutOrStdout(), "%s will stop, and stay stopped until 'ha resource start %s'\n", r.ID, r.ID)
		}
		return nil
	}
	return cmd
}

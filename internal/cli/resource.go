package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func newResource() *cobra.Command {
	cmd := &cobra.Command{Use: "resource", Short: "Move, restart, stop and clean up resources"}
	cmd.AddCommand(newMove(), newClear(), newRestart(), newCleanup(),
		resourceSwitch("stop", "Stopped", "Stop a resource and keep it stopped"),
		resourceSwitch("start", "", "Let a stopped resource run again"),
		newManage("unmanage", "false", "Leave a resource alone, whatever happens to it", "%[1]s is left alone until 'ha resource manage %[1]s'"),
		newManage("manage", "", "Look after a resource again that was left alone", "%s is looked after"))
	cmd.AddCommand(newBan(), newResourceProbe(), newResourceTest(), maintenanceSwitch("resource", "maintenance", true), maintenanceSwitch("resource", "ready", false))
	return cmd
}

func newMove() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "move RESOURCE [NODE]",
		Short: "Move a resource to a node or away from where it is",
		Long: "Move a resource to a node, or without NODE away from where it is. It stays there, whatever other node is preferred, until it has to\n" +
			"leave (its node is lost, drained or stopped, or it fails there) or 'ha resource clear' frees it. No constraint is left behind.\n\n" +
			"Of a promotable clone the promoted role moves, and only to an instance that its agent finds fit.",
		Example: `  ha resource move site beta
  ha resource move site`,
		Args: cobra.RangeArgs(1, 2), ValidArgsFunction: completeMove,
	}
	asJSON := addJSON(cmd)
	wait := cmd.Flags().Duration("wait", 5*time.Minute, "how long to wait until it has moved; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		move := cluster.Move{Resource: r.ID, Begun: time.Now().UTC()}
		where := placeToMove(r)
		from := where(r)
		if len(from) == 0 {
			from = r.Starting
		}
		if len(args) == 2 {
			if err := knownNode(cmd.Context(), args[1]); err != nil {
				return err
			}
			move.Node = args[1]
		} else if len(from) == 1 {
			move.Away = from[0]
		} else {
			return usage("%s runs on %d nodes; say where it should go: ha resource move %s NODE", r.ID, len(from), r.ID)
		}
		begin := time.Now()
		d, err := beginDiary(cmd.Context(), concerns(r))
		if err != nil {
			return err
		}
		if _, err := connect().Request(cmd.Context(), api.Request{By: whoami(), Commands: []cluster.Command{{Move: &move}}}); err != nil {
			return fmt.Errorf("move %s: %w", r.ID, err)
		}
		out, st := cmd.OutOrStdout(), styleOf(cmd.OutOrStdout())
		if *wait <= 0 {
			if *asJSON {
				return printJSON(out, map[string]any{"resource": r.ID, "from": from})
			}
			fmt.Fprintf(out, "%s is to move\n", r.ID)
			return nil
		}
		moved := func(r *api.Resource) bool {
			to := where(r)
			return well(r) && len(to) > 0 && (move.Node == "" || slices.Contains(to, move.Node)) && !slices.Contains(to, move.Away)
		}
		last, now, err := settle(cmd.Context(), *wait, r.ID, moved)
		if err != nil || now == nil {
			return fmt.Errorf("move %s: %w", r.ID, cmp.Or(err, errRemoved))
		}
		took, to, troubles := time.Since(begin), where(now), d.read(cmd.Context())
		if !moved(now) && len(troubles) == 0 {
			troubles = known(last, now)
		}
		if *asJSON {
			err = printJSON(out, map[string]any{"resource": r.ID, "from": from, "to": to, "state": now.State, "moved": moved(now), "troubles": troubles})
		} else {
			printTroubles(out, st, troubles)
		}
		switch {
		case err != nil:
			return err
		case !moved(now):
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s has not moved: it is %s%s%s", r.ID, now.State, on(strings.Join(to, ", ")), whyNot(cmd.Context(), now, move.Node))}
		case !*asJSON:
			fmt.Fprintf(out, "%s moved from %s to %s in %s; it stays there until it has to leave, or 'ha resource clear %s'\n", r.ID, orNone(from), orNone(to), span(took), r.ID)
		}
		return nil
	}
	return cmd
}

// errRemoved says that somebody else has removed what a command waits for.
var errRemoved = errors.New("it is not configured any more")

// whyNot names what forbids a resource to run on a node, if anything does.
func whyNot(ctx context.Context, r *api.Resource, node string) string {
	v, err := connect().Config(ctx)
	if err != nil {
		return ""
	}
	p, err := connect().Plan(ctx, &v.Config)
	if err != nil || p.Plan == nil {
		return ""
	}
	for _, reason := range api.ReasonsOf(r, p.Plan) {
		if strings.HasPrefix(reason.Promotion, "not ") && (node == "" || node == reason.Node) {
			return fmt.Sprintf("; on %s it is %s", reason.Node, reason.Promotion)
		}
	}
	for _, reason := range api.ReasonsOf(r, p.Plan) {
		for _, f := range reason.Because {
			if f.Score == "-INFINITY" && (f.Node == node || f.Node == "") {
				return fmt.Sprintf("; %s forbids %s there", f.Constraint, reason.Instance)
			}
		}
	}
	return ""
}

func orNone(list []string) string {
	if len(list) == 0 {
		return "nowhere"
	}
	return strings.Join(list, ", ")
}

// resourceNamed asks the daemon for a resource, at any depth.
func resourceNamed(ctx context.Context, id string) (*api.Resource, error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	return findResource(s, id)
}

// findResource looks a resource up at any depth.
func findResource(s *api.Status, id string) (*api.Resource, error) {
	var known []string
	var walk func(rs []api.Resource) *api.Resource
	walk = func(rs []api.Resource) *api.Resource {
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
		return nil, usage("there is no resource %q, nor any other yet: 'ha apply FILE' configures them", id)
	}
	return nil, usage("there is no resource %q; 'ha status' shows those that there are", id)
}

// runsOn lists the nodes where a resource, or any member of it, is active.
func runsOn(r *api.Resource) []string {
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

func completeMove(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 1 {
		return completeNodes(cmd, args, word)
	}
	return completeResources(cmd, args, word)
}

func completeResources(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	var walk func(rs []api.Resource)
	walk = func(rs []api.Resource) {
		for i := range rs {
			names = append(names, rs[i].ID)
			walk(rs[i].Members)
		}
	}
	if s, err := connect().Status(cmd.Context()); err == nil {
		walk(s.Resources)
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// setRole changes the target role of a resource, and returns the one before.
func setRole(ctx context.Context, id string, role cluster.NVPair) (before cluster.NVPair, err error) {
	err = editConfig(ctx, func(cfg *cluster.Config) error {
		r := cfg.FindResource(id)
		if r == nil {
			return usage("there is no resource %q; 'ha status' shows those that there are", id)
		}
		before = config.SetMeta(r, config.TargetRole, role)
		return nil
	})
	return before, err
}

// untouched says why the cluster leaves a resource, or a part of it, as it is; "" if it does not.
func untouched(r *api.Resource) string {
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

// keepInPlace has a resource that runs on one node start there again, until free is called:
// what is stopped has no stickiness.
func keepInPlace(ctx context.Context, r *api.Resource) (free func(), err error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	nodes := runsOn(r)
	if len(nodes) != 1 || slices.ContainsFunc(append(s.Moves, s.Moved...), func(m cluster.Move) bool { return m.Resource == r.ID }) {
		return func() {}, nil
	}
	stay := cluster.Move{Resource: r.ID, Node: nodes[0], Away: nodes[0]}
	ask := func(c cluster.Command) error {
		_, err := connect().Request(context.WithoutCancel(ctx), api.Request{By: whoami(), Commands: []cluster.Command{c}})
		return err
	}
	// Where it could not start there, the cluster has freed it already.
	return func() { _ = ask(cluster.Command{MoveDone: &stay}) }, ask(cluster.Command{Move: &stay})
}

func newRestart() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "restart RESOURCE",
		Short:   "Stop a resource and what depends on it, and start it again",
		Example: "  ha resource restart nginx",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: completeResources,
	}
	asJSON := addJSON(cmd)
	wait := cmd.Flags().Duration("wait", 2*time.Minute, "how long each half may take")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) // the service may be what the terminal hangs on
		defer stop()
		r, err := resourceNamed(ctx, args[0])
		if err != nil {
			return err
		}
		if len(runsOn(r)) == 0 {
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s does not run; see 'ha status'", r.ID)}
		}
		if why := untouched(r); why != "" {
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s, so the cluster does not restart it; end that first", why)}
		}
		d, err := beginDiary(ctx, concerns(r))
		if err != nil {
			return err
		}
		free, err := keepInPlace(ctx, r)
		if err != nil {
			return fmt.Errorf("restart %s: %w", r.ID, err)
		}
		defer free()
		before, err := setRole(ctx, r.ID, config.ByHand("Stopped"))
		if err != nil {
			return fmt.Errorf("restart %s: %w", r.ID, err)
		}
		down := func(r *api.Resource) bool { return len(runsOn(r)) == 0 }
		_, now, err := settle(ctx, *wait, r.ID, down)
		stopped := now == nil || down(now)
		// Whatever happened, also an interrupt: it must not stay stopped.
		if _, err := setRole(context.WithoutCancel(ctx), r.ID, before); err != nil {
			return fmt.Errorf("restart %s: it is stopped and could not be started again; use 'ha resource start %s': %w", r.ID, r.ID, err)
		}
		if err != nil {
			return fmt.Errorf("restart %s: waiting for its stop: %w", r.ID, err)
		}
		again := well
		if !well(r) { // it need not be better than it was
			again = func(now *api.Resource) bool { return now.State == r.State && len(runsOn(now)) > 0 }
		}
		if stopped {
			if now, err = settleForGood(ctx, *wait, r.ID, again); err != nil || now == nil {
				return fmt.Errorf("restart %s: waiting for its start: %w", r.ID, cmp.Or(err, errRemoved))
			}
		}
		out, on, troubles := cmd.OutOrStdout(), runsOn(now), d.read(ctx)
		if *asJSON {
			err = printJSON(out, map[string]any{"resource": r.ID, "on": on, "state": now.State, "restarted": stopped && again(now), "troubles": troubles})
		} else {
			printTroubles(out, styleOf(out), troubles)
		}
		switch {
		case err != nil:
			return err
		case !stopped:
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s could not be stopped; it is %s", r.ID, now.State)}
		case !again(now):
			return &ExitError{Code: ExitFailure, Err: fmt.Errorf("%s was stopped, and does not run again: it is %s; see 'ha status'", r.ID, now.State)}
		case !*asJSON:
			fmt.Fprintf(out, "%s restarted on %s\n", r.ID, orNone(on))
		}
		return nil
	}
	return cmd
}

// left tells whether something of a resource is left that is not configured any more.
func left(s *api.Status, id string) bool {
	is := func(instance string) bool { return cluster.ConfiguredID(instance) == id }
	return slices.ContainsFunc(s.Failures, func(f api.Failure) bool { return is(f.Resource) }) ||
		slices.ContainsFunc(s.Warnings, func(w api.Warning) bool { return w.Object == id }) ||
		slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return slices.ContainsFunc(n.Running, is) })
}

func newCleanup() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cleanup [RESOURCE]",
		Short: "Forget failures, so that a resource may run again where it failed",
		Example: `  ha resource cleanup nginx
  ha resource cleanup --node beta`,
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: completeResources,
	}
	asJSON := addJSON(cmd)
	node := cmd.Flags().String("node", "", "only on this node")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		forget := cluster.HistoryForget{Node: *node, Failcount: true}
		if len(args) == 1 {
			s, err := connect().Status(cmd.Context())
			if err != nil {
				return err
			}
			if _, err := findResource(s, args[0]); err != nil && !left(s, args[0]) {
				return err
			}
			forget.Resource = args[0]
		}
		if *node != "" {
			if err := knownNode(cmd.Context(), *node); err != nil {
				return err
			}
		}
		if _, err := connect().Request(cmd.Context(), api.Request{By: whoami(), Commands: []cluster.Command{{Forget: &forget}}}); err != nil {
			return fmt.Errorf("clean up: %w", err)
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), forget)
		}
		fmt.Fprintln(cmd.OutOrStdout(), "failures forgotten")
		return nil
	}
	return cmd
}

func resourceSwitch(use, role, short string) *cobra.Command {
	cmd := &cobra.Command{
		Use: use + " RESOURCE", Short: short, Example: "  ha resource " + use + " nginx", Args: cobra.ExactArgs(1), ValidArgsFunction: completeResources,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := resourceNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		if _, err := setRole(cmd.Context(), r.ID, config.ByHand(role)); err != nil {
			return fmt.Errorf("%s %s: %w", use, r.ID, err)
		}
		if why := untouched(r); why != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: this takes effect only when that ends\n", why)
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]string{"resource": r.ID, "target_role": role})
		}
		if role == "" {
			fmt.Fprintf(cmd.OutOrStdout(), "%s may run again\n", r.ID)
		} else {
			fmt.Fprintf(cmd.OutOrStdout(), "%s is to stop, and to stay so until 'ha resource start %s'\n", r.ID, r.ID)
		}
		return nil
	}
	return cmd
}

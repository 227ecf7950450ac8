package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func newWait() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "wait [NAME STATE]",
		Short: "Wait until the cluster is idle, or a resource or node is in a state",
		Long: `Wait until the cluster has quorum and no pending actions. That does not mean that it is healthy; use
'ha check' for that. With NAME and STATE, wait until 'ha is' would succeed. The command keeps
waiting while the local daemon starts or restarts.

The exit code is 1 on timeout.`,
		Example: `  ha apply --yes cluster.hcl && ha wait
  ha wait site started --on beta --timeout 30s
  ha wait gamma online`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 0 && len(args) != 2 {
				return errors.New("usage: 'ha wait', or 'ha wait NAME STATE'")
			}
			return nil
		},
	}
	asJSON := addJSON(cmd)
	node := cmd.Flags().String("on", "", "the resource has to be in the state on this node")
	timeout := cmd.Flags().Duration("timeout", 5*time.Minute, "how long to wait; 0: no limit")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *timeout < 0 {
			return usage("--timeout %s is negative", *timeout)
		}
		if *node != "" && len(args) == 0 {
			return usage("--on needs a resource and a state: ha wait RESOURCE started --on %s", *node)
		}
		look, said := allPendingWork(), "the cluster has no pending actions"
		if len(args) > 0 {
			look = func(ctx context.Context) ([]string, error) {
				v, err := verdictOn(ctx, args[0], args[1], *node)
				if said = v.Text; err != nil || v.Answer == answerYes {
					return nil, err
				}
				return []string{fmt.Sprintf("%s to be %s%s (%s)", args[0], args[1], on(*node), v.Text)}, nil
			}
		}
		waits, err := waitFor(cmd, *timeout, look)
		if *asJSON && !isUsage(err) {
			return cmp.Or(printJSON(cmd.OutOrStdout(), map[string]any{"done": err == nil, "waits": append([]string{}, waits...)}), err)
		}
		if err == nil {
			fmt.Fprintln(cmd.OutOrStdout(), said)
		}
		return err
	}
	return cmd
}

func isUsage(err error) bool {
	e, ok := errors.AsType[*ExitError](err)
	return ok && e.Code == ExitUsage
}

// outstanding returns what is still to be waited for.
type outstanding func(context.Context) ([]string, error)

// progressPause is the least time between two lines that say what a command waits for.
const progressPause = 3 * time.Second

// waitFor asks until nothing is outstanding, for at most limit (0: without end), and returns
// what still is. A daemon that does not answer is one more thing to wait for.
func waitFor(cmd *cobra.Command, limit time.Duration, look outstanding) ([]string, error) {
	ctx, cancel := context.WithTimeout(cmd.Context(), cmp.Or(limit, math.MaxInt64))
	defer cancel()
	waits, said, saidAt := []string{"a response from the daemon"}, "", time.Now()
	for {
		began := time.Now()
		now, err := look(ctx)
		refusal, refused := errors.AsType[*client.Refusal](err)
		switch {
		case err == nil && len(now) == 0:
			return nil, nil
		case isUsage(err), refused && refusal.Kind != cluster.RefusedNoLeader:
			return nil, err
		case ctx.Err() != nil:
		case err != nil:
			waits = []string{"the daemon: " + err.Error()}
		default:
			waits = now
		}
		text := strings.Join(waits[:min(len(waits), 3)], ", ")
		if len(waits) > 3 {
			text += fmt.Sprintf(" and %d more", len(waits)-3)
		}
		if text != said && time.Since(saidAt) > progressPause {
			said, saidAt = text, time.Now()
			fmt.Fprintln(cmd.ErrOrStderr(), "waiting for", text)
		}
		select {
		case <-ctx.Done():
			return waits, notDone{fmt.Errorf("after %s still waiting for %s", limit, text)}
		case <-time.After(max(200*time.Millisecond, time.Since(began))): // a large cluster takes long to plan
		}
	}
}

// allPendingWork asks what the cluster has left to do.
func allPendingWork() outstanding {
	return askPending(func(p *client.Pending) []string { return p.Waits })
}

// pendingWork leaves out what a lost node blocks. That can last for days, and must not hold up a
// command for another service.
func pendingWork() outstanding {
	return askPending(func(p *client.Pending) []string {
		return slices.DeleteFunc(p.Waits, func(wait string) bool { return slices.Contains(p.Blocked, wait) })
	})
}

// askPending returns the selected waits. An empty list counts only the second time in a row: an order
// or a result may be on its way between two nodes.
func askPending(selected func(*client.Pending) []string) outstanding {
	quiet := false
	return func(ctx context.Context) ([]string, error) {
		p, err := connect().Pending(ctx)
		waits, before := selected(p), quiet
		if quiet = err == nil && len(waits) == 0; quiet && !before {
			return []string{"the last results"}, nil
		}
		return waits, err
	}
}

package cli

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/testbed/conformance"
	"linuxha/internal/testbed/lab"
)

func newLabAgents(l *labOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use: "agents [NAME...]", Short: "Test each installed OCF agent on lab hosts, and print a table",
		Long: `Each agent gets a cluster of two hosts, where its resource is started, promoted if it can be,
monitored, broken, recovered, moved and stopped. Agents that cannot run there, or would
call addresses outside, are listed with the reason. It needs root. The exit code is 1 if an agent failed,
unless through a known bug in the agent.`,
		Example: "  ha lab agents > agents.md\n  ha lab agents nginx ocf:pacemaker:ping\n  ha lab agents --keep IPaddr2",
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return conformance.Installed(), cobra.ShellCompDirectiveNoFileComp
		},
	}
	var o conformance.Options
	cmd.Flags().DurationVar(&o.Patience, "wait", 3*time.Minute, "how long each step may take")
	cmd.Flags().BoolVar(&o.Keep, "keep", false, "stop at the first failure, and keep its lab")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		agents, err := installedAgents(names)
		switch wrong := (lab.Spec{Name: l.name, Nodes: 2, Links: 1}).Validate(); {
		case err != nil:
			return err
		case wrong != nil:
			return &ExitError{ExitUsage, wrong}
		case o.Patience <= 0:
			return usage("--wait needs a duration above 0, such as 3m")
		case os.Getuid() != 0:
			return usage("services with their own users need a lab created by root: run this as root")
		}
		o.Lab = l.name
		results, err := playAgents(cmd, agents, o)
		if len(results) == 0 {
			return err
		}
		if !l.json {
			fmt.Fprint(cmd.OutOrStdout(), conformance.Table(results))
		} else if err := printJSON(cmd.OutOrStdout(), results); err != nil {
			return err
		}
		if err == nil && slices.ContainsFunc(results, func(r conformance.Result) bool { return r.Outcome == conformance.Failed }) {
			return &ExitError{Code: ExitFailure}
		}
		return err
	}
	return cmd
}

// installedAgents returns those that have one of the names, or all.
func installedAgents(names []string) (agents []string, err error) {
	all := conformance.Installed()
	switch {
	case len(all) == 0:
		return nil, usage("no OCF agent is installed: the package resource-agents provides them")
	case len(names) == 0:
		return all, nil
	}
	for _, name := range names {
		found := slices.DeleteFunc(slices.Clone(all), func(a string) bool { return a != name && conformance.LastName(a) != name })
		if len(found) == 0 {
			return nil, usage("there is no agent %q in /usr/lib/ocf/resource.d", name)
		}
		agents = append(agents, found...)
	}
	return agents, nil
}

// playAgents returns the results so far also when it is interrupted.
func playAgents(cmd *cobra.Command, agents []string, o conformance.Options) (results []conformance.Result, err error) {
	catalog, err := conformance.Load()
	if err != nil {
		return nil, err
	}
	if o.Binary, err = os.Executable(); err != nil {
		return nil, fmt.Errorf("find this executable: %w", err)
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	talk := cmd.ErrOrStderr()
	for i, agent := range agents {
		c, reason := catalog.Find(agent)
		if c == nil {
			results = append(results, conformance.Result{Agent: agent, Outcome: conformance.Skipped, Reason: reason})
			continue
		}
		fmt.Fprintf(talk, "%3d/%d  %-32s", i+1, len(agents), agent)
		began := time.Now()
		r, err := c.Play(ctx, o)
		if err != nil {
			fmt.Fprintln(talk)
			return results, fmt.Errorf("the lab for %s: %w", agent, err)
		}
		fmt.Fprintf(talk, "%-7s %6s  %s\n", r.Outcome, span(time.Since(began)), r.Reason)
		if results = append(results, r); o.Keep && r.Outcome == conformance.Failed {
			fmt.Fprintf(talk, "its lab is kept: ha lab --name %s exec host1 -- ha status\n", o.Lab)
			break
		}
	}
	return results, nil
}

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// What can be asked of a resource, and of a node.
var (
	resourceStates = []string{"started", "stopped", "promoted", "unpromoted", "failed", "maintenance"}
	nodeStates     = []string{"online", "offline", "standby", "maintenance", "leader"}
)

const (
	answerYes     = "yes"
	answerNo      = "no"
	answerUnknown = "unknown"
)

// verdict answers whether something is in a state.
type verdict struct {
	Answer string `json:"answer"`
	Text   string `json:"text"` // how it is
}

func newIs() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "is NAME STATE",
		Short: "Test whether a resource or node is in a state, for scripts",
		Long: "A resource may be: " + strings.Join(resourceStates, ", ") + ". It is started if all its members run, in any role, and\n" +
			"stopped if none does. A node may be: " + strings.Join(nodeStates, ", ") + ".\n\n" +
			"Exit codes: 0 yes; 1 no; 2 no such name or state; 3 unknown: the daemon does not respond, this node has no quorum or is\n" +
			"behind because of its state disk, or the answer depends on a node that is lost.",
		Example: `  ha is site started
  ha is -q db promoted --on "$(hostname)" && run-the-nightly-dump
  ha is beta standby`,
		Args: cobra.ExactArgs(2),
	}
	asJSON := addJSON(cmd)
	node := cmd.Flags().String("on", "", "test on this node only")
	quiet := cmd.Flags().BoolP("quiet", "q", false, "print nothing; only set the exit code")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("on") && *node == "" {
			return usage("--on needs the name of a node")
		}
		v, err := verdictOn(cmd.Context(), args[0], args[1], *node)
		if isUsage(err) {
			return err
		}
		if err != nil {
			v = verdict{answerUnknown, err.Error()}
		}
		if *asJSON {
			if err := printJSON(cmd.OutOrStdout(), v); err != nil {
				return &ExitError{ExitTrouble, err}
			}
		} else if !*quiet {
			fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n", v.Answer, v.Text)
		}
		switch v.Answer {
		case answerYes:
			return nil
		case answerNo:
			return &ExitError{Code: ExitFailure}
		}
		return &ExitError{Code: ExitTrouble}
	}
	return cmd
}

func verdictOn(ctx context.Context, name, state, node string) (verdict, error) {
	if !slices.Contains(resourceStates, state) && !slices.Contains(nodeStates, state) {
		return verdict{}, usage("there is no state %q; a resource may be %s; a node may be %s", state, strings.Join(resourceStates, ", "), strings.Join(nodeStates, ", "))
	}
	s, err := connect().Status(ctx)
	if err != nil {
		return verdict{}, err
	}
	return judgeState(s, name, state, node)
}

func judgeState(s *client.Status, name, state, node string) (verdict, error) {
	if !s.Quorate {
		return verdict{answerUnknown, s.Node + " has no quorum"}, nil
	}
	if s.Behind {
		return verdict{answerUnknown, s.Node + " is behind the cluster, because its state disk is stalled"}, nil
	}
	if len(s.Nodes) == 0 {
		return verdict{answerUnknown, s.Node + " has not received the cluster's state yet"}, nil
	}
	r, err := findResource(s, name)
	if slices.Contains(nodeStates, state) && (!slices.Contains(resourceStates, state) || r == nil && findNode(s, name) == nil) {
		if node != "" {
			return verdict{}, usage("--on is for resources, and %s is a state of nodes", state)
		}
		return judgeNode(s, name, state)
	}
	if err == nil && node != "" {
		err = findNode(s, node)
	}
	if err != nil {
		return verdict{}, err
	}
	meant := func(n string) bool { return node == "" || n == node }
	var active, lost, failed bool
	for _, p := range primitivesOf(r) {
		active = active || p.State != "unknown" && slices.ContainsFunc(p.Starting, meant)
		for _, i := range p.On {
			if meant(i.Node) {
				active, lost, failed = active || !i.Unknown, lost || i.Unknown, failed || i.Failed != ""
			}
		}
		lost = lost || p.State == "unknown" && slices.ContainsFunc(p.Starting, meant)
		failed = failed || (p.State == "failed" || p.State == "blocked") && (node == "" || slices.ContainsFunc(s.Failures, func(f client.Failure) bool {
			return f.Node == node && cluster.ConfiguredID(f.Resource) == p.ID
		}))
	}
	text := whereabouts(r) + outageNote(s, r)
	switch state {
	case "maintenance":
		return decide(r.Maintenance, false, text), nil
	case "stopped":
		return decide(!active && !lost, !active, text), nil
	case "failed":
		return decide(failed, lost, text), nil
	}
	return decide(slices.ContainsFunc(nodesIn(r, state), meant), lost, text), nil
}

func judgeNode(s *client.Status, name, state string) (verdict, error) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.Name == name {
			is := map[string]bool{n.State: true, "standby": n.Standby, "maintenance": n.Maintenance, "leader": n.Leader}
			words := slices.DeleteFunc(append([]string{"pending", "unclean"}, nodeStates...), func(w string) bool { return !is[w] })
			return decide(is[state], is["unclean"] && state == "offline", name+" is "+strings.Join(words, ", ")), nil
		}
	}
	return verdict{}, findNode(s, name)
}

func decide(surely, maybe bool, text string) verdict {
	switch {
	case surely:
		return verdict{answerYes, text}
	case maybe:
		return verdict{answerUnknown, text}
	}
	return verdict{answerNo, text}
}

// primitivesOf lists the resources with an agent that r is made of.
func primitivesOf(r *client.Resource) (out []*client.Resource) {
	if r.Kind == string(cluster.Primitive) {
		return []*client.Resource{r}
	}
	for i := range r.Members {
		out = append(out, primitivesOf(&r.Members[i])...)
	}
	return out
}

// nodesIn lists the nodes where all of a resource is known to run well: promoted, unpromoted,
// or with "started" in either role.
func nodesIn(r *client.Resource, role string) []string {
	return slices.DeleteFunc(runsOn(r), func(node string) bool { return !status.RunsOn(r, node, role) })
}

// whereabouts says how a resource is, and where.
func whereabouts(r *client.Resource) string {
	text := r.ID + " is " + stateAndNodes(r)
	if r.Maintenance {
		text += " (in maintenance)"
	}
	return text
}

// outageNote continues a sentence about a resource that runs, if its clients are not served.
func outageNote(s *client.Status, r *client.Resource) string {
	if outage := status.OutageOf(s, r); outage != "" {
		return ", but " + outage
	}
	if slices.ContainsFunc(primitivesOf(r), servesInPart) {
		return ", but not all of its checks pass"
	}
	return ""
}

// stateAndNodes returns the state of a resource with its nodes, by role if it has a primary.
func stateAndNodes(r *client.Resource) string {
	if r.State == "demoting" {
		return r.State + on(strings.Join(r.PromotedOn(), ", "))
	}
	if r.State != "promoted" {
		return r.State + on(strings.Join(runsOn(r), ", "))
	}
	text := "promoted" + on(strings.Join(nodesIn(r, "promoted"), ", "))
	if others := nodesIn(r, "unpromoted"); len(others) > 0 {
		text += " and unpromoted" + on(strings.Join(others, ", "))
	}
	return text
}

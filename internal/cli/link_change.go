package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// linkStep gives one node other links.
type linkStep struct {
	node     string
	from, to []string
}

// relinking is a change of one link, node by node.
type relinking struct {
	steps   []linkStep
	link    int // counted from 0; nobody can rely on it meanwhile
	removes bool
}

const (
	relinkTime  = 2 * time.Minute  // for a daemon to start anew and be heard
	newLinkTime = 10 * time.Second // for all nodes to hear each other on a new link
)

// relinkCommand completes a command that changes links as plan says.
func relinkCommand(cmd *cobra.Command, plan func(context.Context, []client.HostView, []string) (*relinking, error)) *cobra.Command {
	cmd.Long += `

The daemons restart one at a time, as with 'systemctl reload ha'. Services are unaffected. All nodes
must be online, and reach each other on another link. If the command is interrupted, the cluster
keeps working; run it again to finish.`
	asJSON := addJSON(cmd)
	yes := cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	dryRun := cmd.Flags().Bool("dry-run", false, "show the plan, and change nothing")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		hosts, err := connect().Hosts(cmd.Context())
		if err != nil {
			return err
		}
		// The daemon of such a host decides whether the change only replaces the lost address.
		repairs := slices.ContainsFunc(hosts, func(h client.HostView) bool { return h.AddressLost })
		for _, h := range hosts {
			if h.Error != nil && !repairs {
				return fmt.Errorf("nothing was changed: links change only while all nodes are online, and %w; if its address has changed, run 'ha link change' on %s", h.Error, h.Node)
			}
		}
		r, err := plan(cmd.Context(), hosts, args)
		if err == nil && !repairs {
			err = r.check(hosts)
		}
		if err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		r.print(cmd.ErrOrStderr(), hosts)
		if *dryRun {
			return showLinks(cmd, *asJSON)
		}
		if len(r.steps) > 0 && !*yes {
			if err := confirm(cmd, "change the links?"); err != nil {
				return err
			}
		}
		for i, step := range r.steps {
			fmt.Fprintf(cmd.ErrOrStderr(), "[%d/%d] the daemon of %s is restarting\n", i+1, len(r.steps), step.node)
			if err := step.take(cmd); err != nil {
				return fmt.Errorf("%w\n%d of %d steps are done: see 'ha link list', and run the command again to finish", err, i, len(r.steps))
			}
		}
		var silent error
		if !r.removes {
			if _, err := waitFor(cmd, newLinkTime, r.unheard); err != nil {
				silent = &ExitError{ExitTrouble, fmt.Errorf("link %d is configured, but does not work between all nodes: check cables, routes and firewalls (UDP and TCP)", r.link+1)}
			}
		}
		return cmp.Or(showLinks(cmd, *asJSON), silent)
	}
	return cmd
}

// readdress plans the given addresses for link k. Each node checks its own before any changes.
func readdress(ctx context.Context, hosts []client.HostView, k int, given map[string]string, add bool) (*relinking, error) {
	r := &relinking{link: k}
	owners := map[string]string{}
	for _, h := range hosts {
		for i, address := range h.Addresses {
			owners[address] = fmt.Sprintf("link %d of %s", i+1, h.Node)
		}
	}
	for _, h := range hosts {
		if given[h.Node] == "" {
			continue
		}
		if len(h.Addresses) < k {
			return nil, usage("%s lacks link %d: first add it with 'ha link add'", h.Node, len(h.Addresses)+1)
		}
		to := slices.Replace(slices.Clone(h.Addresses), k, min(k+1, len(h.Addresses)), given[h.Node])
		v, err := connect().AskHost(ctx, h.Node, client.HostQuestion{Links: &client.LinkChange{From: h.Addresses, To: to, DryRun: true}})
		switch {
		case err != nil:
			return nil, err
		case slices.Equal(v.Addresses, h.Addresses):
			continue
		case owners[v.Addresses[k]] != "":
			return nil, usage("%s is %s already", v.Addresses[k], owners[v.Addresses[k]])
		case add && k < len(h.Addresses):
			return nil, usage("link %d of %s is %s, and other nodes lack that link: add it there first", k+1, h.Node, h.Addresses[k])
		}
		owners[v.Addresses[k]] = fmt.Sprintf("link %d of %s", k+1, h.Node)
		r.steps = append(r.steps, linkStep{h.Node, h.Addresses, v.Addresses})
	}
	return r, nil
}

// check refuses before the first step what some node would refuse at its own.
func (r *relinking) check(hosts []client.HostView) error {
	for _, h := range hosts {
		if !slices.ContainsFunc(r.steps, func(s linkStep) bool { return s.node == h.Node }) {
			continue
		}
		for _, peer := range hosts {
			if h.Watches(&peer) && !slices.ContainsFunc(h.Hears[peer.Node], func(l client.Link) bool { return l.Up && l.Link != r.link }) {
				return fmt.Errorf("no other link works between %s and %s, so they would lose contact; see 'ha link list'", h.Node, peer.Node)
			}
		}
	}
	return nil
}

func (r *relinking) print(out io.Writer, hosts []client.HostView) {
	t := &table{}
	for _, h := range hosts {
		to := "no change"
		for _, s := range r.steps {
			if s.node == h.Node {
				to = "-> " + strings.Join(s.to, ", ")
			}
		}
		t.add(h.Node, strings.Join(h.Addresses, ", "), to)
	}
	t.print(out)
}

// unheard lists the nodes that miss another one on the link.
func (r *relinking) unheard(ctx context.Context) (out []string, err error) {
	hosts, err := connect().Hosts(ctx)
	for _, e := range linkEnds(hosts) {
		if e.Link == r.link+1 && e.State != "up" {
			out = append(out, fmt.Sprintf("link %d of %s", e.Link, e.Node))
		}
	}
	return out, err
}

// take carries the step out, and waits until the cluster can bear the next one.
func (s linkStep) take(cmd *cobra.Command) error {
	_, err := connect().AskHost(cmd.Context(), s.node, client.HostQuestion{Links: &client.LinkChange{From: s.from, To: s.to}})
	if r, ok := errors.AsType[*client.Refusal](err); ok && r.Kind != cluster.RefusedTimeout { // a daemon may end before its answer is out
		return err
	}
	_, late := waitFor(cmd, relinkTime, s.unsettled)
	if late != nil {
		return errors.Join(err, late)
	}
	return nil
}

// unsettled says what is missing until all nodes know and hear the node as it is now.
func (s linkStep) unsettled(ctx context.Context) ([]string, error) {
	status, err := connect().Status(ctx)
	if err != nil || !status.Quorate {
		return []string{"quorum"}, err
	}
	for _, n := range status.Nodes {
		if n.State != "online" || n.Name == s.node && !slices.Equal(n.Addresses, s.to) {
			return []string{n.Name + " to be back"}, nil
		}
	}
	hosts, err := connect().Hosts(ctx)
	for _, h := range hosts {
		if h.Index < status.Index {
			return []string{h.Node + " to apply the change"}, nil
		}
		for _, peer := range hosts {
			// A link with two numbers has to work under the new one before it loses the old one.
			k, last := slices.Index(h.Addresses, h.Addresses[len(h.Addresses)-1]), len(h.Addresses)-1
			renumbered := len(peer.Addresses) > last && peer.Addresses[k] == peer.Addresses[last] && h.Up(peer.Node, last)
			if h.Watches(&peer) && (renumbered && !h.Up(peer.Node, k) || !slices.ContainsFunc(h.Hears[peer.Node], func(l client.Link) bool { return l.Up })) {
				return []string{h.Node + " to reach " + peer.Node}, nil
			}
		}
	}
	return nil, err
}

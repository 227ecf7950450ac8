package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/status"
)

// electionTime bounds each wait for reports on a VRRP election, which follow the end of its move.
const electionTime = 10 * time.Second

// addressMove follows the move of virtual IPs whose service keeps running.
type addressMove struct {
	order     client.Order
	result    client.Result
	index     uint64             // of the order's log entry
	addresses []*client.Resource // as of the last status
}

// reportAddressMove waits for the virtual IPs of a move to change their holder, and prints the outcome.
func reportAddressMove(f orderFlags, order client.Order, a *client.Answer, limit time.Duration) error {
	ctx, out, from := f.cmd.Context(), f.cmd.OutOrStdout(), a.Result.From
	if limit <= 0 {
		if *f.asJSON {
			return printJSON(out, map[string]any{"resource": order.Resource, "from": from})
		}
		fmt.Fprintf(out, "the move of %s was requested\n", order.Resource)
		warnOf(f.cmd, a.Result)
		return nil
	}
	m := &addressMove{order: order, result: a.Result, index: a.Index}
	if err := m.await(ctx, limit); err != nil {
		return fmt.Errorf("move %s: %w", order.Resource, err)
	}
	to, already := m.holders(), slices.Equal(from, []string{order.Node})
	if *f.asJSON {
		err := printJSON(out, map[string]any{
			"resource": order.Resource, "from": from, "to": to, "state": m.addresses[0].State,
			"moved": m.arrived(), "already_there": already, "troubles": []string{}, "addresses": a.Result.Addresses,
		})
		if err != nil || m.arrived() {
			return err
		}
	}
	switch {
	case !m.arrived() && a.Result.Problem != "":
		return errors.New(a.Result.Problem)
	case !m.arrived():
		return fmt.Errorf("%s has not moved: its clients go to %s; 'ha explain %[1]s' shows why", order.Resource, orNone(to))
	case already:
		fmt.Fprintf(out, "%s already serves the clients of %s\n", order.Node, order.Resource)
	default:
		fmt.Fprintf(out, "%s moved from %s to %s, which now holds %s\n", order.Resource, orNone(from), orNone(to), m.names())
	}
	for _, r := range m.addresses {
		if r.Takeover != cluster.TakeoverVRRP {
			fmt.Fprintf(out, "%s stays there until it has to leave, or 'ha resource clear %[1]s'\n", r.ID)
		}
	}
	return nil
}

// await returns when the cluster has done what it can for the move.
func (m *addressMove) await(ctx context.Context, limit time.Duration) error {
	wait := func(limit time.Duration, done func(*client.Status) bool) error {
		return waitStatus(ctx, limit, func(s *client.Status) bool { return s.Index >= m.index && (!m.read(s) || done(s)) })
	}
	isPending := func(x client.Move) bool { return slices.Contains(m.result.Addresses, x.Resource) }
	if err := wait(limit, func(s *client.Status) bool { return !slices.ContainsFunc(s.Moves, isPending) }); err != nil {
		return err
	}
	if m.addresses != nil && m.result.Problem == "" && !m.result.Unchanged {
		// The former holder is awaited as a backup, so that the next command of a script finds a spare.
		_ = wait(min(limit, electionTime), func(*client.Status) bool { return m.arrived() && m.hasBackups() }) // the caller checks arrived
	}
	if m.addresses == nil {
		return errRemoved
	}
	return nil
}

// read takes the addresses from a status, and reports whether all are still configured.
func (m *addressMove) read(s *client.Status) bool {
	m.addresses = nil
	for _, id := range m.result.Addresses {
		r := status.Find(s.Resources, id)
		if r == nil {
			m.addresses = nil
			return false
		}
		m.addresses = append(m.addresses, r)
	}
	return true
}

func (m *addressMove) holders() []string {
	all := client.Resource{}
	for _, r := range m.addresses {
		all.Members = append(all.Members, *r)
	}
	return runsOn(&all)
}

// arrived reports whether each address is up on one node that the order allows.
func (m *addressMove) arrived() bool {
	for _, r := range m.addresses {
		on := runsOn(r)
		if len(on) != 1 || !allRunning(r) {
			return false
		}
		hasLeft := m.order.Node == "" && !slices.Contains(m.result.From, on[0])
		if on[0] != m.order.Node && !hasLeft {
			return false
		}
	}
	return true
}

// hasBackups reports whether the former holders of the VRRP addresses take part in their elections again.
func (m *addressMove) hasBackups() bool {
	for _, r := range m.addresses {
		speakers := slices.Concat(runsOn(r), r.Backups)
		isAbsent := func(node string) bool { return !slices.Contains(speakers, node) }
		if r.Takeover == cluster.TakeoverVRRP && slices.ContainsFunc(m.result.From, isAbsent) {
			return false
		}
	}
	return true
}

// names lists the addresses by their IPs.
func (m *addressMove) names() string {
	var names []string
	for _, r := range m.addresses {
		name := r.Address
		if name == "" { // another agent than ha:ip
			name = r.ID
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

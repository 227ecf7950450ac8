// Package migrate hands running services from Pacemaker to ha and back. It runs in the command line
// on one node, where it calls Pacemaker's tools and the daemon's API. Package steps has the order,
// and package host what each daemon does.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/host/cadence"
)

// Migration is one command's view of the cluster.
type Migration struct {
	api    *client.Client
	local  string
	nodes  []string
	record client.HandoverRecord // the newest
	state  *cluster.State        // when the command began
}

// Open reads the progress from all nodes. A killed command may have written it to only some.
func Open(ctx context.Context, api *client.Client) (*Migration, error) {
	status, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}
	m := &Migration{api: api, local: status.Node}
	for _, n := range status.Nodes {
		m.nodes = append(m.nodes, n.Name)
	}
	views, unreachable := m.askAll(ctx, host.Look)
	if err := m.readProgress(slices.DeleteFunc(views, func(v *client.HandoverView) bool { return v == nil })); err != nil {
		return nil, errors.Join(unreachable, err)
	}
	if unreachable != nil {
		return nil, fmt.Errorf("a migration needs ha to run on all nodes: %w%s", unreachable, byHand(m.Phase(), status.Quorate))
	}
	if m.state, err = api.State(ctx); err != nil {
		return nil, err
	}
	if m.state.FormatInUse() < cluster.FormatParking {
		return nil, errors.New("the upgrade of ha is unfinished: complete it first")
	}
	return m, nil
}

func (m *Migration) readProgress(views []*client.HandoverView) error {
	for _, v := range views {
		if v.Record.Serial > m.record.Serial {
			m.record = v.Record
		}
	}
	if !slices.ContainsFunc(views, func(v *client.HandoverView) bool { return steps.Phase(v.Record.Phase).Unfinished() }) {
		return nil
	}
	actual, err := actualPhase(m.record, views...)
	m.record.Phase = string(actual)
	return err
}

// byHand says how to resume the manager with the current records while a host is lost. The
// confirmation comes first, because ha does not stop while a fencing is open.
func byHand(p steps.Phase, quorate bool) string {
	confirm := "ha fence confirm HOST    # unless it has been fenced"
	if !quorate {
		confirm = "ha quorum force"
	}
	first := `
If the host does not return soon, make sure that it is off, and run:
  here:          ` + confirm
	switch {
	case !p.Unfinished():
		return ""
	case p.WithHA():
		return first + `
  on each node:  systemctl stop pacemaker
  here:          ha maintenance off
Once the host is back, run 'ha migrate start'.`
	}
	return first + `
  on each node:  systemctl disable --now ha
  here:          crm_attribute --name maintenance-mode --delete
  here:          stonith_admin --confirm HOST
Once the host is back, run 'systemctl start ha' on each node, and 'ha migrate back'.`
}

// Phase returns the progress.
func (m *Migration) Phase() steps.Phase { return steps.Phase(m.record.Phase) }

// Options are those of one run.
type Options struct {
	AcceptDifferences bool // of the import
	Force             bool // continue even if the new manager would start, stop or move something
	Say               func(line string)
}

// Run goes to the goal, which is steps.Migrated or steps.Returned.
func (m *Migration) Run(ctx context.Context, goal steps.Phase, o Options) error {
	m.record.Accepted = o.AcceptDifferences || m.record.Accepted && m.Phase() == steps.Loading
	if err := steps.Run(&run{m, o, ctx}, m.Phase(), goal); err != nil || goal == steps.Migrated {
		return err
	}
	o.Say("disable and stop ha")
	var errs error
	for _, node := range m.nodes {
		if node != m.local { // its daemon passes the requests on
			_, err := m.ask(ctx, node, host.Retire)
			errs = errors.Join(errs, err)
		}
	}
	_, err := m.ask(ctx, m.local, host.Retire)
	if errs = errors.Join(errs, err); errs != nil {
		return fmt.Errorf("%w\nPacemaker manages the services; run 'systemctl disable --now ha' on every node", errs)
	}
	_, err = host.Run(ctx, "systemctl", "stop", "ha.service") // waits: the status of a stopping cluster would alarm the user
	return err
}

func (m *Migration) ask(ctx context.Context, node, action string) (*client.HandoverView, error) {
	ctx, cancel := context.WithTimeout(ctx, patiently)
	defer cancel()
	v, err := m.api.AskHost(ctx, node, client.HostQuestion{Handover: &client.HandoverQuestion{Do: action, Record: m.record}})
	if err == nil && v.Handover == nil {
		err = fmt.Errorf("%s runs an older version of ha", node)
	}
	return v.Handover, err
}

// askAll asks all nodes at once, and returns their answers in the order of m.nodes.
func (m *Migration) askAll(ctx context.Context, action string) ([]*client.HandoverView, error) {
	views, errs := make([]*client.HandoverView, len(m.nodes)), make([]error, len(m.nodes))
	var asking sync.WaitGroup
	for i, node := range m.nodes {
		asking.Go(func() { views[i], errs[i] = m.ask(ctx, node, action) })
	}
	asking.Wait()
	return views, errors.Join(errs...)
}

// The limits of waiting in a check, and in a step.
const (
	briefly   = 20 * time.Second
	patiently = 5 * time.Minute
)

// await returns the last error of a condition that is not met in time.
func await(ctx context.Context, limit time.Duration, condition func() error) error {
	for deadline := time.Now().Add(limit); ; cadence.Sleep(ctx, 500*time.Millisecond) {
		if err := condition(); err == nil || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
	}
}

// awaitPacemaker returns the CIB once Pacemaker is idle on all nodes.
func (m *Migration) awaitPacemaker(ctx context.Context, limit time.Duration) (s *snapshot, err error) {
	err = await(ctx, limit, func() (err error) {
		if s, err = queryCIB(ctx); err != nil {
			return err
		}
		return s.idle(ctx, m.nodes)
	})
	return s, err
}

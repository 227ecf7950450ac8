package units

import (
	"context"
	"errors"
	"fmt"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// This file answers the questions about a Compose project, which takes the place of a unit.

// projectTime bounds an inspection. That runs Compose several times, which takes seconds each on a small host.
const projectTime = 2 * time.Minute

// inspectProject describes a project as a unit that is installed on every node.
func (u *Units) inspectProject(ctx context.Context, q *client.UnitQuestion) (systemd.State, *client.ProjectFacts, error) {
	found := u.o.Runner.Projects().Survey(ctx, q.Name, q.FindData)
	s := systemd.State{
		Loaded: true, Static: true, Active: found.IsActive, Listens: found.Listens, ListensUDP: found.ListensUDP,
		StartTimeout: cluster.DefaultTimeout(cluster.ComposeAgent, "start"),
	}
	err := s.AddListeners(found.HostPIDs)
	if err == nil && q.FindData {
		found.Units, s.Enabled, err = u.o.Runner.Systemd().ComposeUnits(ctx, q.Name)
	}
	return s, &found.ProjectFacts, err
}

func (u *Units) moveVolumes(q *client.UnitQuestion) (*client.UnitFacts, error) {
	continues, err := u.o.Runner.Projects().MoveVolumes(q.Name, *q.Move)
	return &client.UnitFacts{Project: &client.ProjectFacts{Busy: continues}}, err
}

// handOverProject gives a configured project to the cluster or, with Release, back to Docker.
func (u *Units) handOverProject(ctx context.Context, by string, q *client.UnitQuestion) (*client.UnitFacts, error) {
	state, _ := u.o.Daemon.State()
	r := builtin.ProjectIn(&state.Config, q.Name)
	if r == nil {
		return nil, event.Refuse(cluster.RefusedNotFound, "no resource runs the Compose project in %.200q", q.Name)
	}
	text := fmt.Sprintf("%s keeps systemd from starting %s at boot on %s", by, r.ID, u.o.Node)
	if q.Release {
		text = fmt.Sprintf("%s hands %s back to Docker on %s", by, r.ID, u.o.Node)
	}
	if err := u.o.Announce(ctx, cluster.Event{Kind: "node", Text: text}); err != nil {
		return nil, err
	}
	if q.Release {
		active, err := u.o.Runner.Projects().Release(r.ID, q.Mounts)
		return &client.UnitFacts{Active: active}, err
	}
	failure := u.o.Runner.Projects().Claim(r.ID)
	for _, unit := range builtin.ComposeSpecOf(&state.Config, r).Units {
		if u.o.Runner.Systemd().Enabled(ctx, unit) {
			failure = errors.Join(failure, systemd.Claim(ctx, unit))
		}
	}
	return &client.UnitFacts{}, failure
}

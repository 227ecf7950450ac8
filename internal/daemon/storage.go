package daemon

import (
	"context"
	"errors"
	"fmt"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/host/cadence"
)

// watchStorage keeps the inspections of this node's mounts and data directories current.
func (l *life) watchStorage() {
	ctx, cancel := l.context()
	defer cancel()
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(plugin.ReportPause):
		}
		if l.runner.Storage().Refresh(ctx) {
			wake(l.reportNow)
			wake(l.inspectNow)
		}
	}
}

// findData answers the part of a question that concerns a unit's data.
func (l *life) findData(ctx context.Context, q *client.UnitQuestion, facts *client.UnitFacts) error {
	if !q.FindData {
		return nil
	}
	if err := l.runner.Storage().Survey(ctx, q.Name, q.Data, facts); err != nil {
		return fmt.Errorf("look for the data of %s: %w", q.Name, err)
	}
	ask := func(node string, q client.DiskQuestion) (*client.DiskAnswer, error) {
		view, err := l.d.AskHost(ctx, node, client.HostQuestion{Disk: &q})
		if err != nil {
			return nil, err
		}
		if view.Disk == nil {
			return nil, errors.New("an older version of ha runs, which cannot test a disk; upgrade it first")
		}
		return view.Disk, nil
	}
	for i := range facts.Data {
		if p := &facts.Data[i]; p.Disk && p.Resource == "" && p.Problem == "" && len(q.SharedWith) > 0 {
			l.runner.Storage().Prove(ctx, p, q.SharedWith, ask)
		}
	}
	return nil
}

func (d *Daemon) answerDisk(ctx context.Context, q *client.DiskQuestion) (*client.DiskAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	l := d.life.Load()
	if l == nil {
		return nil, errors.New("it is not taking part in the cluster just now")
	}
	return l.runner.Storage().Answer(ctx, *q)
}

package storage

import (
	"context"
	"errors"
	"fmt"

	"linuxha/client"
)

// AskHost puts a question to the daemon of a node.
type AskHost func(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error)

// FindData answers the part of a question that concerns a unit's data.
func (i *Inspector) FindData(ctx context.Context, q *client.UnitQuestion, facts *client.UnitFacts, askHost AskHost) error {
	if !q.FindData {
		return nil
	}
	if err := i.Survey(ctx, q.Name, q.Data, facts); err != nil {
		return fmt.Errorf("look for the data of %s: %w", q.Name, err)
	}
	ask := func(node string, q client.DiskQuestion) (*client.DiskAnswer, error) {
		view, err := askHost(ctx, node, client.HostQuestion{Disk: &q})
		if err != nil {
			return nil, err
		}
		if view.Disk == nil {
			return nil, errors.New("an older version of ha runs, which cannot test a disk; upgrade it first")
		}
		return view.Disk, nil
	}
	for n := range facts.Data {
		if p := &facts.Data[n]; p.Disk && p.Resource == "" && p.Problem == "" && len(q.SharedWith) > 0 {
			i.Prove(ctx, p, q.SharedWith, ask)
		}
	}
	return nil
}

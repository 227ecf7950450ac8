package agent

import (
	"context"
	"slices"

	"linuxha/internal/agent/container"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// WantedImage is a container of the running configuration.
type WantedImage struct {
	Use    cluster.AgentUse
	InUse  string // its image on this node, which is the former one during a rollout
	Pull   bool   // this node may run it
	Proven bool   // the configured image has served for a while
}

func (r *Runner) containers() *container.Agent {
	return r.builtins[cluster.ContainerAgent].(*container.Agent)
}

// KeepImages has the images pulled in the background, and reports which ones are here.
func (r *Runner) KeepImages(ctx context.Context, images []WantedImage) (reports []cluster.ImageReport) {
	var wanted []container.Wanted
	for _, w := range images {
		op, err := plugin.OperationOf(w.Use, "prepare")
		if err != nil {
			op.Params = w.Use.Params
		}
		wanted = append(wanted, container.Wanted{Operation: op, Unreadable: err, InUse: w.InUse, Pull: w.Pull, Proven: w.Proven})
	}
	return r.containers().Keep(ctx, wanted)
}

// PullEnded signals that KeepImages has something new to report.
func (r *Runner) PullEnded() <-chan struct{} { return r.containers().PullEnded() }

// ResolveImages answers the uses that ask for the digest of a tag.
func (r *Runner) ResolveImages(ctx context.Context, uses []cluster.AgentUse) (answers []cluster.ImageAnswer) {
	var ops []event.Operation
	for _, use := range uses {
		if op, err := plugin.OperationOf(use, "prepare"); err != nil {
			answers = append(answers, cluster.ImageAnswer{Resource: use.Resource, Problem: err.Error()})
		} else {
			ops = append(ops, op)
		}
	}
	return slices.Concat(answers, r.containers().Resolve(ctx, ops))
}

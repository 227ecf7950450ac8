package container

import (
	"cmp"
	"context"
	"slices"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
)

// imagePause is the least time between two rounds of keepImages.
const imagePause = 100 * time.Millisecond

// Duties implements plugin.Feature. A hung podman or file system must not delay a shutdown.
func (a *Agent) Duties() plugin.Duties {
	return plugin.Duties{Detached: []plugin.Task{a.keepImages}}
}

// keepImages has this node pull the images of the configured containers, and tells the cluster
// which ones it has. The scheduler starts a container only after that.
func (a *Agent) keepImages(ctx context.Context) {
	var uses []config.Use
	var revision uint64
	var serving servingSince
	for ctx.Err() == nil {
		changed := a.daemon.Changed()
		state, local := a.daemon.State()
		if state.Revision != revision {
			revision, uses = state.Revision, containerUses(&state.Config)
		}
		if m := state.Member(local.Node); m != nil && m.State == cluster.NodeOnline && !state.IsWitness(m) {
			wanted := wantedImages(state, m.Name, uses)
			serving = serving.markProven(state, wanted, time.Now())
			reports := a.keep(ctx, wanted)
			submitted := a.daemon.Report(ctx, state, m.SetImages(reports))
			if submitted && slices.ContainsFunc(reports, func(r cluster.ImageReport) bool { return r.Problem != "" }) {
				a.daemon.Wake(plugin.Spares) // 'ha wait' ends with this report, and 'ha check' comes next
			}
		}
		var recheck <-chan time.Time
		if len(uses) > 0 {
			recheck = cadence.Next(plugin.ReportPause)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-a.images.PullEnded():
		case <-recheck:
		}
		time.Sleep(imagePause)
	}
}

func containerUses(cfg *cluster.Config) []config.Use {
	if len(cfg.Containers()) == 0 {
		return nil
	}
	return slices.DeleteFunc(config.Uses(cfg), func(u config.Use) bool { return u.Agent != cluster.ContainerAgent })
}

func wantedImages(s *cluster.State, node string, uses []config.Use) (wanted []Wanted) {
	for _, use := range uses {
		op, err := plugin.OperationOf(use.AgentUse, "prepare")
		if err != nil {
			op.Params = use.Params
		}
		inUse := s.ImageOn(s.Config.FindResource(use.Resource), node)
		wanted = append(wanted, Wanted{Operation: op, Unreadable: err, InUse: inUse, Pull: use.MayRun(node)})
	}
	return wanted
}

// provenAfter is how long an image must serve without interruption to count as good.
const provenAfter = time.Minute

type containerVersion struct{ resource, image string }

// servingSince is when each version began to serve, on any node.
type servingSince map[containerVersion]time.Time

// markProven marks the images that have served long enough, and returns the times for the next call.
func (since servingSince) markProven(s *cluster.State, wanted []Wanted, now time.Time) servingSince {
	next := servingSince{}
	for i, w := range wanted {
		v := containerVersion{w.Resource, w.InUse}
		if s.Rollout(v.resource) == nil && slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return s.ServesAll(&m, []string{v.resource}) }) {
			next[v] = cmp.Or(since[v], now)
			wanted[i].Proven = now.Sub(next[v]) >= provenAfter
		}
	}
	return next
}

// ResolveImages answers the uses that ask for the digest of a tag.
func (a *Agent) ResolveImages(ctx context.Context, uses []cluster.AgentUse) (answers []cluster.ImageAnswer) {
	var ops []event.Operation
	for _, use := range uses {
		if op, err := plugin.OperationOf(use, "prepare"); err != nil {
			answers = append(answers, cluster.ImageAnswer{Resource: use.Resource, Problem: err.Error()})
		} else {
			ops = append(ops, op)
		}
	}
	return slices.Concat(answers, a.resolveAll(ctx, ops))
}

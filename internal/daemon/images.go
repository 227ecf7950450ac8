package daemon

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/cadence"
)

// imagePause is the least time between two rounds of keepImages.
const imagePause = 100 * time.Millisecond

// keepImages has this node pull the images of the configured containers, and tells the cluster
// which ones it has. The scheduler starts a container only after that.
func (l *life) keepImages() {
	ctx, cancel := l.context()
	defer cancel()
	var uses []config.Use
	var revision uint64
	var serving servingSince
	for ctx.Err() == nil {
		changed := l.d.Changed()
		state, _ := l.d.State()
		if state.Revision != revision {
			revision, uses = state.Revision, containerUses(&state.Config)
		}
		if m := state.Member(l.d.settings.Node); m != nil && m.State == cluster.NodeOnline && !state.IsWitness(m) {
			wanted := wantedImages(state, m.Name, uses)
			serving = serving.markProven(state, wanted, time.Now())
			reports := l.runner.KeepImages(ctx, wanted)
			submitted := l.d.Report(ctx, state, m.SetImages(reports))
			if submitted && slices.ContainsFunc(reports, func(r cluster.ImageReport) bool { return r.Problem != "" }) {
				wake(l.inspectNow) // 'ha wait' ends with this report, and 'ha check' comes next
			}
		}
		var recheck <-chan time.Time
		if len(uses) > 0 {
			recheck = cadence.Next(plugin.ReportPause)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-l.runner.PullEnded():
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

func wantedImages(s *cluster.State, node string, uses []config.Use) (wanted []agent.WantedImage) {
	for _, use := range uses {
		wanted = append(wanted, agent.WantedImage{Use: use.AgentUse, InUse: s.ImageOn(s.Config.FindResource(use.Resource), node), Pull: use.MayRun(node)})
	}
	return wanted
}

// provenAfter is how long an image must serve without interruption to count as good.
const provenAfter = time.Minute

type containerVersion struct{ resource, image string }

// servingSince is when each version began to serve, on any node.
type servingSince map[containerVersion]time.Time

// markProven marks the images that have served long enough, and returns the times for the next call.
func (since servingSince) markProven(s *cluster.State, wanted []agent.WantedImage, now time.Time) servingSince {
	next := servingSince{}
	for i, w := range wanted {
		v := containerVersion{w.Use.Resource, w.InUse}
		if s.Rollout(v.resource) == nil && slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return s.ServesAll(&m, []string{v.resource}) }) {
			next[v] = cmp.Or(since[v], now)
			wanted[i].Proven = now.Sub(next[v]) >= provenAfter
		}
	}
	return next
}

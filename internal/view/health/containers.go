package health

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// findIncompleteUpdates finds the rollouts and rolling restarts that cannot go on.
func findIncompleteUpdates(f *facts) []problem {
	_, replacements := awaitedReplacements(f)
	out := append(findWaitingRestarts(f), replacements...)
	for _, x := range f.State.Rollouts {
		r := f.State.Config.FindResource(x.Resource)
		p := problem{object: r.ID, resource: r.ID}
		if x.Halted != "" {
			p.text = fmt.Sprintf("the update of %s has halted, and the remaining nodes keep the former version: %s", r.ID, x.Halted)
			p.hint = fmt.Sprintf("go back with 'ha config rollback', or fix the cause and run 'ha resource cleanup %s' and 'ha resource restart %[1]s'", f.State.Agreed().ServiceOf(r.ID).ID)
		}
		nodes, reports := f.State.ImageReports(r)
		for i, report := range reports {
			if p.text == "" && report.Problem != "" && x.Holds(nodes[i]) && f.State.Presence(f.State.Member(nodes[i]), r.ID) != cluster.Absent {
				p.text = fmt.Sprintf("%s keeps running its former version, because %s lacks %s: %s", r.ID, nodes[i], cluster.ShortImage(report.Image), report.Problem)
				p.hint = "the update continues when the image is there; 'ha config rollback' cancels it"
			}
		}
		if p.text == "" && len(x.Held) > 0 && f.State.UpdatePaused(r) {
			p.text = fmt.Sprintf("%s keeps its former version, because it is unmanaged or in maintenance on a node", r.ID)
			p.hint = "the update continues when the cluster manages all its instances again"
		}
		if x.Waits != "" {
			p.text = fmt.Sprintf("the update of %s waits: %s", r.ID, x.Waits)
			p.hint = fmt.Sprintf("it continues when that has changed; 'ha config rollback' cancels it; "+
				"to accept downtime, run 'ha resource stop %s', 'ha wait' and 'ha resource start %[1]s'", f.serviceOf(r.ID))
		}
		if p.text != "" {
			out = append(out, p)
		}
	}
	return out
}

// findAwaitedPulls finds the updates that wait for an image. A new container is reported as down instead.
func findAwaitedPulls(f *facts) (out []problem) {
	out, _ = awaitedReplacements(f)
	for _, x := range f.State.Rollouts {
		r := f.State.Config.FindResource(x.Resource)
		nodes, reports := f.State.ImageReports(r)
		var pulling []string
		for i, report := range reports {
			if report.Pending() {
				pulling = append(pulling, nodes[i])
			}
		}
		out = append(out, when(f.active() && len(x.Held) > 0 && pulling != nil, problem{
			object: r.ID, resource: r.ID,
			text: fmt.Sprintf("%s pulling %s for the update of %s", subject(pulling, "is", "are"), cluster.ShortImage(r.Image()), r.ID),
			hint: "if this lasts, check the registry; 'ha config rollback' cancels the update",
		})...)
	}
	return out
}

// missingImage explains why a container of a service cannot start for lack of its image, or returns "".
func (c *causes) missingImage(service string) string {
	for _, r := range c.State.Config.Containers() {
		if c.serviceOf(r.ID) != service {
			continue
		}
		nodes, reports := c.State.ImageReports(r)
		x := c.State.Rollout(r.ID)
		if len(nodes) == 0 || x != nil && !x.New || x == nil && slices.ContainsFunc(reports, func(r cluster.ImageReport) bool { return r.Present }) {
			continue
		}
		if i := slices.IndexFunc(reports, cluster.ImageReport.Pending); i >= 0 {
			return fmt.Sprintf("%s is pulling %s", nodes[i], cluster.ShortImage(reports[i].Image))
		}
		return fmt.Sprintf("no node has the image of %s (%s: %s)", r.ID, nodes[0], reports[0].Problem)
	}
	return ""
}

// usualWait is how long a turn may wait for the probes of the instance that was restarted before.
const usualWait = 5 * time.Second

func findWaitingRestarts(f *facts) (out []problem) {
	for _, x := range f.State.Restarts {
		waited := f.Time.Sub(x.Until) + x.Limit
		cancel := "ha resource start " + x.Resource
		if v := f.State.Agreed().ServiceOf(x.Resource); v != nil && cluster.HoldsFormer(f.State, v, x.Node) {
			cancel = "ha config rollback"
		}
		out = append(out, when(x.Waits != "" && waited > usualWait, problem{
			object: x.Resource, resource: x.Resource,
			text: fmt.Sprintf("the restart of %s waits: %s", x.Resource, x.Waits),
			hint: fmt.Sprintf("it continues when that has changed; '%s' cancels it", cancel),
		})...)
	}
	return out
}

package forecast

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/policy/portprobe"
	"linuxha/internal/view/readiness"
	"linuxha/internal/view/status"
)

// How long a drill watches its service after the takeover: by default, and at most.
const (
	drillWatch   = 30 * time.Second
	longestWatch = time.Hour
)

// Drill returns what a drill would do, or refuses one that would not succeed. It changes nothing.
func (f *Forecaster) Drill(ctx context.Context, q client.DrillRequest) (plan *client.DrillPlan, no error) {
	if stalled := f.daemon.View().StalledDisks(); len(stalled) > 0 {
		return nil, event.Refuse(cluster.RefusedConflict, "no drill while the state disk of %s is stalled or has failed; see 'ha status'", stalled[0])
	}
	f.awaitProbes(ctx, q.Service)
	err := f.With(ctx, AskDevices, func(facts readiness.Facts) { plan, no = PlanDrill(facts, q) })
	return plan, cmp.Or(err, no, ctx.Err())
}

// PlanDrill plans or refuses a drill by the given facts. It does no I/O.
func PlanDrill(facts readiness.Facts, q client.DrillRequest) (*client.DrillPlan, error) {
	state := facts.State
	v := drilled(state, q.Service)
	at := slices.Index(state.Agreed().Services(), v)
	switch open := state.OpenDrill(); {
	case at < 0:
		return nil, event.Refuse(cluster.RefusedNotFound, "there is no service %.60q: 'ha ready' lists them", q.Service)
	case v.VRRP && state.FormatInUse() < cluster.FormatProbes:
		return nil, event.Refuse(cluster.RefusedInvalid, "no drill of %s: a node runs an older version of ha; upgrade it, or run 'ha resource ban %[1]s NODE --for 1m' for its holder", v.ID)
	case state.FormatInUse() < cluster.FormatChronicle:
		return nil, event.Refuse(cluster.RefusedConflict, cluster.NoChronicle)
	case q.Watch < 0 || q.Watch > longestWatch:
		return nil, event.Refuse(cluster.RefusedInvalid, "a drill can watch its service for up to %v, not for %v", longestWatch, q.Watch)
	case open != nil:
		return nil, event.Refuse(cluster.RefusedConflict, "a drill of %s is in progress: wait until it has ended", cluster.ServiceName(state, open.Service))
	}
	name := cluster.ServiceName(state, v.ID)
	if is := Services(status.Of(state, &event.Local{Quorate: true}, facts.Now))[at].State; is != report.Serving {
		return nil, event.Refuse(cluster.RefusedConflict, "no drill of %s: it is %s", name, is)
	}
	for _, m := range state.Members {
		if m.State != cluster.NodeOnline && !m.Off() {
			return nil, event.Refuse(cluster.RefusedConflict, "no drill while %s is %s", m.Name, m.State)
		}
	}
	model := readiness.New(facts)
	d, effects, afterwards, err := model.Drill(v, q.Fence)
	if err != nil {
		return nil, event.Refuse(cluster.RefusedUnsafe, "no drill of %s: %v", name, err)
	}
	if r := portprobe.HealthPortsAfter(state, &d); r.Verdict == portprobe.Closed {
		return nil, event.Refuse(cluster.RefusedUnsafe, "no drill of %s: on %s, health %s; see 'ha status'", name, d.To, r.Text)
	}
	if err := addObserver(state, &d); err != nil {
		return nil, err
	}
	if d.Watch = q.Watch; q.Watch == 0 && state.FormatInUse() >= cluster.FormatDrillWatch {
		d.Watch = drillWatch
	}
	if no := state.TooNew(&cluster.Command{Drill: &d}); no != nil {
		return nil, event.Refuse(no.Kind, "%s", no.Text)
	}
	if why := ops.GuardDrill(state, d, facts.Now); why != "" {
		return nil, event.Refuse(cluster.RefusedUnsafe, "no drill of %s: %s; run 'ha wait', then try again", name, why)
	}
	var consequences []string
	for _, e := range slices.Concat(effects, afterwards) {
		consequences = append(consequences, fmt.Sprint(e.Service, e.Outcome, e.To))
	}
	slices.Sort(consequences)
	plan := &client.DrillPlan{Drill: d, Effects: effects, Afterwards: afterwards, Consent: fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, d.From, d.Fence, consequences)))}
	if q.Fence && model.OnlyWatchdogFences(d.From) {
		plan.Risk = fmt.Sprintf("A fencing cannot be undone. %s has no fence device, so it resets itself, and the others wait for its watchdog.", d.From)
	} else if q.Fence {
		plan.Risk = fmt.Sprintf("A fencing cannot be undone. If the device fails, these services stay down until you have powered %s off manually.", d.From)
		if proof, _ := state.ProvenFencing(d.From); proof == nil {
			plan.Risk += fmt.Sprintf("\nIt has never fenced %s with these settings. To test that without downtime: ha node standby %[1]s; ha fence %[1]s", d.From)
		}
	}
	if loss := model.IfFenced(d.From); report.Fails(loss.On(v.ID)) {
		plan.Risk = fmt.Sprintf("This tests only a switchover. If %s fails, %s is not recovered: %s.", d.From, name, loss.On(v.ID).Why)
	} else if id := state.Agreed().BlockOf(v); !q.Fence && state.Spares(d.From, id) {
		plan.Risk = fmt.Sprintf("This tests a switchover. To test promote_after = %q too, cut the power of %s.", state.Agreed().PromoteAfter(id), d.From)
	}
	for _, warning := range ops.DrillSlotWarnings(state, facts.Replicas, effects) {
		plan.Risk = strings.TrimSpace(plan.Risk + "\nWarning: " + warning + ".")
	}
	if q.Consent != "" && q.Consent != plan.Consent {
		return nil, event.Refuse(cluster.RefusedConflict, "the cluster has changed since the plan was shown: run the drill again")
	}
	return plan, nil
}

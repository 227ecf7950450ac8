package health

import (
	"fmt"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

// findCircularOrders reports cycles that an older version has accepted.
func findCircularOrders(f *facts) (out []problem) {
	for _, p := range config.CheckOrders(&f.State.Config) {
		out = append(out, problem{text: p.At + ": " + p.Text, hint: p.Hint})
	}
	for _, p := range config.CheckOptionalOrders(&f.State.Config) {
		out = append(out, problem{severity: warning, text: p.At + ": " + p.Text, hint: p.Hint})
	}
	return out
}

func findMaintenance(f *facts) []problem {
	return when(f.State.Config.At(f.Time).Cluster().Maintenance, problem{
		text: "maintenance mode: no resource is managed", fix: readiness.MendHold(cluster.Hold{Kind: cluster.HoldMaintenance}),
	})
}

func findStopAll(f *facts) []problem {
	return when(f.State.Config.At(f.Time).Cluster().StopAll, problem{text: "all resources are stopped by stop_all_resources"})
}

func findUnconfirmed(f *facts) []problem {
	if f.Trial == nil {
		return nil
	}
	return []problem{{
		text: fmt.Sprintf("the unconfirmed change by %s will be rolled back %s", f.Trial.By, f.due(f.Trial.Until)),
		hint: "to keep it: ha config confirm; to roll it back now: ha config rollback", fix: command("ha config confirm"),
	}}
}

func (f *facts) due(until time.Time) string {
	if left := until.Sub(f.Time).Round(time.Second); left > 0 {
		return "in " + left.String()
	}
	return "as soon as a leader can do it"
}

func (f *facts) override(h cluster.Deadline) problem {
	return problem{
		object: h.Resource + h.Node, resource: h.Resource, text: h.Hold.String() + " ends " + f.due(h.Until),
		hint: "to end it now: " + h.Undo(), fix: readiness.MendHold(h.Hold),
	}
}

// findBans reports every ban, because bans are easily forgotten.
func findBans(f *facts) (out []problem) {
	for _, h := range f.Holds {
		if h.Kind != cluster.HoldBan {
			continue
		}
		p := f.override(h)
		if p.object = h.Resource; h.Until.IsZero() {
			p.text = h.Resource + " is banned from " + h.Node
		}
		out = append(out, p)
	}
	return out
}

func findDeadlines(f *facts) (out []problem) {
	for _, h := range f.Holds {
		if h.Kind != cluster.HoldBan && !h.Until.IsZero() {
			p := f.override(h)
			p.checkCode = string(h.Kind)
			out = append(out, p)
		}
	}
	return out
}

func findConditions(f *facts) (out []problem) {
	for _, p := range config.OnCondition(&f.State.Config) {
		out = append(out, problem{text: p.At + ": " + p.Text + "; the safest value applies", hint: p.Hint})
	}
	return out
}

// findUnsupported reports what an administrator could rely on and the cluster ignores, such as a
// bundle. Blocks with the same finding share one problem.
func findUnsupported(f *facts) (out []problem) {
	findings := config.Unacted(&f.State.Config)
	blocks := map[string][]string{}
	for _, p := range findings {
		blocks[p.Text] = append(blocks[p.Text], p.At)
	}
	for _, p := range findings {
		if names := blocks[p.Text]; names != nil {
			out = append(out, problem{text: strings.Join(names, ", ") + ": " + p.Text, hint: p.Hint})
			delete(blocks, p.Text)
		}
	}
	return out
}

func findFailingAlerts(f *facts) (out []problem) {
	for _, d := range f.State.Config.Destinations() {
		if why := f.State.Outbox.Delivery(d.ID).Error; why != "" {
			out = append(out, problem{object: d.ID, text: fmt.Sprintf("alert %s is not delivered: %s", d.ID, why), hint: "fix that, then run: ha alert test " + d.Alert.ID})
		}
	}
	return out
}

func findWaitingAlerts(f *facts) []problem {
	return when(len(f.State.Config.Alerts) > 0 && f.State.FormatInUse() < cluster.FormatAlerts, problem{
		text: "no alerts are sent until every node runs a version of ha that supports them", hint: "upgrade the other nodes",
	})
}

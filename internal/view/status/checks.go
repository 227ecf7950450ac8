package status

import (
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// checkGrid collects the results of a primitive's checks, with one row for each key.
type checkGrid struct {
	keys  []string
	rows  []client.CheckStatus
	named map[string]int
}

func (g *checkGrid) row(key, name string) *client.CheckStatus {
	if i := slices.Index(g.keys, key); i >= 0 {
		return &g.rows[i]
	}
	g.named[name]++
	if n := g.named[name]; n > 1 {
		name = fmt.Sprintf("%s (%d)", name, n)
	}
	g.keys, g.rows = append(g.keys, key), append(g.rows, client.CheckStatus{Name: name})
	return &g.rows[len(g.rows)-1]
}

// checks returns the state of each check of p, on each node where p is active or starting.
func (d *resourceReader) checks(p Primitive) []client.CheckStatus {
	configured := d.State.Config.ChecksOf(p.Configured)
	if len(configured) == 0 {
		return nil
	}
	grid := checkGrid{named: map[string]int{}}
	for _, c := range configured {
		grid.row(cluster.CheckKey(c), cluster.CheckName(c))
	}
	for n := range d.State.Members {
		m := &d.State.Members[n]
		instance, quiet := d.withoutFinding(p, m.Name)
		if quiet == "" {
			continue
		}
		checks := configured
		if d.State.Rollout(p.ID) != nil { // the node may still have the former checks
			checks = d.State.ChecksOn(m.Incarnation, d.Time)[p.ID].Checks
		}
		for _, c := range checks {
			if !c.AppliesTo(instance.Role == "promoted") {
				continue
			}
			key := cluster.CheckKey(c)
			result := d.checkResult(m, p.ID, key, len(checks))
			if result.State == "" || instance.Unknown {
				result = client.CheckResult{Node: m.Name, State: quiet}
			}
			row := grid.row(key, cluster.CheckName(c))
			if !slices.Contains(row.Results, result) { // equal checks run once
				row.Results = append(row.Results, result)
			}
		}
	}
	return grid.rows
}

// withoutFinding returns the instance of p on a node, and the state of its checks that report
// nothing. That is "" if there is no instance.
func (d *resourceReader) withoutFinding(p Primitive, node string) (client.Instance, client.CheckState) {
	n := slices.IndexFunc(p.On, func(i client.Instance) bool { return i.Node == node })
	if n < 0 {
		if slices.Contains(p.Starting, node) && !d.uncertain[node] {
			return client.Instance{}, client.CheckStarting
		}
		return client.Instance{}, ""
	}
	switch i := p.On[n]; {
	case !Describe(i).Runs():
		return i, client.CheckUnknown
	case p.Maintenance, d.unmonitored[node]: // only the checks that fail keep running
		return i, client.CheckPaused
	default:
		return i, client.CheckPassing
	}
}

var checkStates = map[cluster.CheckState]client.CheckState{
	cluster.CheckWarns:    client.CheckWarning,
	cluster.CheckStarting: client.CheckStarting,
	cluster.CheckFailed:   client.CheckFailing,
}

// checkResult returns what m has reported of one of several checks. It has no state if that is nothing.
func (d *resourceReader) checkResult(m *cluster.Member, id, key string, checks int) client.CheckResult {
	report, finding := cluster.ReportedChecks(d.State, m, id), cluster.CheckFinding(d.State, m, id, key)
	result := client.CheckResult{Node: m.Name, State: checkStates[finding.State], Reason: finding.Reason}
	switch {
	case finding.State == "":
	case report.Results == nil && checks > 1: // before format 18, the finding may be that of any check
		result.State = client.CheckUnknown
	case report.Result(key).Load:
		result.State = client.CheckOverloaded
	}
	return result
}

package fitness_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/testbed/golden"
)

var update = flag.Bool("update", false, "record the present answers in testdata")

var groundNames = map[fitness.Ground]string{
	fitness.DataStaysBehind: "DataStaysBehind",
	fitness.DiskHeld:        "DiskHeld",
	fitness.Busy:            "Busy",
	fitness.WouldNotStart:   "WouldNotStart",
	fitness.SpareFailed:     "SpareFailed",
	fitness.NoReplacement:   "NoReplacement",
	fitness.UnfitSuccessor:  "UnfitSuccessor",
}

func TestMayStop(t *testing.T) {
	golden.Cases(t, "testdata/may_stop.txt", *update, func(t *testing.T, situation []string) string {
		w, question := newWorld(t, situation)
		stop, next := w.readStop(question)
		stop.Before, stop.After = w.plan(w.s), w.plan(next)
		lines := []string{
			"plan without the stop: " + describePlan(stop.Before),
			"plan with the stop:    " + describePlan(stop.After),
		}
		objections := fitness.In(w.s).MayStop(stop)
		for _, o := range objections {
			lines = append(lines, fmt.Sprintf("no, %s (%s): %s", groundNames[o.Ground], o.Resource, o.Text))
		}
		if len(objections) == 0 {
			lines = append(lines, "yes")
		}
		return strings.Join(lines, "\n")
	})
}

// readStop returns the stop that a question names, and the state in which it has begun.
func (w *world) readStop(question []string) (fitness.Stop, *cluster.State) {
	node, verb, args := strings.TrimSuffix(question[0], "?"), question[1], question[2:]
	stop := fitness.Stop{Node: node}
	switch verb {
	case "standby":
		return stop, w.with(attribute(node, "standby", "true"))
	case "reboot":
		stop.Purpose = fitness.ToReboot
		return stop, w.with(attribute(node, "standby", "true"))
	case "ban":
		return stop, w.withBan(node, args[0])
	case "first-turn":
		stop.Purpose = fitness.ToRoll
	case "later-turn":
		stop.Purpose, stop.CanWait = fitness.ToRoll, true
	case "restart":
		stop.Purpose, stop.Expected = fitness.ToRestart, args[1:]
	case "interrupt":
		stop.Purpose = fitness.ToInterrupt
	default:
		w.Fatalf("unknown stop %q", verb)
	}
	stop.Service = w.s.Agreed().ServiceOf(args[0])
	return stop, w.withRestart(node, args[0], cluster.RestartStopping, stop.Purpose == fitness.ToRoll)
}

func (w *world) plan(s *cluster.State) *cluster.Plan {
	status := placement.Status(s, w.now)
	status.Quorate = true
	plan, err := scheduler.Schedule(placement.Config(s), status, w.now, scheduler.Options{})
	w.must(err)
	return plan
}

// describePlan lists the nodes of each primitive after a plan. A star marks a primary.
func describePlan(plan *cluster.Plan) string {
	var ids []string
	nodes := map[string][]string{}
	for _, p := range plan.Placements {
		if !slices.Contains(ids, p.Resource) {
			ids = append(ids, p.Resource)
		}
		for _, node := range cluster.NodesAfter(p) {
			if p.Role == settings.RolePromoted.String() {
				node += "*"
			}
			nodes[p.Resource] = append(nodes[p.Resource], node)
		}
	}
	var parts []string
	for _, id := range ids {
		if len(nodes[id]) == 0 {
			parts = append(parts, id+" nowhere")
		} else {
			parts = append(parts, id+" on "+strings.Join(slices.Sorted(slices.Values(nodes[id])), " "))
		}
	}
	return strings.Join(parts, ", ")
}

func TestDecideRecovery(t *testing.T) {
	golden.Cases(t, "testdata/decide_recovery.txt", *update, func(t *testing.T, situation []string) string {
		w, question := newWorld(t, situation)
		id, check, remarks := question[1], w.check(question[1], question[2]), question[3:]
		var lines []string
		for i := range w.s.Members {
			m := &w.s.Members[i]
			if cluster.CheckFinding(w.s, m, id, cluster.CheckKey(check)).Withdrawn() {
				decision := fitness.DecideRecovery(w.situation(m, id, check, remarks))
				lines = append(lines, m.Name+": "+describeDecision(decision))
			}
		}
		return strings.Join(lines, "\n")
	})
}

// situation returns what a node knows when one of its checks has failed.
func (w *world) situation(m *cluster.Member, id string, check cluster.Check, remarks []string) fitness.Situation {
	x := w.local
	x.Failure = fitness.Failure{
		Resource: id,
		Check:    cluster.CheckKey(check),
		Futile:   slices.Contains(remarks, "after-a-restart"),
		Relieved: slices.Contains(remarks, "after-a-resync-has-yielded"),
		Starting: slices.Contains(remarks, "during-its-start"),
		Insists:  check.OnFail == "restart",
		Answers:  cluster.ReportedChecks(w.s, m, id).Serves,
	}
	x.State, x.Now, x.Node = w.s, w.now, m.Name
	x.Invalid = m.Validation(id).State == cluster.ValidationFailed
	x.DiskFull = cluster.DiskIsFull(w.s, m, id)
	x.Episodes = x.Episodes.Next(w.s, w.now)
	x.Holders = func(string) []string { return w.holders }
	return x
}

func describeDecision(d fitness.Decision) string {
	switch {
	case d.Leave != "":
		return "leave it running: " + d.Leave
	case d.Tentative:
		return "recover, unless other nodes report the same failure soon"
	}
	return "recover at once"
}

package api

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/view/status"
)

// NodeAnswer is what a node says of uses of agents, or why it does not answer.
type NodeAnswer = forecast.NodeAnswer

// ask has the nodes look at what they may have to run, and returns what is wrong with
// that, or worth knowing. What a node that does not answer has, is not known.
func (s *server) ask(ctx context.Context, state *cluster.State, cfg *cluster.Config, uses []config.Use) []config.Problem {
	if len(uses) == 0 {
		return nil
	}
	var out []config.Problem
	silent := func(node, why string) {
		out = append(out, config.Problem{At: "node " + node, Remark: true, Text: why + ": it was not checked whether it can run these resources"})
	}
	questions := map[string][]cluster.AgentUse{}
	for i := range state.Members {
		m := &state.Members[i]
		switch {
		case state.IsWitness(m):
			continue
		case m.State != cluster.NodeOnline:
			silent(m.Name, "it is "+status.PacemakerState(m.State))
			continue
		}
		for j := range uses {
			if uses[j].MayRun(m.Name) {
				questions[m.Name] = append(questions[m.Name], uses[j].AgentUse)
			}
		}
	}
	said := map[string][]cluster.AgentProblem{}
	answers := s.CheckAgents(ctx, questions)
	var late []string
	zones := map[string]string{}
	for i := range state.Members { // in their order
		node := state.Members[i].Name
		answer, asked := answers[node]
		switch {
		case !asked:
		case errors.Is(answer.Err, context.DeadlineExceeded), errors.Is(answer.Err, os.ErrDeadlineExceeded):
			late = append(late, node)
			silent(node, "its checks timed out")
		case answer.Err != nil:
			silent(node, fmt.Sprintf("it does not respond (%v)", answer.Err))
		default:
			said[node], zones[node] = answer.Problems, answer.Zone
		}
	}
	return slices.Concat(config.Judge(uses, said), uncheckedDatabases(uses, late, said), config.CheckZones(cfg, zones), out)
}

// uncheckedDatabases refuses a new database unless every node has answered in time, since its creation
// waits for all. A change needs one answer, so that a hung node cannot prevent a repair.
func uncheckedDatabases(uses []config.Use, late []string, said map[string][]cluster.AgentProblem) (out []config.Problem) {
	answered := slices.Collect(maps.Keys(said))
	for _, u := range uses {
		isChecked := !u.New && slices.ContainsFunc(answered, u.MayRun)
		if u.Agent == builtin.Postgres.Agent && !isChecked && slices.ContainsFunc(late, u.MayRun) {
			out = append(out, config.Problem{At: u.At, Text: "the checks timed out on " + strings.Join(late, ", "), Hint: "check the load and the disks there, and try again"})
		}
	}
	return out
}

package systemd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Conditions returns what the running resources consist of, if that is not just a unit with a process.
func (a *Agent) Conditions() map[string]cluster.ResourceCondition {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.conditions)
}

// noteCondition records that for a resource. s is nil if the resource does not run.
func (a *Agent) noteCondition(resource string, s service) {
	c := cluster.ResourceCondition{NoProcess: len(s) == 1 && s[0].isEmptyWrapper()}
	running := slices.DeleteFunc(slices.Clone(s), func(m member) bool { return !m.runs() })
	if len(running) > 1 {
		c.Units = strings.Join(namesOf(running), " ")
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if c == (cluster.ResourceCondition{}) {
		delete(a.conditions, resource)
	} else {
		a.conditions[resource] = c
	}
}

// missingParts reports the parts that a wrapper runs on another node, and would not start here. Its
// start would succeed, but with another instance, which may have other data.
func (a *Agent) missingParts(resource string, s service) (problems []cluster.AgentProblem) {
	if a.o.ConditionElsewhere == nil {
		return nil
	}
	node, c := a.o.ConditionElsewhere(resource)
	units := strings.Fields(c.Units)
	if len(units) == 0 || units[0] != s[0].name { // a proposed configuration may name another unit
		return nil
	}
	for _, part := range units[1:] {
		if !slices.Contains(namesOf(s), part) && !a.o.IsResource(part) {
			problems = append(problems, cluster.AgentProblem{
				Text:   fmt.Sprintf("%s lacks the part %s, which runs on %s", s[0].name, part, node),
				Hint:   "give the service the same configuration on both hosts, and run 'systemctl daemon-reload'",
				Remark: true, Lacks: cluster.FromAdministrator,
			})
		}
	}
	return problems
}

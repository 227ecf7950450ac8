package read

import (
	"sort"
	"strings"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// applyHealth turns node health into location scores of every top-level
// resource (SCHEDULER.md 31).
func (rn *Input) applyHealth() {
	strategy := rn.Options.HealthStrategy
	colours := map[string]model.Score{"green": 0, "yellow": 0, "red": 0}
	var base model.Score
	switch strategy {
	case settings.HealthMigrateOnRed:
		colours["red"] = -model.Infinity
	case settings.HealthOnlyGreen:
		colours["yellow"], colours["red"] = -model.Infinity, -model.Infinity
	case settings.HealthProgressive, settings.HealthCustom:
		colours["green"] = model.Score(rn.Options.HealthGreen)
		colours["yellow"] = model.Score(rn.Options.HealthYellow)
		colours["red"] = model.Score(rn.Options.HealthRed)
		if strategy == settings.HealthProgressive {
			base = model.Score(rn.Options.HealthBase)
		}
	default:
		return
	}
	for _, n := range rn.Nodes {
		health := base
		for _, name := range healthAttributes(n) {
			value := n.Attrs[name]
			s, isColour := colours[strings.ToLower(value)]
			if !isColour {
				s = model.ParseScore(value, 0)
			}
			health = health.Add(s)
		}
		if health == 0 {
			continue
		}
		for _, r := range rn.Resources {
			if health < 0 && r.Options.AllowUnhealthy {
				continue
			}
			rn.AddLocation(&model.Location{ID: "node health", Resource: r, Scores: []model.NodeScore{{Node: n, Score: health}}})
		}
	}
}

func healthAttributes(n *model.Node) []string {
	var names []string
	for name := range n.Attrs {
		if strings.HasPrefix(name, "#health") {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return names
}

package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/status"
)

// unpromoted warns of the primitives that run, should have a primary, and have none.
func unpromoted(v *status.View) (out []Warning) {
	if !v.Quorate { // that explains it
		return nil
	}
	for _, p := range v.Primitives {
		underWay := func(g cluster.Grant) bool { return g.Resource == p.ID && g.Role == cluster.GrantPromoted }
		if p.WantsPrimary && p.Managed && len(p.On) > 0 && len(p.PromotedOn()) == 0 && !slices.ContainsFunc(v.State.Grants, underWay) {
			out = append(out, notPromoted(v.State, p))
		}
	}
	return out
}

func notPromoted(s *cluster.State, r status.Primitive) Warning {
	why := "its agent finds none fit"
	var scores []string
	for _, i := range r.On {
		score := s.PromotionScore(r.ID, i.Node)
		if score != "" && !strings.HasPrefix(score, "-") {
			why = "its agent finds one fit, but a constraint or another operation holds it back"
		}
		scores = append(scores, cmp.Or(score, "none")+" on "+i.Node)
	}
	return Warning{
		Code: "not-promoted", Object: r.Service, Severity: "error",
		Text: fmt.Sprintf("no instance of %s is promoted: %s (promotion scores: %s)", r.ID, why, strings.Join(scores, ", ")),
		Hint: "agents may take some monitors to choose; if it lasts: ha explain " + r.Service +
			"; the agent's own reasons are in its node attributes (/run/ha/sbin/crm_mon -1A) and in the system log of each node",
	}
}

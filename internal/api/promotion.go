package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/settings"
)

// checkPromotion warns of the primitive at the end of a path if it runs, should have a
// primary, and has none.
func (d *deriver) checkPromotion(path []*cluster.Resource, r *Resource, target settings.Role) {
	if path[0].Kind != cluster.Clone || len(r.On) == 0 || len(r.PromotedOn()) > 0 || !r.Managed {
		return
	}
	clone := d.options.Resource(path[:1])
	wanted := (clone.Promotable || path[0].LegacyPromotable) && clone.PromotedMax > 0 &&
		target != settings.RoleStopped && target != settings.RoleUnpromoted && !ticketed(d.state, path)
	underWay := slices.ContainsFunc(d.state.Grants, func(g cluster.Grant) bool { return g.Resource == r.ID && g.Role == cluster.GrantPromoted })
	if !wanted || underWay {
		return
	}
	why := "its agent finds none fit"
	var scores []string
	for _, i := range r.On {
		score := d.state.PromotionScore(r.ID, i.Node)
		if score != "" && !strings.HasPrefix(score, "-") {
			why = "its agent finds one fit, but a constraint or another operation holds it back"
		}
		scores = append(scores, cmp.Or(score, "none")+" on "+i.Node)
	}
	d.unpromoted = append(d.unpromoted, Warning{
		Code: "not-promoted", Object: path[0].ID, Severity: "error",
		Text: fmt.Sprintf("no instance of %s is promoted: %s (promotion scores: %s)", r.ID, why, strings.Join(scores, ", ")),
		Hint: "agents may take some monitors to choose; if it lasts: ha explain " + path[0].ID +
			"; the agent's own reasons are in its node attributes (/run/ha/sbin/crm_mon -1A) and in the system log of each node",
	})
}

package place

import (
	"slices"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// notePromotionBar remembers the first constraint that has made an instance's
// priority negative, or has forbidden what no score had allowed yet.
func (rn *Placement) notePromotionBar(i *model.Resource, before model.Score, constraint string) {
	if p := rn.of(i); p.promotionBar == "" && i.Priority < min(before, 0) {
		p.promotionBar = constraint
	}
}

// promotionReason says why a primitive is promoted or not; "" if that is no question.
func (rn *Placement) promotionReason(r *model.Resource) string {
	c, n := r.CloneOf(), r.Assigned
	if c == nil || !c.Promotable || n == nil {
		return ""
	}
	i := r
	for i.Parent != c { // a cloned group is promoted as a whole
		i = i.Parent
	}
	score, set := rn.of(i).agentScore, rn.of(i).agentScoreSet
	agent := "its agent has set no promotion score"
	if set {
		agent = "its agent gives it the promotion score " + score.String()
	}
	if slices.Contains(rn.Status.Replicated, model.BaseID(r.ID)) {
		agent = "its copy holds every acknowledged commit"
		if score < 0 {
			agent = "its copy is not known to hold every acknowledged commit"
		} else if r.Role != settings.RolePromoted {
			agent = "its copy keeps up with the primary"
		}
	}
	if r.NextRole == settings.RolePromoted {
		return "promoted: " + agent
	}
	why := "a constraint keeps the promoted role from " + n.Name
	switch ticket := missingPromotionTicket(c); {
	case r.Target == settings.RoleUnpromoted:
		why = "its target role is Unpromoted"
	case c.Clone.PromotedMax == 0:
		why = "promoted_max is 0"
	case ticket != "":
		why = "ticket " + ticket + " is not granted"
	case !rn.Quorate && rn.Options.NoQuorum != settings.QuorumIgnore:
		why = "there is no quorum"
	case i.Priority < 0 && rn.of(i).promotionBar != "":
		why = rn.of(i).promotionBar + " forbids it on " + n.Name
	case i.Priority < 0 && (!set || score < 0):
		why = agent
	case i.Promotion >= 0:
		why = "another instance comes first; " + agent
	}
	return "not promoted: " + why
}

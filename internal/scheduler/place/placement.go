// Package place finds a node and a role for each resource, and says why.
package place

import (
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// Placement is a run while places are found, with what only that remembers.
type Placement struct {
	*model.Run
	progress []progress // by resource

	scratch    scratchVectors
	firsts     []*model.Resource // see firstOnEach
	mergeOnly  *model.Node       // the one node of which preferences are being merged; nil: all
	mergeApart bool              // preferences are to be merged one by one, not at once
	// effects of merging the dependent, and the primary, by colocation; see mergeAtOnce.
	effects        [][2]*mergeEffect
	effectsOnClone [][3]*mergeEffect // by resource: of all that depends on a clone, see effectOfAll
	scorings       int               // changes of scores of what is no instance; see rescore
	connected      int               // connections placed so far: they make nodes available

	together   []*model.Resource // the last companions ...
	demand     model.Amounts     // ... and what they need
	companions int               // how many times companions were looked for
	sorts      int               // number of sorts of instances so far
}

// requirePromotionTickets bars r from every node for promotion if a ticket that
// the promoted role needs is missing.
func (rn *Placement) requirePromotionTickets(r *model.Resource) {
	if ticket := missingPromotionTicket(r); ticket != "" {
		rn.Ban(r, nil, -model.Infinity, "ticket "+ticket)
	}
}

func missingPromotionTicket(r *model.Resource) string {
	for _, t := range r.Tickets {
		if t.Role == settings.RolePromoted && t.Missing {
			return t.Ticket
		}
	}
	return ""
}

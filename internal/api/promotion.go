package api

import "slices"

// PromotedOn lists the nodes where r, or a member of it, is promoted.
func (r *Resource) PromotedOn() (nodes []string) {
	for _, i := range r.On {
		if i.Role == "promoted" {
			nodes = append(nodes, i.Node)
		}
	}
	for i := range r.Members {
		nodes = append(nodes, r.Members[i].PromotedOn()...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

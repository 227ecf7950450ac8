package cli

import "linuxha/internal/api"

// placeToMove returns how to tell where r is for the purpose of a move: of a clone with
// a primary only that counts.
func placeToMove(r *api.Resource) func(*api.Resource) []string {
	if len(r.PromotedOn()) > 0 {
		return (*api.Resource).PromotedOn
	}
	return runsOn
}

package cli

import (
	"linuxha/client"
)

// placeToMove returns how to tell where r is for the purpose of a move: of a clone with
// a primary only that counts.
func placeToMove(r *client.Resource) func(*client.Resource) []string {
	if len(r.PromotedOn()) > 0 {
		return (*client.Resource).PromotedOn
	}
	return runsOn
}

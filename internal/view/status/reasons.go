package status

import (
	"linuxha/client"
	"linuxha/internal/cluster"
)

// ReasonsOf picks the reasons of a resource and of all that it is made of.
func ReasonsOf(r *client.Resource, p *cluster.Plan) []cluster.Reason {
	out, tree := []cluster.Reason{}, []client.Resource{*r}
	for _, reason := range p.Reasons {
		if Find(tree, reason.Instance) != nil || Find(tree, cluster.ConfiguredID(reason.Instance)) != nil {
			out = append(out, reason)
		}
	}
	return out
}

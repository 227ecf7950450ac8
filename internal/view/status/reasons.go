package status

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// ReasonsOf picks the reasons of a resource and of all that it is made of.
func ReasonsOf(s *client.Status, r *client.Resource, p *cluster.Plan) []cluster.Reason {
	out, tree := []cluster.Reason{}, []client.Resource{*r}
	for _, reason := range p.Reasons {
		if Find(tree, reason.Instance) != nil || Find(tree, cluster.ConfiguredID(reason.Instance)) != nil {
			reason.Outage = OutageOf(s, r)
			out = append(out, reason)
		}
	}
	return out
}

// OutageOf says why the clients of a resource that runs are not served, or returns "".
func OutageOf(s *client.Status, r *client.Resource) string {
	i := slices.IndexFunc(s.Services, func(x client.ServiceStatus) bool { return x.ID == r.ID || slices.Contains(x.Members, r.ID) })
	if i < 0 || len(s.Services[i].On) == 0 {
		return ""
	}
	switch x, d := s.Services[i], s.Database(r.ID); {
	case x.Unserved != "":
		return "its service is down: " + x.Unserved
	case x.State == client.ServiceDown:
		return "its service is down; see 'ha status'"
	case d != nil && d.AddressDown != "":
		return "its virtual IP " + d.AddressDown + " is down"
	}
	return ""
}

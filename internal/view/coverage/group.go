package coverage

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/traffic"
)

// NeedsLaterMember reports whether a page of a primitive may fail because its back end comes later in
// the same group. That back end starts only after the primitive, whose start thus must not wait for the page.
func NeedsLaterMember(cfg *cluster.Config, id string, symptom traffic.Symptom) bool {
	path := cluster.PathTo(cfg.Resources, id)
	if len(path) < 2 || path[len(path)-2].Kind != cluster.Group {
		return false
	}
	members := path[len(path)-2].Children
	own := slices.IndexFunc(members, func(r cluster.Resource) bool { return r.ID == id })
	mayBeBackEnd := func(r cluster.Resource) bool {
		agent, _ := cfg.ParamsOf(&r)
		return !cluster.IsAddressAgent(agent)
	}
	agent, _ := cfg.ParamsOf(&members[own])
	return lacksBackEnd(agent, symptom) && slices.ContainsFunc(members[own+1:], mayBeBackEnd)
}

// lacksBackEnd reports whether a symptom is a proxy's answer for a back end that is down. An application
// returns 503 while it starts, and its dependents must wait for that.
func lacksBackEnd(agent cluster.Agent, symptom traffic.Symptom) bool {
	switch symptom {
	case traffic.Status(502), traffic.Status(504):
		return true
	case traffic.Status(503):
		return IsWebServer(agent.Type) || slices.Contains([]string{"apache", "varnish", "varnish.service"}, agent.Type)
	}
	return false
}

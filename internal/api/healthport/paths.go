// Package healthport answers the health checks of load balancers on each resource's health_port,
// in plain HTTP and with Patroni's paths. It needs no authentication, so it reveals no details.
package healthport

import (
	"net/http"
	"net/url"
	"strings"

	"linuxha/internal/view/status"
)

// roles is a set of the kinds of instance that a path accepts.
type roles uint8

const (
	primary roles = 1 << iota
	syncReplica
	asyncReplica
	running // in any role, even if it is unfit for that

	replica = syncReplica | asyncReplica
)

// paths are those of Patroni 1 to 4. Commits wait for a quorum of the synchronous replicas, so
// both terms mean the same here. There are no standby clusters.
var paths = map[string]roles{
	"": primary, "primary": primary, "master": primary, "leader": primary, "read-write": primary,
	"replica": replica, "read-only": primary | replica,
	"sync": syncReplica, "synchronous": syncReplica, "quorum": syncReplica,
	"async": asyncReplica, "asynchronous": asyncReplica,
	"read-only-sync": primary | syncReplica, "read-only-synchronous": primary | syncReplica, "read-only-quorum": primary | syncReplica,
	"standby-leader": 0, "standby_leader": 0,
	"health": running, "readiness": primary | replica,
}

// Reply is the answer to one request.
type Reply struct {
	Code        int
	Hint        string // what is wrong with the request
	Provisional bool   // see status.Answer
}

// Judge answers a request for a target, such as /replica?lag=1MB, on the port of a resource.
func Judge(v *status.View, resource, target string) Reply {
	// Many HAProxy configurations have "httpchk OPTIONS/master" without a space, and Patroni accepts that.
	u, err := url.ParseRequestURI(strings.TrimPrefix(target, http.MethodOptions))
	if err != nil {
		return Reply{Code: http.StatusBadRequest, Hint: "the path is malformed"}
	}
	q, path := status.Question{Resource: resource}, strings.Trim(u.Path, "/")
	if u.RawQuery != "" {
		text, isLag := strings.CutPrefix(u.RawQuery, "lag=")
		lag, isSize := status.ParseSize(text)
		if !isLag || !isSize || v.Database(resource) == nil {
			return Reply{Code: http.StatusBadRequest, Hint: "the only parameter is lag, for a postgres block: " + status.SizeSyntax}
		}
		q.MaxLag = &lag
	}
	wanted, known := paths[path]
	switch {
	case path == "liveness":
		return Reply{Code: http.StatusOK}
	case !hasRoles(v, resource):
		wanted, known = running, path == "" || path == "health" || path == "readiness"
		q.Relative = path == ""
	case v.Database(resource) == nil: // only a built-in database says which replicas confirm
		known = known && (wanted&replica == 0 || wanted&replica == replica)
	}
	if !known {
		return Reply{Code: http.StatusNotFound, Hint: "use / or /health; for a database also /primary, /replica or /read-only"}
	}
	return judgeRoles(v, q, wanted)
}

func judgeRoles(v *status.View, q status.Question, wanted roles) Reply {
	asReplica := asyncReplica
	if d := v.Database(q.Resource); d != nil && v.State.Replicated(d.Resource).Confirms(v.Node) {
		asReplica = syncReplica
	}
	reply := Reply{Code: http.StatusServiceUnavailable}
	for kind, role := range map[roles]string{running: "", primary: "promoted", asReplica: "unpromoted"} {
		if q.Role = role; wanted&kind == 0 {
			continue
		}
		answer := v.Here(q)
		if answer.OK {
			return Reply{Code: http.StatusOK}
		}
		reply.Provisional = reply.Provisional || answer.Provisional
	}
	return reply
}

// hasRoles reports whether a resource is a promotable clone or in one, even if no primary is wanted now.
func hasRoles(v *status.View, id string) bool {
	for _, p := range v.Primitives {
		if p.Clone != "" && (p.ID == id || p.Group == id || p.Clone == id) {
			return p.Options.Promotable || v.State.Config.FindResource(p.Clone).LegacyPromotable
		}
	}
	return false
}

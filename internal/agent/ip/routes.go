package ip

import (
	"net/netip"

	"linuxha/internal/agent/ip/routing"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/iproute"
)

// routeList returns the routes that belong to the address.
func (c config) routeList() []iproute.Route {
	routes, _ := iproute.Parse(c.routes) // parseConfig has checked them
	return routes
}

// keepRoutes ends an operation that has added or found the address of a resource without VRRP.
func (a *Agent) keepRoutes(op event.Operation, c config) event.Result {
	if err := a.routes.Keep(op.Name, c.routeList()); err != nil {
		return event.Result{Code: cluster.CodeError, Reason: err.Error()}
	}
	return event.Result{}
}

// restoreRoutes ends a monitor that has found the address. As with the address itself, only a recurring
// monitor of a granted resource repairs anything.
func (a *Agent) restoreRoutes(op event.Operation, c config) event.Result {
	granted := a.o.Host.Granted
	if c.routes == "" || op.Interval == 0 || granted == nil || !granted(op) {
		return event.Result{}
	}
	return a.keepRoutes(op, c)
}

// checkRoutes warns of routes that this host could not add beside these addresses. They are no
// errors, because another resource may provide the interface or the network.
func checkRoutes(routes []iproute.Route, addresses ...config) (problems []cluster.AgentProblem) {
	var networks []netip.Prefix
	for _, c := range addresses {
		networks = append(networks, netip.PrefixFrom(c.addr, c.bits))
	}
	for _, doubt := range routing.Doubts(routes, networks) {
		problems = append(problems, cluster.AgentProblem{Parameter: cluster.RoutesParam, Text: doubt, Remark: true})
	}
	return problems
}

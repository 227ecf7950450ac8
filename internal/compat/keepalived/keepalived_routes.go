package keepalived

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/iproute"
)

// routeSynonyms are keepalived's other names for the words of a route.
var routeSynonyms = map[string]string{"gw": "via", "oif": "dev", "priority": "metric", "preference": "metric"}

// routes converts virtual_routes. A route with an option that ha:ip lacks is left out as a whole,
// because the rest of it might send packets elsewhere.
func (h *host) routes(r *router) {
	var routes []iproute.Route
	for _, s := range h.entries(r.source.Block, "virtual_routes") {
		route, err := iproute.ParseWords(routeWords(s.Words))
		route.Link = h.lastingLink(s, route.Link)
		switch {
		case err != nil:
			h.leftOut(s, "the route is not converted: %v; %s", err, useNotify)
		case len(r.addresses) == 0:
			h.leftOut(s, "the route needs an address in virtual_ipaddress to move with; or %s", useNotify)
		case len(routes) == iproute.MaxRoutes:
			h.leftOut(s, "a virtual IP has at most %d routes", iproute.MaxRoutes)
		case !slices.Contains(routes, route):
			routes = append(routes, route)
			if slices.Contains(s.Words, "no_track") {
				h.differs(s, "no_track: ha restores the route if another program removes it, and a node needs its interface to hold the address")
			}
		}
	}
	r.params[cluster.RoutesParam] = iproute.Format(routes)
}

// routeWords rewrites a route for package iproute. keepalived also takes the destination after other
// options, as in "src ADDRESS to NETWORK".
func routeWords(words []string) []string {
	var destination, options []string // the former includes the type
	for i := 0; i < len(words); i++ {
		word := words[i]
		if synonym, found := routeSynonyms[word]; found {
			word = synonym
		}
		hasValue := i+1 < len(words)
		switch {
		case slices.Contains([]string{"to", "unicast", "no_track", "prepend"}, word):
		case word == "scope" && hasValue && slices.Contains([]string{"link", "global"}, words[i+1]):
			i++ // the scope follows from the gateway
		case slices.Contains([]string{"via", "dev", "src", "metric", "table"}, word) && hasValue:
			i++
			options = append(options, word, words[i])
		case word == "onlink":
			options = append(options, word)
		case word == "default6":
			destination = append(destination, "::/0")
		default:
			destination = append(destination, word) // package iproute names a word that is neither
		}
	}
	return append(destination, options...)
}

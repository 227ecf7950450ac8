package api

import (
	"net/http"

	"linuxha/internal/cluster"
)

// route is one thing that the API answers. The server, its check of rights and the OpenAPI
// document are all made from the table of routes.
type route struct {
	pattern string             // as http.ServeMux reads it, with the method
	role    cluster.AccessRole // the least that may call it
	open    string             // the word by which an administrator opens it to everybody; "": never
	summary string
	query   []parameter
	in, out any    // values of the types of the bodies; nil: there is none, or it is no JSON
	media   string // of the answer, where it is not one JSON value
	early   bool   // it is answered by a daemon that has no state yet, too
	serve   func(*server, http.ResponseWriter, *http.Request)
}

// parameter is one of a query.
type parameter struct{ name, meaning string }

const jsonLines = "application/x-ndjson"

// routes returns every route.
func routes() []route {
	return []route{
		{pattern: "GET /v1/status", role: cluster.Viewer, serve: (*server).status, out: Status{}, early: true,
			summary: "The cluster as this node sees it",
			query:   []parameter{{"watch", "1: go on with a line after each change"}}},
		{pattern: "GET /v1/events", role: cluster.Viewer, serve: (*server).events, out: cluster.Event{}, media: jsonLines,
			summary: "What happened, oldest first",
			query:   []parameter{{"from", "number of the first event"}, {"follow", "1: go on with what happens"}}},
		{pattern: "GET /v1/state", role: cluster.Viewer, serve: (*server).state, out: cluster.State{},
			summary: "The whole replicated state"},
		{pattern: "GET /v1/situation", role: cluster.Viewer, serve: (*server).situation, out: Situation{},
			summary: "The state and this node's own view, as agents ask for them"},
		{pattern: "GET /v1/config", role: cluster.Viewer, serve: (*server).config, out: ConfigView{},
			summary: "The running configuration"},
		{pattern: "POST /v1/plan", role: cluster.Admin, serve: (*server).plan, in: cluster.Config{}, out: Plan{},
			summary: "What a configuration would change"},
		{pattern: "POST /v1/request", role: cluster.Operator, serve: (*server).request, in: Request{}, out: Answer{},
			summary: "Have something done"},
	}
}

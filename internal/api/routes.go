package api

import (
	"net/http"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
)

// route is one thing that the API answers. The server, its check of rights and the OpenAPI
// document are all made from the table of routes.
type route struct {
	pattern string             // as http.ServeMux reads it, with the method
	role    cluster.AccessRole // the least that may call it
	open    string             // the word by which an administrator opens it to everybody; "": never
	summary string
	query   []parameter
	headers []parameter
	in, out any    // values of the types of the bodies; nil: there is none, or it is no JSON
	media   string // of the answer, where it is not one JSON value
	early   bool   // it is answered by a daemon that has no state yet, too
	local   bool   // its answer does not depend on quorum
	class   class  // of its work; by default a view
	serve   func(*server, http.ResponseWriter, *http.Request)
}

// parameter is one of a query, or a header.
type parameter struct{ name, meaning string }

// routes returns every route.
func routes() []route {
	match := []parameter{{"If-Match", "the ETag of the configuration that is to be replaced, or *"}}
	restore := parameter{client.RestoreHeader, "1: the configuration is from a backup or an earlier revision, so an unsafe fence device in it is only a warning"}
	fresh := parameter{"fresh", "1: query all nodes again, and wait for the result"}
	return []route{
		{pattern: "GET /v1/status", role: cluster.Viewer, serve: (*server).status, out: client.Status{}, early: true,
			summary: "The cluster as this node sees it",
			query:   []parameter{{"watch", "1: send another line after each change"}}},
		{pattern: "GET /v1/events", role: cluster.Viewer, serve: (*server).events, out: cluster.Event{}, media: jsonLines,
			summary: "The event log, oldest first",
			query:   []parameter{{"from", "number of the first event"}, {"after", "number of the last event that the client has"}, {"follow", "1: continue with new events"}},
			headers: []parameter{{"Last-Event-ID", "as after; browsers send it when they resume server-sent events"}}},
		{pattern: "GET /v1/verdict", role: cluster.Viewer, class: inquiry, serve: (*server).verdict, out: client.Verdict{}, early: true,
			summary: "The most urgent problem and its fix, or that the cluster is healthy"},
		{pattern: "GET /v1/readiness", role: cluster.Viewer, class: inquiry, serve: (*server).readiness, out: client.Readiness{}, early: true,
			summary: "What each failure would do to each service, and for how long",
			query:   []parameter{{"pairs", "1: include double failures"}, fresh, {"survey", "a service: survey its hosts, to complete its list of what is not verified"}, byName}},
		{pattern: "GET /v1/whatif", role: cluster.Viewer, class: inquiry, serve: (*server).whatIf, out: report.Scenario{},
			summary: "What stops, moves or waits if these components fail at once",
			query:   []parameter{{"fail", "node:NAME, network:LINK, cable:NODE:LINK, device:ID or process:ID; may be repeated"}, fresh, byName}},
		{pattern: "GET /v1/timeline", role: cluster.Viewer, serve: (*server).timeline, out: timeline.Timeline{},
			summary: "Where each service ran, with outages, failovers and requests",
			query:   []parameter{{"from", "a time as in RFC 3339; by default a day before the end"}, {"to", "the end; by default now"}, byName}},
		{pattern: "GET /v1/availability", role: cluster.Viewer, serve: (*server).availability, out: []timeline.Availability{},
			summary: "How long each service was down, planned and unplanned",
			query:   []parameter{{"from", "a time as in RFC 3339; by default 30 days ago"}, byName}},
		{pattern: "GET /v1/drills", role: cluster.Viewer, serve: (*server).drills, out: []cluster.Drill{},
			summary: "The drills and their results, oldest first"},
		{pattern: "POST /v1/drills", role: cluster.Operator, class: command, serve: (*server).drill, in: client.DrillRequest{}, out: client.DrillPlan{},
			summary: "Run or preview a test failover; with fencing it needs the role admin", query: []parameter{byName}},
		{pattern: "GET /metrics", role: cluster.Viewer, class: scrape, open: "metrics", serve: (*server).metrics, media: "text/plain", early: true,
			summary: "The cluster's metrics, for Prometheus"},
		{pattern: "GET /v1/alerts", role: cluster.Viewer, serve: (*server).alerts, out: client.Alerts{},
			summary: "The recipients of alerts, and the open problems"},
		{pattern: "POST /v1/alerts/test", role: cluster.Operator, class: command, serve: (*server).testAlert, out: client.AlertRecipient{},
			summary: "Send a test message from this node",
			query:   []parameter{{"id", "of the recipient"}}},
		{pattern: "POST /v1/tiebreaker/test", role: cluster.Operator, class: command, serve: (*server).testTiebreaker, out: []client.TiebreakerTest{},
			summary: "Test the tie-breaker's store from every node"},
		{pattern: "GET /v1/state", role: cluster.Viewer, serve: (*server).state, out: cluster.State{},
			summary: "The whole replicated state"},
		{pattern: "GET /v1/situation", role: cluster.Viewer, class: lookup, serve: (*server).situation, out: client.Situation{},
			summary: "The state and this node's own view, as agents ask for them",
			query:   []parameter{{"history", "0: without the operation history"}}},
		{pattern: "GET /v1/config", role: cluster.Viewer, serve: (*server).config, out: client.ConfigView{},
			summary: "The running configuration"},
		{pattern: "GET /v1/config/history", role: cluster.Viewer, class: inquiry, serve: (*server).history, out: []client.Former{}, early: true,
			summary: "The configurations that this node has kept, oldest first"},
		{pattern: "GET /v1/config/history/{revision}", role: cluster.Admin, class: inquiry, serve: (*server).revision, out: client.Former{},
			summary: "One of those configurations, with its text"},
		{pattern: "GET /v1/pending", role: cluster.Viewer, class: inquiry, serve: (*server).pending, out: client.Pending{},
			summary: "The cluster's pending actions"},
		{pattern: "GET /v1/hosts", role: cluster.Viewer, class: inquiry, serve: (*server).hosts, out: []client.HostView{},
			summary: "Each node's connectivity on each link, and which operations run there"},
		{pattern: "POST /v1/hosts/{node}", role: cluster.Admin, class: command, serve: (*server).host, in: client.HostQuestion{}, out: client.HostView{},
			summary: "Have a node change its links, test an agent, or hand over its log"},
		{pattern: "POST /v1/files", role: cluster.Admin, class: command, serve: (*server).files, in: client.FilesRequest{}, out: client.FilesUpdate{}, media: jsonLines,
			summary: "Compare the files of a files block, push them from this node, or roll them back"},
		{pattern: "PUT /v1/config", role: cluster.Admin, class: command, serve: (*server).putConfig, in: client.ConfigView{}, out: client.Answer{}, headers: match,
			summary: "Replace the configuration",
			query:   []parameter{{"allow_removal", "1: allow the removal of fencing, or of many services"}}},
		{pattern: "GET /v1/health", role: cluster.Viewer, class: trivial, open: "health", serve: (*server).health, out: client.Health{}, early: true,
			summary: "Whether this node is online and has quorum"},
		{pattern: "GET /v1/health/leader", role: cluster.Viewer, class: trivial, open: "health", serve: (*server).leads, out: client.Health{}, early: true,
			summary: "Whether this node is the leader"},
		{pattern: "GET /v1/resources/{resource}/here", role: cluster.Viewer, class: trivial, open: "health", serve: (*server).here, out: client.Health{}, local: true,
			summary: "Whether a resource runs on this node",
			query:   []parameter{{"role", "promoted or unpromoted: only in this role"}, {"lag", "a size such as 1MB: only if the database's copy is no further behind"}}},
		{pattern: "GET /v1/openapi.json", role: cluster.Viewer, serve: (*server).openAPI, early: true,
			summary: "This API as an OpenAPI document"},
		{pattern: "GET /v1/profile/{kind}", role: cluster.Admin, class: inquiry, serve: (*server).profile, media: binaryData, early: true,
			summary: "A cpu or goroutine profile of this daemon; only for root, on the Unix socket",
			query:   []parameter{{"seconds", "the length of a CPU profile, up to 300; by default 30"}}},
		{pattern: "GET /v1/whoami", role: cluster.Viewer, class: trivial, serve: (*server).whoami, out: client.Caller{}, early: true,
			summary: "The caller's name and role"},
		{pattern: "POST /v1/session/code", role: cluster.Viewer, class: command, serve: (*server).makeCode, in: client.SignIn{}, out: client.Code{},
			summary: "Create a code that signs one browser in as the caller"},
		{pattern: "POST /v1/session", role: cluster.Viewer, class: command, serve: (*server).beginSession, out: client.Session{},
			summary: "Exchange a code, sent as the bearer token, for a session"},
		{pattern: "DELETE /v1/session", role: cluster.Viewer, class: command, serve: (*server).endSession, out: client.Answer{},
			summary: "End the caller's session"},
		{pattern: "POST /v1/news", role: cluster.Viewer, serve: (*server).news, in: client.Seen{}, out: client.News{},
			summary: "The status and the events that the caller has not seen; waits 2 s for some"},
		{pattern: "GET /v1/resources/{resource}/reasons", role: cluster.Viewer, serve: (*server).reasons, out: []cluster.Reason{},
			summary: "The reasons for a resource's placement"},
		{pattern: "GET /v1/resources/{resource}/explanation", role: cluster.Viewer, serve: (*server).explanation,
			out: client.Explanation{}, summary: "Where a service runs and why, in the sentences of 'ha explain'"},
		{pattern: "GET /v1/resources/{resource}/logs", role: cluster.Admin, class: inquiry, serve: (*server).logs, out: client.LogEntry{}, media: jsonLines,
			summary: "The log of a resource, from the nodes where it runs or last ran",
			query:   []parameter{{"lines", "how many of the last lines of each log; by default 50"}, {"node", "only from this node"}, {"follow", "1: continue with new lines"}}},
		{pattern: "GET /v1/config/text", role: cluster.Viewer, serve: (*server).draft, out: client.Draft{},
			summary: "The running configuration as text, without secrets"},
		{pattern: "GET /v1/config/history/{revision}/changes", role: cluster.Viewer, class: inquiry, serve: (*server).changes, out: []client.Change{},
			summary: "How a kept configuration differs from the one before"},
		{pattern: "GET /v1/operations", role: cluster.Viewer, class: trivial, serve: (*server).operations, out: []client.Operation{},
			summary: "The operations that this node accepts, with their fields and roles"},
		{pattern: "POST /v1/orders/preview", role: cluster.Operator, class: inquiry, serve: (*server).preview, in: client.Order{}, out: client.Consequences{},
			summary: "Preview an operation", query: []parameter{byName}},
		{pattern: "POST /v1/orders", role: cluster.Operator, class: command, serve: ordering((*server).give), in: client.Order{}, out: client.Answer{},
			summary: "Request an operation; some need the role admin"},
		{pattern: "GET /v1/access", role: cluster.Admin, serve: (*server).access, out: client.AccessView{},
			summary: "The granted roles, and what is open without authentication"},
		{pattern: "POST /v1/access/rights", role: cluster.Admin, class: command, serve: (*server).grant, in: client.Grant{}, out: client.Granted{},
			summary: "Grant a role to a user, a group, a new token or a certificate"},
		{pattern: "DELETE /v1/access/rights/{kind}/{name}", role: cluster.Admin, class: command, serve: (*server).revoke, out: client.Answer{},
			summary: "Revoke a permission"},
		{pattern: "PUT /v1/access/open/{part}", role: cluster.Admin, class: command, serve: (*server).setOpen, out: client.Answer{},
			summary: "Allow unauthenticated access to health or metrics"},
		{pattern: "DELETE /v1/access/open/{part}", role: cluster.Admin, class: command, serve: (*server).setOpen, out: client.Answer{},
			summary: "Require authentication for it again"},
		{pattern: "POST /v1/keys/rotate", role: cluster.Admin, class: command, serve: (*server).rotateKeys, in: client.Rotation{}, out: client.Rotated{},
			summary: "Rotate the cluster key and the CA"},
		{pattern: "POST /v1/plan", role: cluster.Viewer, class: inquiry, serve: (*server).plan, in: cluster.Config{}, out: client.Plan{}, headers: []parameter{restore},
			summary: "What a configuration would change; below admin, only the running one with what an operator may set"},
		{pattern: "POST /v1/request", role: cluster.Operator, class: command, serve: (*server).request, in: client.Request{}, out: client.Answer{}, headers: append(match, restore),
			summary: "Send log commands, as older clients do; most need an admin"},
	}
}

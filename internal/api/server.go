// Package api serves a daemon's HTTP and JSON API, over a Unix socket or TLS. Package client has
// the types that it sends and receives.
package api

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/client"
	"linuxha/internal/api/admission"
	"linuxha/internal/api/webui"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/view/health"
	"linuxha/internal/view/redact"
	"linuxha/internal/view/status"
)

// Daemon is what the server needs of the daemon.
type Daemon interface {
	Monitored
	Hosts
	// State returns the applied state and this node's own view, never nil; read-only.
	State() (*cluster.State, *event.Local)
	// View returns the status that is derived from State; read-only.
	View() *status.View
	// Uncommitted returns the changes of transient attributes that State does not show yet.
	Uncommitted() []cluster.AttributeChange
	// Changed is closed when State next changes.
	Changed() <-chan struct{}
	// Request hands a request to the core and waits for its answer.
	Request(ctx context.Context, r event.Request) event.Reply
	// Plan schedules the state as if cfg were its configuration.
	Plan(ctx context.Context, cfg *cluster.Config) (*cluster.Plan, error)
	// Foresee schedules a state that the cluster might come to have.
	Foresee(state *cluster.State) (*cluster.Plan, error)
	// CheckAgents asks each node what would keep it from running what it is asked about.
	CheckAgents(ctx context.Context, questions map[string][]cluster.AgentUse) map[string]NodeAnswer
	// RotateKeys replaces the secrets that all members share, without those who are away.
	RotateKeys(ctx context.Context, by string, r client.Rotation) (*client.Rotated, error)
	// Files compares or copies the files of a files block, and tells of its progress.
	Files(ctx context.Context, by string, r client.FilesRequest, tell func(client.FilesUpdate)) error
	// PastSecrets returns the secrets of former configurations. It does not wait for the disk.
	PastSecrets() *redact.Past
	// AgentMetadata returns an agent's metadata if this node has read it, else nil. It does not wait.
	AgentMetadata(cluster.Agent) *cluster.AgentMetadata
	// Excluded reports whether this node has evidence that the cluster goes on without it.
	Excluded() bool
	// Warnings are the problems of the daemon's own host (health.OfHost).
	Warnings() []client.Warning
}

type server struct {
	Daemon
	log      *slog.Logger
	proofOf  func(*http.Request) proof
	known    func(*tls.Conn)
	signIns  signIns
	planning sync.Mutex // those who are no admins get one processor for all their plans

	followers  atomic.Int32 // of logs
	lanes      map[laneKey]*admission.Lane
	configSize configSize
	lastFilter lastFilter
	watching   sync.Mutex // guards shared
	shared     *watched
}

// NewServer returns the server of d's API, for a Local listener and for TLS connections.
// Known is told of those on which somebody has shown a right.
func NewServer(d Daemon, log *slog.Logger, known func(*tls.Conn)) *http.Server {
	s := &server{Daemon: d, log: log, proofOf: proofOf, known: known}
	return &http.Server{
		Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: 32},
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug), // strangers must not fill the disk
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, conn)
		},
	}
}

// NewHandler serves the API of d as to root, whoever asks. It is for tests of clients.
func NewHandler(d Daemon) http.Handler {
	s := &server{Daemon: d, log: slog.Default(), proofOf: func(*http.Request) proof { return proof{root: true} }}
	return s.handler()
}

func (s *server) handler() http.Handler {
	s.lanes = newLanes()
	mux := http.NewServeMux()
	for _, route := range routes() {
		mux.HandleFunc(route.pattern, s.guard(route))
	}
	webui.Mount(mux, s.originURLs)
	return forBrowsers(forLoadBalancers(refuseUnrouted(mux)))
}

// stateTime is how long a client of a daemon that has just started waits for the
// first state.
const stateTime = 10 * time.Second

// settled lets a request wait until there is a state to answer from.
func (s *server) settled(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), stateTime)
		defer cancel()
		switch {
		case Await(ctx, s, func(state *cluster.State, _ *event.Local) bool { return state != nil && state.Lineage.ID != "" }):
			h(w, r)
		case r.Context().Err() == nil:
			text := "this daemon has no state yet, and has reached no member that has one; check its log, or try again"
			for _, x := range s.Warnings() {
				if x.Code == health.NoState {
					text = x.Text + "\n" + x.Hint
				}
			}
			refuse(w, &event.Refusal{Kind: cluster.RefusedNoLeader, Text: text})
		}
	}
}

// loadTime is the age up to which a daemon makes requests wait for its start, and the longest wait.
const loadTime = 2 * time.Second

// awaitStart keeps the first moment of a daemon from being reported as an outage. It waits until
// the state is loaded and, with rejoined, until a restarted daemon is back in the cluster. A daemon
// that is known to have no state is not waited for.
func (s *server) awaitStart(ctx context.Context, rejoined bool) {
	started := func(state *cluster.State, l *event.Local) bool {
		hasLocal := l.Contact >= 0 || l.Incarnation.Counter > 0 // the state is published first
		return l.Age > loadTime || len(state.Members) > 0 && hasLocal && !(rejoined && l.Restarted && s.View().Rejoining())
	}
	if started(s.State()) || slices.ContainsFunc(s.Warnings(), func(w client.Warning) bool { return w.Code == health.NoState }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, loadTime)
	defer cancel()
	Await(ctx, s, started)
}

// Await waits until ok holds of what d sees, at most until ctx ends.
func Await(ctx context.Context, d Daemon, ok func(*cluster.State, *event.Local) bool) bool {
	for {
		changed := d.Changed()
		if ok(d.State()) {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// httpStatus gives each kind of refusal its HTTP status.
var httpStatus = map[cluster.RefusalKind]int{
	cluster.RefusedInvalid: http.StatusBadRequest, cluster.RefusedNotFound: http.StatusNotFound, cluster.RefusedConflict: http.StatusConflict, cluster.RefusedUnsafe: http.StatusConflict,
	cluster.RefusedNoLeader: http.StatusServiceUnavailable, cluster.RefusedNoQuorum: http.StatusServiceUnavailable, cluster.RefusedTimeout: http.StatusGatewayTimeout,
	client.RefusedUnknown: http.StatusUnauthorized, client.RefusedForbidden: http.StatusForbidden, client.RefusedChanged: http.StatusPreconditionFailed, client.RefusedUnmatched: http.StatusPreconditionRequired,
	client.RefusedBusy: http.StatusTooManyRequests,
}

func refuse(w http.ResponseWriter, r *event.Refusal) {
	code, ok := httpStatus[r.Kind]
	if !ok {
		code = http.StatusInternalServerError
	}
	switch r.Kind {
	case client.RefusedUnknown:
		w.Header().Set("WWW-Authenticate", "Bearer")
	case client.RefusedBusy:
		w.Header().Set("Retry-After", "1")
	}
	answer(w, code, client.Answer{Error: r})
}

func answer(w http.ResponseWriter, code int, v any) {
	data, err := encodeFor(w, v)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	send(w, code, append(data, '\n'))
}

func (s *server) view() *client.Status {
	return health.Of(s.View(), s.Warnings()).Status()
}

func (s *server) state(w http.ResponseWriter, _ *http.Request) {
	known := *status.Known(s.State())
	known.Trial = known.Trial.Shown()
	answer(w, http.StatusOK, &known)
}

// plan tells what a configuration would change. Nothing is changed.
func (s *server) plan(w http.ResponseWriter, r *http.Request) {
	var cfg cluster.Config
	if !decode(w, r, &cfg) {
		return
	}
	state, _ := s.State()
	c := callerOf(r)
	if c.Role != cluster.Admin { // to check another configuration, nodes run the agents that it names
		whole, ok := ops.Switched(c.forOps(), state, &cfg)
		if !ok {
			refuse(w, c.lacks(cluster.Admin, "the plan of another configuration than the running one"))
			return
		}
		cfg = *whole
	}
	pins := ops.PinImages(state, &cfg, s.resolver(r.Context(), state))
	cfg = *cfg.WithImages(pins.Images)
	wrong, remarks := s.checker(r.Context(), state).Check(&cfg, c.Role == cluster.Admin)
	wrong, remarks = slices.Concat(ops.TooNew(state, &cfg), pins.Wrong, wrong), append(pins.Remarks, remarks...)
	if bad := ops.Invalid(wrong); bad != nil {
		if c.Role == cluster.Admin {
			bad.Problems = append(wrong, ops.Related(wrong, remarks)...)
		}
		refuseOrder(w, bad)
		return
	}
	p, outages, err := ops.PlanOf(s.env(r.Context()), pins.ForPlan(cfg))
	if err != nil {
		refuse(w, &event.Refusal{Kind: cluster.RefusedInvalid, Text: err.Error()})
		return
	}
	plan := ops.NewPlan(state, &cfg, p)
	plan.Images, plan.Down, plan.WhyDown = pins.Images, outages.Down, outages.WhyDown
	plan.Removes, plan.Remarks = ops.Removals(state, &cfg), append(remarks, ops.Unmeasured(p)...)
	if c.Role != cluster.Admin { // these are texts, which quote parameters
		plan.Config, plan.Remarks = differenceFor(c, &state.Config, &cfg), nil
	}
	answer(w, http.StatusOK, plan)
}

func (s *server) planFor(ctx context.Context, c Caller, cfg *cluster.Config) (*cluster.Plan, error) {
	if c.Role != cluster.Admin {
		s.planning.Lock()
		defer s.planning.Unlock()
	}
	return s.Plan(ctx, cfg)
}

func (s *server) request(w http.ResponseWriter, r *http.Request) {
	var req event.Request
	if decode(w, r, &req) {
		s.carryOut(w, r, req)
	}
}

// carryOut checks a request as a client has made it, has it done, and answers.
func (s *server) carryOut(w http.ResponseWriter, r *http.Request, req client.Request) {
	matched, no := ifMatch(r, &req)
	fail := func(no *client.Refusal) {
		if state, _ := s.State(); no.Kind == cluster.RefusedConflict && matched != 0 && matched != state.Revision {
			no = ops.ChangedMeanwhile(client.RefusedChanged, state)
		}
		refuse(w, no)
	}
	if state, _ := s.State(); no == nil {
		no = ops.CheckTexts(state, &req)
	}
	if c := callerOf(r); no == nil && c.Role != cluster.Admin {
		state, local := s.State()
		if no = ops.LimitToOperator(c.forOps(), state, &req); no != nil {
			s.log.Warn("a request is refused", "by", c.signature("", local.Node), "reason", no.Text)
		}
	}
	if no != nil {
		fail(no)
		return
	}
	state, _ := s.State()
	if err := s.checker(r.Context(), state).Admit(&req); err != nil {
		refuseOrder(w, err)
		return
	}
	reply := s.Request(r.Context(), req)
	if reply.Err != nil {
		fail(reply.Err)
		return
	}
	answer(w, http.StatusOK, client.Answer{Index: reply.Index, Off: reply.Off, Lost: reply.Text})
}

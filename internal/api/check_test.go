package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/view/redact"
	"linuxha/internal/view/status"
)

// running is a daemon with a state; it takes every request.
type running struct {
	Daemon
	state *cluster.State
	taken []event.Request
	asked []string // resources that nodes were asked about, by node
}

func viewOf(d Daemon) *status.View {
	state, local := d.State()
	return status.Of(state, local, time.Now())
}

func (d *running) State() (*cluster.State, *event.Local) {
	return d.state, &event.Local{Node: "alpha", Quorate: true}
}
func (d *running) View() *status.View                     { return viewOf(d) }
func (d *running) Changed() <-chan struct{}               { return make(chan struct{}) }
func (d *running) Uncommitted() []cluster.AttributeChange { return nil }
func (d *running) Warnings() []client.Warning             { return nil }
func (d *running) Excluded() bool                         { return false }
func (d *running) PastSecrets() *redact.Past              { return new(redact.Past) }
func (d *running) AgentMetadata(cluster.Agent) *cluster.AgentMetadata {
	return &cluster.AgentMetadata{}
}
func (d *running) Plan(context.Context, *cluster.Config) (*cluster.Plan, error) {
	return &cluster.Plan{}, nil
}

func (d *running) Foresee(*cluster.State) (*cluster.Plan, error) { return &cluster.Plan{}, nil }

// CheckAgents finds everything wrong that is called "bad"; beta does not answer.
func (d *running) CheckAgents(_ context.Context, questions map[string][]cluster.AgentUse) map[string]NodeAnswer {
	d.asked = nil
	answers := map[string]NodeAnswer{"beta": {Err: errors.New("no route to host")}}
	for _, u := range questions["alpha"] {
		d.asked = append(d.asked, u.Resource)
		if strings.HasPrefix(u.Resource, "bad") {
			a := answers["alpha"]
			a.Problems = append(a.Problems, cluster.AgentProblem{Resource: u.Resource, Text: "no such agent"})
			answers["alpha"] = a
		}
	}
	return answers
}
func (d *running) Request(_ context.Context, r event.Request) event.Reply {
	d.taken = append(d.taken, r)
	return event.Reply{Index: 7}
}

// serve returns a client of d.
func serve(t *testing.T, d Daemon) *client.Client {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(NewHandler(d))
	server.Listener.Close()
	server.Listener = l
	server.Start()
	t.Cleanup(server.Close)
	return client.NewClient(socket)
}

func parse(t *testing.T, text string) *cluster.Config {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "t.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

const power = "fence_device \"power\" {\n agent = \"fence_apc\"\n hosts = [\"alpha\", \"beta\"]\n}\n"

func services(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "resource \"r%d\" {\n agent = \"ha:process\"\n params = { command = \"sleep 9\" }\n}\n", i+1)
	}
	return b.String()
}

// situation is a cluster of two in which every service of the configuration runs.
func situation(t *testing.T, text string) *cluster.State {
	s := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Config: *parse(t, text), Revision: 5, Index: 5}
	for i, name := range []string{"alpha", "beta"} {
		s.Members = append(s.Members, cluster.Member{Name: name, State: cluster.NodeOnline, Links: []string{fmt.Sprintf("10.1.0.%d:694", i+1)}})
	}
	for _, r := range s.Config.Resources {
		s.Members[0].History = append(s.Members[0].History, cluster.ResourceHistory{ID: r.ID, Operations: []cluster.HistoryEntry{{Operation: "start", CallID: 1}}})
	}
	return s
}

// What takes away protection, or much of what runs, has to be allowed in words, whoever asks.
func TestRemovals(t *testing.T) {
	for _, tt := range []struct{ name, old, new, want string }{
		{"nothing", power + services(4), power + services(4), ""},
		{"two of four", power + services(4), power + services(2), ""},
		{"three of nine", power + services(9), power + services(6), "3 of 9 running services (r7, r8, r9)"},
		{"three of ten", power + services(10), power + services(7), ""},
		{"all", power + services(2), power, "all running services (r1, r2)"},
		{"the fence device", power + services(1), services(1), "the last fence device, power"},
		{"a file of another cluster", power + services(20), "cluster \"c\" {}\n", "the last fence device, power (a lost node is then recovered only after 'ha fence confirm') " +
			"and all running services (r1, r2, r3, r4, r5, r6, r7, r8 and 12 more)"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := &running{state: situation(t, tt.old)}
			c, cfg := serve(t, d), parse(t, tt.new)
			plan, err := c.Plan(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(plan.Removes, " and "); !strings.HasPrefix(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("the plan says %q, want %q", got, tt.want)
			}
			request := client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: *cfg}}}}
			_, err = c.Request(t.Context(), request)
			refused, _ := errors.AsType[*client.Refusal](err)
			if (err != nil) != (tt.want != "") || err != nil && (refused == nil || refused.Kind != cluster.RefusedUnsafe || !strings.Contains(refused.Text, tt.want)) {
				t.Errorf("the request: %v", err)
			}
			d.taken = nil
			request.AllowRemoval = true
			if _, err := c.Request(t.Context(), request); err != nil || len(d.taken) != 1 {
				t.Errorf("the request that allows it: %v, %d taken", err, len(d.taken))
			}
		})
	}
}

// A configuration that cannot be meant is refused by both routes, each problem with its
// object; what is wrong in the running one already does not hold up another change.
func TestProblemsOfAConfiguration(t *testing.T) {
	state := situation(t, power+services(1)+"location \"old\" {\n resource = \"r1\"\n node = \"gone\"\n score = 5\n}\n")
	d := &running{state: state}
	c := serve(t, d)
	same := state.Config
	plan, err := c.Plan(t.Context(), &same)
	if err != nil || len(plan.Remarks) == 0 || !strings.Contains(plan.Remarks[0].Text, `"gone"`) {
		t.Fatalf("the running configuration: %+v %v", plan, err)
	}
	worse := state.Config
	worse.Locations = append(worse.Locations[:1:1], cluster.Location{ID: "new", Resource: "r1", Node: "bta", Score: "5"})
	_, err = c.Plan(t.Context(), &worse)
	bad, ok := errors.AsType[*client.Invalid](err)
	if !ok || len(bad.Problems) != 1 || bad.Problems[0] != (config.Problem{At: "location new", Member: "node", Text: `there is no node "bta"`, Hint: `did you mean "beta"?`}) {
		t.Errorf("the plan: %v", err)
	}
	_, err = c.Request(t.Context(), client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: worse}}}})
	if bad, ok := errors.AsType[*client.Invalid](err); !ok || bad.Kind != cluster.RefusedInvalid || len(d.taken) != 0 {
		t.Errorf("the request: %v, %d taken", err, len(d.taken))
	}
}

// A circle of orders that runs already is told, and holds up no other change; a new one
// is refused.
func TestCircularOrders(t *testing.T) {
	circle := func(a, b string) string {
		return fmt.Sprintf("order \"%[1]s-%[2]s\" {\n first = %[1]q\n then = %[2]q\n}\norder \"%[2]s-%[1]s\" {\n first = %[2]q\n then = %[1]q\n}\n", a, b)
	}
	state := situation(t, power+services(4)+circle("r1", "r2"))
	d := &running{state: state}
	c := serve(t, d)
	plan, err := c.Plan(t.Context(), parse(t, power+services(5)+circle("r1", "r2")))
	if err != nil || !slices.ContainsFunc(plan.Remarks, func(p config.Problem) bool { return p.At == "order r2-r1" }) {
		t.Errorf("beside a circle that runs: %+v, %v", plan, err)
	}
	_, err = c.Plan(t.Context(), parse(t, power+services(4)+circle("r1", "r2")+circle("r3", "r4")))
	if bad, ok := errors.AsType[*client.Invalid](err); !ok || len(bad.Problems) != 1 || bad.Problems[0].At != "order r4-r3" {
		t.Errorf("a new circle: %v", err)
	}
	status, err := c.Status(t.Context())
	if err != nil || !slices.ContainsFunc(status.Warnings, func(w client.Warning) bool {
		return w.Code == "circular-order" && strings.HasPrefix(w.Text, "order r2-r1: ")
	}) {
		t.Errorf("the status: %+v, %v", status.Warnings, err)
	}
}

// Nodes are asked about what a request changes, and for a plan about everything. What
// runs already refuses nothing, and neither does a node that does not answer.
func TestNodesAreAsked(t *testing.T) {
	bad := func(id string) string { return "resource \"" + id + "\" {\n agent = \"lsb:x\"\n}\n" }
	d := &running{state: situation(t, power+services(2)+bad("bad1"))}
	c := serve(t, d)
	request := func(text string) error {
		_, err := c.Request(t.Context(), client.Request{Commands: []cluster.Command{{Config: &cluster.ConfigChange{Config: *parse(t, text)}}}})
		return err
	}
	plan, err := c.Plan(t.Context(), parse(t, power+services(3)+bad("bad1")))
	if err != nil || len(plan.Remarks) != 2 || plan.Remarks[0].At != "resource bad1" || plan.Remarks[1].At != "node beta" || len(d.asked) != 5 {
		t.Errorf("a good plan beside something bad: %v, %+v, asked %q", err, plan, d.asked)
	}
	if err := request(power + services(3) + bad("bad1")); err != nil || !slices.Equal(d.asked, []string{"r3"}) {
		t.Errorf("a good request: %v, asked %q", err, d.asked)
	}
	if err := request(power + services(2) + bad("bad1") + bad("bad2")); err == nil || err.Error() != "resource bad2: no such agent" {
		t.Errorf("a bad request: %v", err)
	}
}

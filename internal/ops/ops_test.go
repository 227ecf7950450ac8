package ops

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/scheduler"
)

const site = `
cluster "c" {}
fence_device "power" {
  agent = "fence_apc"
  hosts = ["a", "b"]
}
resource "web" { agent = "ocf:test:web" }
resource "db" { agent = "ocf:test:db" }
clone "dbs" {
  resource = "db"
  meta     = { promotable = true }
}
resource "far" { agent = "ocf:test:web" }
ticket "t" {
  ticket   = "west"
  resource = "far"
}
`

// world is a cluster of a and b with the real scheduler. web runs on a, and db is promoted there.
type world struct {
	*testing.T
	s    *cluster.State
	now  time.Time
	role cluster.AccessRole

	inClient bool
	unable   []string // services that their next node could not start
}

func newWorld(t *testing.T, format int, more string) *world {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(site + more)})
	if err != nil {
		t.Fatal(err)
	}
	w := &world{T: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), role: cluster.Admin}
	w.s = &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: format}
	for i, name := range []string{"a", "b"} {
		w.s.Members = append(w.s.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
	}
	w.must(cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}})
	w.result("a", "web", "monitor", cluster.CodeOK)
	w.result("a", "db", "monitor", cluster.CodePromoted)
	w.result("b", "db", "monitor", cluster.CodeOK)
	w.attribute("a", "master-db", "100")
	w.attribute("b", "master-db", "10")
	return w
}

func (w *world) commit(commands ...cluster.Command) error {
	next, no := w.s.Suppose(w.now, commands...)
	if w.s = next; no != nil {
		return rejected(no)
	}
	return nil
}

func (w *world) must(commands ...cluster.Command) {
	w.Helper()
	if err := w.commit(commands...); err != nil {
		w.Fatal(err)
	}
}

func (w *world) attribute(node, name, value string) {
	w.must(cluster.Command{Attribute: &cluster.AttributeChange{Node: node, Name: name, Value: value}})
}

// result records an operation. Unless it is a probe, it was expected to succeed.
func (w *world) result(node, id, operation string, rc int) {
	w.Helper()
	m, instance, expected := w.s.Member(node), id, 0
	if id == "db" || id == "pg-server" {
		instance = fmt.Sprint(id, ":", m.RaftID-1)
	}
	if operation == "monitor" {
		expected = cluster.CodeNotRunning
	}
	w.must(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: id, Instance: instance, Agent: w.s.Config.FindResource(id).Agent, FailCount: operation != "monitor" && rc != 0,
		Entry: cluster.HistoryEntry{Operation: operation, CallID: m.LastCall + 1, RC: rc, TransitionKey: cluster.TransitionKey(1, 1, expected, "l")},
	}})
}

func (w *world) env() (Env, error) {
	unable := func(*cluster.State) ([]string, error) { return slices.Clone(w.unable), nil }
	if w.inClient {
		unable = nil
	}
	return Env{State: w.s, Now: w.now, Caller: Caller{Name: "user anna", Role: w.role}, InClient: w.inClient, Unable: unable, Schedule: func(s *cluster.State) (*cluster.Plan, error) {
		status := s.Status(w.now)
		status.Quorate = true
		return scheduler.Schedule(s.SchedulerConfig(), status, w.now, scheduler.Options{Reasons: true})
	}}, nil
}

func (w *world) try(o client.Order) (*Change, error) {
	return Run(w.env, o, func(c *Change) error {
		Sign(&c.Request, "anna")
		return w.commit(append(c.Request.Commands, c.Audit("anna")...)...)
	})
}

func (w *world) give(o client.Order) client.Result {
	w.Helper()
	c, err := w.try(o)
	if err != nil {
		w.Fatalf("%+v: %v", o, err)
	}
	return c.Result
}

func (w *world) refused(o client.Order, kind cluster.RefusalKind, text string) {
	w.Helper()
	before := w.s
	_, err := w.try(o)
	if no, is := errors.AsType[*client.Refusal](err); !is || no.Kind != kind || !strings.Contains(no.Text, text) || w.s != before {
		w.Errorf("%+v: %#v, want it refused as %s with %q", o, err, kind, text)
	}
}

// examples have one valid order for each operation, and what it leaves in the event log.
var examples = []struct {
	client.Order
	logs string
}{
	{client.Order{Do: "move", Resource: "web", Node: "b"}, "anna moves web to b"},
	{client.Order{Do: "move", Resource: "web"}, "anna moves web away from a"},
	{client.Order{Do: "move", Resource: "web", Node: "a"}, "anna keeps web on a"},
	{client.Order{Do: "move", Resource: "dbs"}, "anna moves dbs away from a"},
	{client.Order{Do: "ban", Resource: "web", For: time.Hour}, "by anna: the ban of web from a begins (for 1h0m0s)"},
	{client.Order{Do: "ban", Resource: "db", Promoted: true}, "by anna: the ban of dbs from a begins"},
	{client.Order{Do: "clear", Resource: "web"}, ""},
	{client.Order{Do: "restart", Resource: "web"}, "anna restarts web"},
	{client.Order{Do: "restart", Resource: "dbs"}, "anna restarts dbs"},
	{client.Order{Do: "stop", Resource: "web"}, "by anna: web is to be stopped"},
	{client.Order{Do: "start", Resource: "web"}, "by anna: web is to be started"},
	{client.Order{Do: "unmanage", Resource: "web"}, "by anna: web is unmanaged"},
	{client.Order{Do: "manage", Resource: "web"}, "by anna: web is managed again"},
	{client.Order{Do: "cleanup"}, "anna cleans up all resources on all nodes"},
	{client.Order{Do: "probe", Resource: "dbs", Node: "b"}, "anna probes dbs on b"},
	{client.Order{Do: "rebuild", Resource: "pg", Node: "b"}, "anna rebuilds the replica of pg-server on b"},
	{client.Order{Do: "promote-with-loss", Resource: "pg", Node: "b"}, "anna lets pg-server be promoted on b"},
	{client.Order{Do: "forget-database", Resource: "pg"}, "anna deletes the record of pg-server"},
	{client.Order{Do: "standby", Node: "a", IfSafe: true}, "by anna: a in standby"},
	{client.Order{Do: "online", Node: "a"}, "by anna: a out of standby"},
	{client.Order{Do: "maintenance", Node: "a"}, "by anna: a in maintenance"},
	{client.Order{Do: "maintenance-off"}, "by anna: the maintenance of the cluster ends"},
	{client.Order{Do: "fence", Node: "b", Off: true}, ""},
	{client.Order{Do: "fence-confirm", Node: "lost"}, ""},
	{client.Order{Do: "remove", Node: "off"}, "anna removes off"},
	{client.Order{Do: "token", TokenHash: "h", For: time.Hour}, "anna creates a join token"},
	{client.Order{Do: "cluster-stop"}, "asked for by anna"},
	{client.Order{Do: "cluster-start"}, "asked for by anna"},
	{client.Order{Do: "ticket-grant", Ticket: "west"}, "anna grants ticket west"},
	{client.Order{Do: "ticket-revoke", Ticket: "west"}, "anna revokes ticket west"},
	{client.Order{Do: "ticket-standby", Ticket: "west"}, "anna puts ticket west in standby"},
	{client.Order{Do: "ticket-activate", Ticket: "west"}, "anna activates ticket west"},
	{client.Order{Do: "access-grant", Right: &client.Grant{Kind: cluster.UserRight, Name: "bob"}}, "anna gives the role viewer to user bob"},
	{client.Order{Do: "access-revoke", Right: &client.Grant{Name: "bob"}}, "anna revokes the right of user bob"},
	{client.Order{Do: "access-open", Part: "health"}, "anna opens health"},
	{client.Order{Do: "access-close", Part: "health"}, "anna closes health"},
	{client.Order{Do: "apply", Draft: &client.Draft{Text: site}, Note: "again"}, "by anna: again"},
	{client.Order{Do: "rollback", Revision: 1}, "by anna: back to revision 1"},
	{client.Order{Do: "confirm"}, "by anna: it is confirmed"},
	{client.Order{Do: "take-back"}, "by anna: it will not be confirmed"},
}

// Every operation has a dry run that changes nothing, keeps to its role, and records its caller.
func TestEveryOperation(t *testing.T) {
	untried := operations()
	for _, x := range examples {
		untried = slices.DeleteFunc(untried, func(op operation) bool { return op.name == x.Do })
		t.Run(x.Do, func(t *testing.T) {
			w := newWorld(t, cluster.Format, "")
			switch x.Do {
			case "rebuild":
				w = withDatabase(t, "b")
			case "promote-with-loss":
				w = withDatabase(t)
				w.losePrimary()
			case "forget-database":
				w.s.Databases = withDatabase(t).s.Databases
			case "fence-confirm":
				w.s.Members = append(w.s.Members, cluster.Member{Name: "lost", State: cluster.NodeLost, Incarnation: cluster.Incarnation{Node: "lost", Counter: 1}})
			case "remove":
				w.s.Members = append(w.s.Members, cluster.Member{Name: "off", State: cluster.NodeOffline})
			case "access-revoke":
				w.give(client.Order{Do: "access-grant", Right: &client.Grant{Kind: cluster.UserRight, Name: "bob"}})
			case "cluster-start":
				w.give(client.Order{Do: "cluster-stop"})
			case "confirm", "take-back":
				w.give(client.Order{Do: "apply", Draft: &client.Draft{Text: site}, For: time.Hour})
			}
			w.role = cluster.AccessRoles[slices.Index(cluster.AccessRoles, find(x.Do).role)-1]
			w.refused(x.Order, client.RefusedForbidden, "needs the role")

			w.role = find(x.Do).role
			env, _ := w.env()
			env.Former = func(uint64) (*config.Document, error) { return config.Read(config.Source{Text: []byte(site)}) }
			before, _ := cluster.EncodeState(w.s)
			c, err := Prepare(env, x.Order)
			if err != nil {
				t.Fatal(err)
			}
			v, _, err := c.Consequences()
			if after, _ := cluster.EncodeState(w.s); err != nil || string(after) != string(before) {
				t.Fatalf("the dry run has failed (%v), or changed the state", err)
			}
			x.Consent = v.Consent
			if c, err = Prepare(env, x.Order); err != nil {
				t.Fatal(err)
			}
			Sign(&c.Request, "anna")
			w.must(append(c.Request.Commands, c.Audit("anna")...)...)
			if last := w.s.Events[len(w.s.Events)-1].Text; !strings.Contains(last, x.logs) {
				t.Errorf("the event is %q, want %q", last, x.logs)
			}
		})
	}
	for _, op := range untried {
		t.Errorf("%s has no example", op.name)
	}
}

// A field that the table does not know would be ignored in silence.
func TestEveryFieldIsAnArgument(t *testing.T) {
	for field := range reflect.TypeFor[client.Order]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "do" && name != "consent" && !slices.ContainsFunc(argumentsOf(&client.Order{}), func(a given) bool { return string(a.argument) == name }) {
			t.Errorf("%s is missing from argumentsOf", name)
		}
	}
}

func TestBadOrders(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	for text, o := range map[string]client.Order{
		"there is no operation":  {Do: "dance"},
		`needs the field "node`:  {Do: "standby"},
		`not take the field`:     {Do: "stop", Resource: "web", For: time.Hour},
		"not for both":           {Do: "maintenance", Resource: "web", Node: "a"},
		"at most 366 days":       {Do: "standby", Node: "a", For: -1},
		"control character":      {Do: "cleanup", Resource: "a\nb"},
		"not a promotable clone": {Do: "ban", Resource: "web", Promoted: true},
		"runs on 2 nodes":        {Do: "ban", Resource: "db"},
		"runs on 0 nodes":        {Do: "move", Resource: "far"},
		"only a token has":       {Do: "access-grant", Right: &client.Grant{Kind: cluster.TokenRight, Name: "bob"}},
		"there is no role":       {Do: "access-grant", Right: &client.Grant{Kind: cluster.UserRight, Name: "bob", Role: "king"}},
		"only its name":          {Do: "access-revoke", Right: &client.Grant{Name: "bob", Role: cluster.Admin}},
		"metrics or health":      {Do: "access-open", Part: "state"},
		"and not both":           {Do: "apply"},
	} {
		w.refused(o, cluster.RefusedInvalid, text)
	}
	for text, o := range map[string]client.Order{
		`did you mean "web"?`: {Do: "cleanup", Resource: "wep"},
		"there are a, b":      {Do: "clear", Resource: "web", Node: "somewhere"},
		"there are west":      {Do: "ticket-grant", Ticket: "east"},
	} {
		w.refused(o, cluster.RefusedNotFound, text)
	}
}

func TestABanKeepsTheLastNode(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.role = cluster.Operator
	w.give(client.Order{Do: "ban", Resource: "web", Node: "b"})
	w.refused(client.Order{Do: "ban", Resource: "web"}, cluster.RefusedUnsafe, "--force")
	w.give(client.Order{Do: "ban", Resource: "web", Force: true})
	w.give(client.Order{Do: "ban", Resource: "dbs", Node: "b", Promoted: true})
	w.refused(client.Order{Do: "ban", Resource: "dbs", Promoted: true}, cluster.RefusedUnsafe, "--force")

	w.give(client.Order{Do: "move", Resource: "web", Node: "b"})
	index := w.s.Index
	if r := w.give(client.Order{Do: "clear", Resource: "web"}); len(r.Constraints) != 2 || r.Move == nil || len(w.s.Moves) > 0 || w.s.Index != index+1 {
		t.Errorf("clear is not one entry that ends all three: %+v", r)
	}
}

func TestAStandbyThatLeavesAServiceDown(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.give(client.Order{Do: "ban", Resource: "dbs", Node: "b", Promoted: true})
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run dbs;")
	w.give(client.Order{Do: "standby", Node: "b", IfSafe: true})
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "web, dbs")
	if r := w.give(client.Order{Do: "standby", Node: "a"}); !slices.Equal(r.Down, []string{"web", "dbs"}) {
		t.Errorf("%+v", r)
	}
}

func TestAnUnhealthyInstanceIsNoReplacement(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "nginx" { agent = "ocf:test:web" }
clone "site" { resource = "nginx" }`)
	w.result("a", "nginx", "monitor", cluster.CodeOK)
	w.result("b", "nginx", "monitor", cluster.CodeOK)
	w.attribute("b", "#check-nginx", "failed GET / returned 500")
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run site;")
	w.refused(client.Order{Do: "ban", Resource: "site", Node: "a"}, cluster.RefusedUnsafe, "no other node can run site")
	w.attribute("a", "#check-nginx", "failed GET / returned 500")
	w.give(client.Order{Do: "standby", Node: "a", IfSafe: true})
}

func TestAnUnhealthyReplicaIsNoSuccessor(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.attribute("b", "#check-db", "failed refused")
	w.refused(client.Order{Do: "ban", Resource: "dbs", Node: "a", Promoted: true}, cluster.RefusedUnsafe, "no other node can run dbs")
}

func TestAReplicaMayLeaveAnUnhealthyPrimaryUnlessItIsTheLast(t *testing.T) {
	w, standby := newWorld(t, cluster.Format, ""), client.Order{Do: "standby", Node: "b", IfSafe: true}
	w.attribute("a", "#check-db", "starting")
	w.refused(standby, cluster.RefusedUnsafe, "no node could run dbs")
	w.s.Members = append(w.s.Members, cluster.Member{Name: "c", RaftID: 3, State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: "c", Counter: 1}})
	w.result("c", "db", "monitor", cluster.CodeOK)
	w.give(standby)
}

func TestAnUnhealthyServiceElsewhereAllowsAStandby(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.attribute("a", "#check-web", "failed GET / returned 500")
	w.give(client.Order{Do: "standby", Node: "b", IfSafe: true})
}

func TestASafeStandbyNeedsTheCheckOfTheNextNode(t *testing.T) {
	w, standby := newWorld(t, cluster.FormatPrepare-1, ""), client.Order{Do: "standby", Node: "a", IfSafe: true}
	w.refused(standby, cluster.RefusedConflict, "b runs an older version")
	w.s.Member("b").Format, w.inClient = cluster.FormatPrepare, true
	w.refused(standby, cluster.RefusedConflict, "this daemon runs an older version")
	w.inClient, w.unable = false, []string{"web"}
	w.refused(standby, cluster.RefusedUnsafe, "no node could run web;")
	w.unable = []string{"far"} // it is down anyway
	w.give(standby)
}

// An older daemon refuses an operator's whole request if it touches a transient attribute.
func TestAnOperatorsOnlineBesideAnOlderDaemon(t *testing.T) {
	w := newWorld(t, cluster.FormatSatellites, "")
	w.role, w.inClient = cluster.Operator, true
	w.give(client.Order{Do: "standby", Node: "b"})
	w.attribute("b", "standby", "on")
	c, err := w.try(client.Order{Do: "online", Node: "b"})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Request.Commands) != 1 || w.s.Config.Standby("b") || !strings.Contains(c.Result.Problem, "transient attribute") {
		t.Errorf("%d commands, %+v", len(c.Request.Commands), c.Result)
	}
	w.role = cluster.Admin
	if r := w.give(client.Order{Do: "online", Node: "b"}); w.s.Standby("b") || r.Problem != "" {
		t.Errorf("an admin leaves the transient standby: %+v", r)
	}
}

func TestOnlineEndsEveryStandbyThatItCan(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "app" {
  agent = "ocf:test:web"
  op "start" { on_fail = "standby" }
}`)
	w.role = cluster.Operator
	w.attribute("b", "standby", "on")
	if r := w.give(client.Order{Do: "online", Node: "b"}); w.s.Standby("b") || r.Problem != "" {
		t.Errorf("a transient standby is left: %+v", r)
	}
	w.attribute("b", "standby", "off")
	if w.give(client.Order{Do: "standby", Node: "b"}); w.s.Member("b").Attribute("standby") != "" {
		t.Error("a transient attribute overrides the standby")
	}
	w.result("b", "app", "start", 1)
	if r := w.give(client.Order{Do: "online", Node: "b"}); !strings.Contains(r.Problem, "ha resource cleanup --node b") {
		t.Errorf("a standby by a failure is not reported: %+v", r)
	}
}

func TestOperatorsKeepOffFenceDevices(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.role = cluster.Operator
	for _, op := range operations() {
		if slices.Contains(slices.Concat(op.needs, op.takes), resource) && op.role == cluster.Operator {
			w.refused(client.Order{Do: op.name, Resource: "power"}, client.RefusedForbidden, "fence device")
		}
	}
	w.result("b", "power", "start", 1)
	w.result("b", "web", "start", 1)
	for _, r := range []client.Request{
		{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "power", Node: "a"}}}},
		{Commands: []cluster.Command{{Forget: &cluster.HistoryForget{Failcount: true}}}},
		{Refresh: &cluster.HistoryForget{Resource: "power"}},
	} {
		if limitRequest(Caller{Role: cluster.Operator}, w.s, &r) == nil {
			t.Errorf("%+v is allowed", r)
		}
	}
	w.refused(client.Order{Do: "probe"}, client.RefusedForbidden, "power")
	if w.give(client.Order{Do: "cleanup"}); !slices.Equal(failing(w.s), []string{"power"}) {
		t.Errorf("after an operator's cleanup, %v have failures", failing(w.s))
	}
}

func TestRestartGuards(t *testing.T) {
	restart := client.Order{Do: "restart", Resource: "web"}
	w := newWorld(t, cluster.Format, `resource "app" {
  agent = "ocf:test:web"
  op "stop" { on_fail = "block" }
}
order "o" {
  first = "web"
  then  = "app"
}`)
	w.result("a", "app", "monitor", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "far"}, cluster.RefusedConflict, "does not run")
	w.give(client.Order{Do: "maintenance", Node: "a"})
	w.refused(restart, cluster.RefusedConflict, "ha node ready a")
	w.give(client.Order{Do: "maintenance-off", Node: "a"})
	well := w.s
	w.result("a", "app", "stop", 1)
	w.refused(restart, cluster.RefusedConflict, "cannot stop web")
	w.s = well
	w.give(restart)
	w.refused(restart, cluster.RefusedConflict, "under way")
	w.refused(client.Order{Do: "move", Resource: "web"}, cluster.RefusedConflict, "in progress")

	open := w.s
	if w.give(client.Order{Do: "start", Resource: "web"}); len(w.s.Restarts) > 0 {
		t.Error("a start does not cancel it")
	}
	w.s = open
	if Due(w.s, w.now.Add(cluster.RestartLimit)) != nil {
		t.Error("it times out early")
	}
	if w.must(Due(w.s, w.now.Add(cluster.RestartLimit+1))...); len(w.s.Restarts) > 0 {
		t.Error("it does not time out")
	}
}

// The other instances would stay stopped until the restart times out.
func TestARestartLetsAGuestShutDown(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "mail" {
  agent  = "ha:vm"
  params = { definition = file("/srv/mail.xml"), shutdown_timeout = "10min" }
}`)
	w.result("a", "mail", "monitor", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "mail"}, cluster.RefusedConflict, "no node can read a valid definition")
	w.must(w.s.Member("a").SetVMDefinitions(map[string]cluster.VMDefinition{"mail": {UUID: "1"}})...)
	w.give(client.Order{Do: "restart", Resource: "mail"})
	if len(w.s.Restarts) != 1 || Due(w.s, w.now.Add(11*time.Minute)) != nil {
		t.Error("it times out before the stop does")
	}
}

func TestRestartOfACloneWithABlockedInstance(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "copy" {
  agent = "ocf:test:web"
  op "stop" { on_fail = "block" }
}
clone "copies" { resource = "copy" }`)
	w.result("a", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "stop", 1)
	w.refused(client.Order{Do: "restart", Resource: "copies"}, cluster.RefusedConflict, "copy is blocked on b")
	w.refused(client.Order{Do: "standby", Node: "b", IfSafe: true}, cluster.RefusedUnsafe, "copy is blocked on b")
}

func TestNoRestartOfTheLastInstanceOfASite(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "copy" { agent = "ocf:test:web" }
clone "copies" { resource = "copy" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "copies" }
}`)
	w.result("a", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "start", 1)
	w.result("b", "copy", "stop", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "copies"}, cluster.RefusedConflict, "a has the only instance")
}

func TestRestartBesideOlderNodes(t *testing.T) {
	w, restart := newWorld(t, cluster.FormatRestarts-1, ""), client.Order{Do: "restart", Resource: "web"}
	w.refused(restart, cluster.RefusedConflict, "older version")
	env, _ := w.env()
	env.InClient = true
	c, err := Prepare(env, restart)
	if err != nil {
		t.Fatal(err)
	}
	script, before := c.Script(), config.Format(&w.s.Config)
	if w.must(script.Stop(w.s).Commands...); !w.s.Agreed().ServiceOf("web").Stopped || len(w.s.Moves) != 1 {
		t.Error("web is not stopped, or not kept on its node")
	}
	w.must(script.Start(w.s).Commands...)
	if w.must(script.Release(w.s).Commands...); string(config.Format(&w.s.Config)) != string(before) || len(w.s.Moves) > 0 {
		t.Error("something is left behind")
	}
}

func TestADrillEndsIfItsFencingIsNeverRequested(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.must(cluster.Command{Drill: &cluster.Drill{Service: "web", From: "a", To: "b", Fence: true}})
	begun, late := w.s, w.now.Add(drillFenceTime+1)
	if Due(w.s, w.now.Add(drillFenceTime)) != nil {
		t.Error("it ends early")
	}
	if w.must(Due(w.s, late)...); !strings.Contains(w.s.Chronicle.Drills[0].Error, "nothing was interrupted") {
		t.Errorf("%+v", w.s.Chronicle.Drills)
	}
	w.s = begun
	w.must(cluster.Command{Fence: &cluster.FenceBegin{Target: w.s.Member("a").Incarnation, Action: cluster.FenceReboot, Requested: "anna", Caller: "b"}})
	if w.s.Chronicle.OpenDrill() == nil || Due(w.s, late) != nil {
		t.Error("it ends while a slow device fences")
	}
}

func TestAnOrderStartsOverAfterAnotherChange(t *testing.T) {
	w, first := newWorld(t, cluster.Format, ""), true
	_, err := Run(w.env, client.Order{Do: "standby", Node: "a"}, func(c *Change) error {
		if first {
			first = false
			w.give(client.Order{Do: "standby", Node: "b"})
		}
		return w.commit(c.Request.Commands...)
	})
	if err != nil || !w.s.Standby("a") || !w.s.Standby("b") {
		t.Errorf("%v, overrides %v", err, w.s.Config.Holds())
	}
}

func TestRemovalOfANodeIsOneEntry(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.give(client.Order{Do: "standby", Node: "b"})
	if _, err := w.try(client.Order{Do: "remove", Node: "b"}); err == nil || !w.s.Standby("b") {
		t.Errorf("a refused removal has ended the standby: %v", err)
	}
	w.s.Members = append(w.s.Members, cluster.Member{Name: "off", State: cluster.NodeOffline})
	w.give(client.Order{Do: "standby", Node: "off"})
	if w.give(client.Order{Do: "remove", Node: "off"}); w.s.Member("off") != nil || w.s.Standby("off") {
		t.Error("the node or its standby is left")
	}
}

func TestRevokingANameIsOneEntry(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.give(client.Order{Do: "access-grant", Right: &client.Grant{Kind: cluster.UserRight, Name: "bob"}})
	w.give(client.Order{Do: "access-grant", Right: &client.Grant{Kind: cluster.TokenRight, Name: "bob"}, TokenHash: hashOf([]byte("token"))})
	index, revoke := w.s.Index, client.Order{Do: "access-revoke", Right: &client.Grant{Name: "bob"}}
	if r := w.give(revoke); len(r.Rights) != 2 || len(w.s.Rights()) > 0 || w.s.Index != index+1 {
		t.Errorf("%+v, and %v are left", r, w.s.Rights())
	}
	w.refused(revoke, cluster.RefusedNotFound, `no right called "bob"`)
}

const shop = `
resource "vip" { agent = "ocf:test:web" }
resource "nginx" { agent = "ocf:test:web" }
group "shop" { members = ["vip", "nginx"] }`

// newShop returns a world in which the group shop runs on a.
func newShop(t *testing.T) *world {
	w := newWorld(t, cluster.Format, shop)
	for _, id := range []string{"vip", "nginx"} {
		w.result("a", id, "monitor", cluster.CodeOK)
		w.s.Grants = append(w.s.Grants, cluster.Grant{Resource: id, Instance: id, Role: cluster.GrantStarted, Holders: []cluster.Incarnation{w.s.Member("a").Incarnation}})
	}
	return w
}

func (w *world) failToStart(node, id string) {
	w.result(node, id, "start", 1)
	w.attribute(node, "fail-count-"+id+"#start_0", "INFINITY")
	w.result(node, id, "stop", 0)
}

func TestOrdersWithoutEffectSayWhy(t *testing.T) {
	move, start := client.Order{Do: "move", Resource: "shop", Node: "b"}, client.Order{Do: "start", Resource: "shop"}
	first := func(do, resource, node string) func(*world) {
		return func(w *world) { w.give(client.Order{Do: do, Resource: resource, Node: node}) }
	}
	failed := func(w *world) { w.failToStart("a", "nginx"); w.failToStart("b", "nginx") }
	for _, tt := range []struct {
		cause func(*world)
		order client.Order
		want  string
	}{
		{func(*world) {}, move, ""},
		{func(*world) {}, client.Order{Do: "move", Resource: "shop"}, ""},
		{func(*world) {}, client.Order{Do: "move", Resource: "dbs", Node: "b"}, ""},
		{func(w *world) { w.failToStart("b", "nginx") }, move, "shop cannot move: nginx: its fail count forbids it on b"},
		{first("standby", "", "b"), move, "the state of b is standby"},
		{first("maintenance", "shop", ""), move, "first run: ha resource ready shop"},
		{first("maintenance", "shop", ""), client.Order{Do: "standby", Node: "a"}, "a cannot be drained: vip is unmanaged or in maintenance"},
		{first("stop", "shop", ""), start, ""},
		{first("stop", "nginx", ""), start, "'ha resource start nginx'"},
		{first("stop", "vip", ""), client.Order{Do: "start", Resource: "nginx"}, "'ha resource start vip'"},
		{first("stop", "shop", ""), client.Order{Do: "start", Resource: "nginx"}, "'ha resource start shop'"},
		{failed, start, "'ha resource cleanup nginx'"},
	} {
		w := newShop(t)
		tt.cause(w)
		if got := w.give(tt.order).Problem; !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s %s: %q, want %q", tt.order.Do, tt.order.Resource, got, tt.want)
		}
	}
}

func TestNoMoveToAnUnpreparedNode(t *testing.T) {
	w, move := newShop(t), client.Order{Do: "move", Resource: "shop", Node: "b"}
	w.must(w.s.Member("b").SetUnprepared([]string{"nginx"})...)
	w.refused(move, cluster.RefusedConflict, "shop was not moved and still runs on a: b could not start nginx: 'ha plan' shows why")
	w.must(cluster.Command{Event: &cluster.Event{
		Kind: "node", Node: "b", Severity: "warning", Details: map[string]string{cluster.Trouble: cluster.BanUnprepared},
		Text: cluster.CannotStart("b", "far") + "no image; " + cluster.CannotStart("b", "nginx") + "no memory",
	}})
	w.refused(move, cluster.RefusedConflict, "still runs on a: b could not start nginx: no memory")
	w.must(w.s.Member("b").SetUnprepared([]string{"far"})...)
	w.give(move)
}

func TestASafeStandbyRefusesWhatCannotLeave(t *testing.T) {
	w := newShop(t)
	w.give(client.Order{Do: "maintenance", Resource: "shop"})
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "ha resource ready shop")
}

func TestNoRestartOfAGroupWhoseMemberCannotStart(t *testing.T) {
	w, restart := newShop(t), client.Order{Do: "restart", Resource: "shop"}
	w.failToStart("b", "nginx")
	spareFailed := w.s
	w.failToStart("a", "nginx")
	w.refused(restart, cluster.RefusedConflict, "ha resource cleanup nginx")
	w.s = spareFailed
	w.give(restart)
}

func TestAPreviewTellsPendingWorkApart(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "app" { agent = "ocf:test:web" }`) // it has yet to start
	w.s.Member("b").State = cluster.NodeLost
	env, _ := w.env()
	c, err := Prepare(env, client.Order{Do: "stop", Resource: "web"})
	if err != nil {
		t.Fatal(err)
	}
	v, _, err := c.Consequences()
	if err != nil || len(v.Moves) < 2 || !slices.Equal(v.PendingFences, []string{"b"}) {
		t.Fatalf("%+v, %v", v, err)
	}
	for _, m := range v.Moves {
		if m.Instance == "web" && m.Pending || m.Instance == "app" && !m.Pending {
			t.Errorf("%+v", m)
		}
	}
}

package ops

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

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
	{client.Order{Do: "device-repaired", Resource: "power"}, "anna confirms the repair of fence device power"},
	{client.Order{Do: "accept-project", Resource: "shop"}, "anna accepts other images and data for shop"},
	{client.Order{Do: "probe", Resource: "dbs", Node: "b"}, "anna probes dbs on b"},
	{client.Order{Do: "promote-drbd", Resource: "disk"}, "by anna: disk may be promoted without its last primary"},
	{client.Order{Do: "forget-disks", Resource: "web"}, "anna deletes the record of the disks of web"},
	{client.Order{Do: "rebuild", Resource: "pg", Node: "b"}, "anna rebuilds the replica of pg-server on b"},
	{client.Order{Do: "promote-with-loss", Resource: "pg", Node: "b"}, "anna lets pg-server be promoted on b"},
	{client.Order{Do: "adopt-database", Resource: "pg", Node: "b"}, "by anna: pg is to be started with the data on b"},
	{client.Order{Do: "forget-database", Resource: "pg"}, "anna deletes the record of pg-server"},
	{client.Order{Do: "volume-disk", Resource: "data", Node: "b", Disk: "/dev/new"}, "by anna: the spare copy of data gets a disk on b"},
	{client.Order{Do: "forget-volume", Resource: "data"}, "anna deletes the record of volume data"},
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
	{client.Order{Do: "reboot"}, "anna begins a rolling reboot"},
	{client.Order{Do: "reboot-resume"}, "anna resumes the rolling reboot"},
	{client.Order{Do: "reboot-cancel"}, "anna cancels the rolling reboot"},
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
			case "adopt-database":
				w = withDatabase(t)
				w.refused(x.Order, client.RefusedConflict, "may still be running on a")
				w.losePrimary()
				w.s.Member("b").History = nil
				w.refused(client.Order{Do: x.Do, Resource: "pg", Node: "a"}, client.RefusedConflict, "must be online")
				w.problems = []cluster.AgentProblem{{Text: "there is no database"}}
				w.refused(x.Order, client.RefusedConflict, "on b, there is no database")
				w.problems = nil
			case "forget-database":
				w.s.Databases = withDatabase(t).s.Databases
			case "volume-disk":
				w = withVolume(t)
			case "forget-volume":
				w.s.Volumes = withVolume(t).s.Volumes
			case "device-repaired":
				w.refused(x.Order, client.RefusedConflict, "false success")
				digest := cluster.FenceDigest(w.s.Config.ParamsOf(w.s.Config.FindResource("power")))
				w.s.Facts.FalseReports = []cluster.FalseReport{{Device: "power", Digest: digest}}
				w.s.Member("b").State = cluster.NodeLost
				w.refused(x.Order, cluster.RefusedUnsafe, "b is lost")
				w.s.Member("b").State = cluster.NodeOnline
			case "accept-project":
				w = newWorld(t, cluster.Format, "resource \"shop\" {\n  agent = \"ha:compose\"\n  params = { directory = \"/srv/shop\", project = \"shop\" }\n}\n")
				w.refused(client.Order{Do: x.Do, Resource: "web"}, client.RefusedInvalid, "not a Compose project")
				w.result("a", "shop", "monitor", cluster.CodeOK)
				w.refused(x.Order, client.RefusedConflict, "is running")
				w.result("a", "shop", "stop", cluster.CodeOK)
			case "promote-drbd":
				w = newWorld(t, cluster.Format, drbdClone("disk", "r0")+drbdFence("b"))
			case "forget-disks":
				w.refused(x.Order, client.RefusedNotFound, "no record")
				w.s.GuestDisks = []cluster.GuestDisks{{UUID: "1", Resource: "web", Disks: []cluster.GuestDisk{{Image: "/overlay"}}}}
				w.refused(x.Order, client.RefusedConflict, "stop it first")
				w.s.Member("a").History = nil
			case "fence-confirm":
				w.s.Members = append(w.s.Members, cluster.Member{Name: "lost", State: cluster.NodeLost, Incarnation: cluster.Incarnation{Node: "lost", Counter: 1}})
			case "remove":
				w.s.Members = append(w.s.Members, cluster.Member{Name: "off", State: cluster.NodeOffline})
			case "access-revoke":
				w.give(client.Order{Do: "access-grant", Right: &client.Grant{Kind: cluster.UserRight, Name: "bob"}})
			case "reboot-resume", "reboot-cancel":
				w.refused(x.Order, client.RefusedConflict, "no rolling reboot")
				w = rebootWorld(t, client.Order{})
				w.turn(RebootHost{Problem: "no hook"}, "halted")
			case "cluster-start":
				w.give(client.Order{Do: "cluster-stop"})
			case "confirm", "take-back":
				w.give(client.Order{Do: "apply", Draft: &client.Draft{Text: site}, For: time.Hour})
			}
			w.role = cluster.AccessRoles[slices.Index(cluster.AccessRoles, find(x.Do).role)-1]
			w.refused(x.Order, client.RefusedForbidden, "needs the role")

			w.role = find(x.Do).role
			env := w.env()
			env.Former = func(uint64) (*config.Document, error) { return config.Read(config.Source{Text: []byte(site)}) }
			before, _ := cluster.EncodeState(w.s)
			c, err := Prepare(env, x.Order)
			if err != nil {
				t.Fatal(err)
			}
			v, err := c.Consequences()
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

func TestADrillEndsIfItsFencingIsNeverRequested(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	w.must(cluster.Command{Drill: &cluster.Drill{Service: "web", From: "a", To: "b", Fence: true}})
	begun, late := w.s, w.now.Add(drillFenceTime+1)
	if Due(w.s, w.now.Add(drillFenceTime)) != nil {
		t.Error("it ends early")
	}
	if w.must(Due(w.s, late)...); !strings.Contains(w.s.Facts.Drill.Error, "nothing was interrupted") {
		t.Errorf("%+v", w.s.Facts.Drill)
	}
	w.s = begun
	w.must(cluster.Command{Fence: &cluster.FenceBegin{Target: w.s.Member("a").Incarnation, Action: cluster.FenceReboot, Requested: "anna", Caller: "b"}})
	if w.s.OpenDrill() == nil || Due(w.s, late) != nil {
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
	w.refused(move, cluster.RefusedConflict, "shop was not moved and still runs on a: b is unfit: it could not start nginx: 'ha plan' shows why")
	w.must(cluster.Command{Event: cluster.HostProblem{
		Code: cluster.BanUnprepared, Severity: "warning", Resources: []string{"far", "nginx"}, Reasons: map[string]string{"far": "no image", "nginx": "no memory"},
	}.Event("b")})
	w.refused(move, cluster.RefusedConflict, "still runs on a: b is unfit: it could not start nginx: no memory")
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
	env := w.env()
	c, err := Prepare(env, client.Order{Do: "stop", Resource: "web"})
	if err != nil {
		t.Fatal(err)
	}
	v, err := c.Consequences()
	if err != nil || len(v.Moves) < 2 || !slices.Equal(v.PendingFences, []string{"b"}) {
		t.Fatalf("%+v, %v", v, err)
	}
	for _, m := range v.Moves {
		if m.Instance == "web" && m.Pending || m.Instance == "app" && !m.Pending {
			t.Errorf("%+v", m)
		}
	}
}

func TestStoppingAFenceDeviceWarns(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	for id, warns := range map[string]bool{"power": true, "web": false} {
		if r := w.give(client.Order{Do: "stop", Resource: id}); (r.Problem != "") != warns {
			t.Errorf("%s: %+v", id, r)
		}
	}
}

func TestRoutesNeedTheirFormat(t *testing.T) {
	for agent, refused := range map[cluster.Agent]bool{cluster.VirtualIPAgent: true, {Class: "ocf", Provider: "site", Type: "router"}: false} {
		r := cluster.Resource{ID: "ip", Kind: cluster.Primitive, Agent: agent, Params: cluster.Overriding(cluster.NVPair{Name: "routes", Value: "default dev eth0"})}
		change := cluster.Command{Config: &cluster.ConfigChange{Config: cluster.Config{Resources: []cluster.Resource{r}}}}
		if err := newWorld(t, cluster.FormatRoutes-1, "").s.TooNew(&change); (err != nil) != refused {
			t.Errorf("%v beside an older node: %v", agent, err)
		}
	}
}

func TestVRRPParametersNeedTheirFormats(t *testing.T) {
	for name, format := range map[string]int{"vrrp_checksum": cluster.FormatVRRPChecksum, cluster.FollowsParam: cluster.FormatVRRPFollows} {
		ip := cluster.Resource{ID: "ip", Params: cluster.Overriding(cluster.NVPair{Name: name, Value: "any"})}
		change := cluster.Command{Config: &cluster.ConfigChange{Config: cluster.Config{Resources: []cluster.Resource{ip}}}}
		if newWorld(t, format-1, "").s.TooNew(&change) == nil {
			t.Errorf("%s is accepted beside an older node", name)
		}
	}
}

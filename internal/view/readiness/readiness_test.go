package readiness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/config"
)

const (
	power = `fence_device "power" { agent = "fence_x" };`
	// web runs on n1 if it can.
	prefers = `location "first" {; resource = "web"; node = "n1"; score = 100; };`
	web     = `resource "web" { agent = "ocf:x:web" };` + prefers
	patient = `cluster "c" { fencing_wait = 600 };`
	vrrp    = `resource "nginx" { agent = "systemd:nginx" }; clone "pool" {; resource = "nginx"; meta = { stateless = true }; };
		resource "web" {; agent = "ha:ip"; params = { address = "10.0.1.100/24", serves = "pool", takeover = "vrrp" }; };`
	db = `resource "pg" { agent = "ocf:x:pg" }; clone "web" {; resource = "pg"; promotable = true; };`
)

// factsOf returns a cluster of voters on two links that is about to start what text says, in
// which ";" ends a line.
func factsOf(t testing.TB, nodes int, text string) Facts {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(strings.ReplaceAll(text, ";", "\n"))})
	if err != nil {
		t.Fatal(err)
	}
	s := &cluster.State{Format: cluster.Format}
	for n := 1; n <= nodes; n++ {
		s.Members = append(s.Members, cluster.Member{
			Name: fmt.Sprint("n", n), State: cluster.NodeOnline, Voter: n <= 7, Links: []string{fmt.Sprintf("10.0.1.%d:694", n), fmt.Sprintf("10.0.2.%d:694", n)},
		})
	}
	slices.SortFunc(s.Members, func(a, b cluster.Member) int { return strings.Compare(a.Name, b.Name) })
	return Facts{State: s.WithConfig(*cfg), Now: time.Unix(1e9, 0), Leader: "n1"}
}

// started lets the cluster start everything.
func started(f Facts) Facts {
	for _, n := range New(f).status.Nodes {
		f.State.Member(n.Name).History = slices.SortedFunc(slices.Values(n.History), func(a, b cluster.ResourceHistory) int { return strings.Compare(a.ID, b.ID) })
	}
	return f
}

func watchdogs(f *Facts) {
	for i := range f.State.Members {
		f.State.Members[i].WatchdogTimeout, f.State.Members[i].Lease = 5*time.Second, 5*time.Second
	}
}

func attribute(name string, values ...string) func(*Facts) {
	return func(f *Facts) {
		for i, value := range values {
			f.State.Members[i].Attributes = []cluster.NVPair{{Name: name, Value: value}}
		}
	}
}

// syncGroup is vrrp with a second service and address in its group. Both get the meta-attribute.
func syncGroup(meta string) string {
	return strings.Replace(vrrp, `serves = "pool"`, `serves = "pool", vrrp_group = "g"`, 1) + fmt.Sprintf(`
		resource "api" { agent = "systemd:api" }; clone "apis" {; resource = "api"; meta = { stateless = true, %s }; };
		resource "other" {; agent = "ha:ip"; meta = { %[1]s }; params = { address = "10.0.1.101/24", serves = "apis", takeover = "vrrp", vrrp_group = "g" }; };`, meta)
}

// isolate cuts a node from others on the first link, so that it holds the VRRP address beside n1.
func isolate(node string, others ...string) func(*Facts) {
	return func(f *Facts) {
		f.Holders, f.Deaf = map[string][]string{"web": {"n1", node}}, map[Path]bool{}
		for _, other := range others {
			f.Deaf[Path{node, other, 1}], f.Deaf[Path{other, node, 1}] = true, true
		}
	}
}

func TestWhatKeepsAServiceFromComingBack(t *testing.T) {
	delayed := `fence_device "power" {; agent = "fence_x"; params = { pcmk_delay_base = "n2:9s" }; };`
	address := func(agent, params string) string {
		return power + fmt.Sprintf(`resource "web" {; agent = %q; params = { %s }; };`, agent, params) + prefers
	}
	pinged := func(id string) string {
		return address("ocf:heartbeat:IPaddr2", `ip = "10.0.1.100"`) + fmt.Sprintf(`;resource "other" { agent = "ocf:x:other" };
			resource "ping" { agent = "ocf:pacemaker:ping" }; clone "pings" { resource = "ping" };
			location "connected" {; resource = %q; rule "r" {; when = "defined attr.pingd and attr.pingd lt 1"; score = -infinity; }; }`, id)
	}
	fenceOnFail := `cluster "c" { watchdog = { device = "/dev/watchdog", timeout = "5s" } };
		resource "web" {; agent = "ocf:x:web"; op "monitor" {; interval = 10; on_fail = "fence"; }; };` + prefers
	tiebreaker := func(f *Facts) {
		f.State.Tiebreaker = &cluster.Tiebreaker{ID: "record"}
		f.State.Grants = []cluster.Grant{{Resource: "web", Instance: "web", Holders: []cluster.Incarnation{{Node: "n1"}}}}
	}
	both := func(f *Facts) { watchdogs(f); tiebreaker(f) }
	cannotTake := func(node string) func(*Facts) {
		return func(f *Facts) { both(f); f.CannotTake = map[string]string{node: "no store"} }
	}
	lacks := func(id string) func(*Facts) {
		return func(f *Facts) { f.Unable = map[Place]string{{id, "n2"}: "no agent"} }
	}
	for _, c := range []struct {
		name         string
		nodes        int
		config       string
		change       func(*Facts)
		faults, want string // want has parts, divided by "|"
	}{
		{"all is well", 2, power + web, nil, "node:n1", "moves [n2]"},
		{"alone", 1, web, nil, "node:n1", "stops|no other node"},
		{"standby", 2, power + web + `node "n2" { standby = true }`, nil, "node:n1", "stops|ha node online n2"},
		{"maintenance of the spare", 2, power + web + `node "n2" { maintenance = true }`, nil, "node:n1", "stops|ha node ready n2"},
		{"ban", 2, power + web + `location "cli-ban-web-on-n2" {; resource = "web"; node = "n2"; score = -infinity; }`, nil, "node:n1", "stops|ha resource clear web n2"},
		{"fail count", 2, power + web, attribute("fail-count-web#start_0", "0", "INFINITY"), "node:n1", "stops|ha resource cleanup web"},
		{"missing agent", 2, power + web, lacks("web"), "node:n1", "stops|n2 cannot run web: no agent"},
		{"missing fence agent", 2, power + web, lacks("power"), "node:n1", "waits|n2 cannot call"},
		{"capacity", 2, power + `cluster "c" { placement_strategy = "utilization" }; node "n1" { utilization = { cpu = 4 } }; node "n2" { utilization = { cpu = 1 } };
			resource "web" {; agent = "ocf:x:web"; utilization = { cpu = 2 }; }`, nil, "node:n1", "stops|cannot run anywhere"},
		{"replica in sync", 2, power + db, attribute("master-pg", "10", "5"), "node:n1", "moves [n2]"},
		{"replica behind", 2, power + db, attribute("master-pg", "10", "-INFINITY"), "node:n1", "stops|promoted"},
		{"primary without its monitor", 2, power + db, attribute("master-pg", "10", "5"), "process:pg", "waits|no monitor"},
		{"no device", 3, web, nil, "node:n1", "waits|no fence device"},
		{"unsafe device", 3, `fence_device "d" { agent = "fence_sbd" };` + web, nil, "node:n1", "waits|no safe fence device"},
		{"host and device", 3, power + web, nil, "node:n1 device:power", "waits|has failed"},
		{"only the victim may call the device", 3, power + web + `node "n3" { witness = true }; location "l" {; resource = "power"; node = "n2"; score = -infinity; }`, nil, "node:n1", "waits|may call"},
		{"storage is not power", 3, `fence_device "d" { agent = "fence_scsi" };` + web, nil, "node:n1", "waits|cuts only storage"},
		{"power follows storage", 3, `fence_device "d" { agent = "fence_scsi" };` + power + web, nil, "node:n1", "moves|fence 10s guessed"},
		{"unless that device has failed", 3, `fence_device "d" { agent = "fence_scsi" };` + power + web, nil, "node:n1 device:power", "waits|cuts only storage"},
		{"watchdogs", 3, web, watchdogs, "node:n1", "moves|fence 11.2s configured"},
		{"watchdogs in a pair", 2, web, watchdogs, "node:n1", "waits|two voters"},
		{"watchdogs and a tie-breaker", 2, web, both, "node:n1", "moves [n2]|detect 1.5s|fence 11.2s configured"},
		{"a tie-breaker and a device", 2, power + web, tiebreaker, "node:n1", "moves [n2]|detect 1.5s|fence 5s guessed"},
		{"a tie-breaker without fencing", 2, web, tiebreaker, "node:n1", "waits|no fence device"},
		{"the server keeps the tie-breaker in a split", 2, web, both, "network:1 network:2", "<nil>"},
		{"an unplugged server loses it", 2, web, both, "cable:n1:1 cable:n1:2", "moves [n2]"},
		{"the server cannot take it in a split", 2, web, cannotTake("n1"), "network:1 network:2", "moves [n2]"},
		{"the server cannot take it from a lost spare", 2, web, cannotTake("n1"), "node:n2", "stops|no store|ha tiebreaker test"},
		{"the tie-breaker alone", 2, web, both, "store:tiebreaker", "<nil>"},
		{"a device does not replace an active tie-breaker", 2, power + web, both, "store:tiebreaker node:n2", "stops|tie-breaker has failed"},
		{"a sole voter waits for the other's watchdog", 2, web, func(f *Facts) { watchdogs(f); f.State.Members[0].Voter = false }, "node:n1", "moves [n2]|fence 11.2s"},
		{"a watchdog fences after a failure", 3, fenceOnFail, watchdogs, "process:web", "moves [n2]"},
		{"it does so with a tie-breaker", 2, fenceOnFail, both, "process:web", "moves [n2]"},
		{"unless the other node cannot take that", 2, fenceOnFail, cannotTake("n2"), "process:web", "no store"},
		{"it needs quorum without the node", 3, fenceOnFail, watchdogs, "process:web node:n3", "too few voters"},
		{"two of three", 3, power + web, nil, "node:n2 node:n3", "stops|no quorum"},
		{"two of five, one device", 5, power + web, nil, "node:n1 node:n2", "moves|fence 10s guessed"},
		{"a host without power is not waited for", 3, power + web, nil, "node:n1", "moves|detect 1s"},
		{"fencing_wait", 3, patient + power + web, nil, "node:n1", "moves|detect 10m1s"},
		{"fencing_wait in a pair", 2, patient + power + web, nil, "node:n1", "moves|detect 10m7.3s"},
		{"a device that cannot report the power state", 3, power + web, func(f *Facts) {
			digest := cluster.FenceDigest(f.State.Config.ParamsOf(f.State.Config.FindResource("power")))
			f.State.Devices = []cluster.DeviceState{{ID: "power", Digest: digest, Known: true, Actions: []string{"reboot", "off", "on"}}}
		}, "node:n1", "moves|detect 5s"},
		{"a pair is cut", 2, power + web, nil, "network:1 network:2", "<nil>"},
		{"the server of a pair is unplugged", 2, power + web, func(f *Facts) {
			f.State.Grants = []cluster.Grant{{Resource: "web", Instance: "web", Holders: []cluster.Incarnation{{Node: "n1"}}}}
		}, "cable:n1:1 cable:n1:2", "moves [n2]|detect 11.3s"},
		{"a pair with a head start is cut", 2, delayed + web, nil, "network:1 network:2", "moves [n2]"},
		{"one of two links", 3, power + web, nil, "cable:n1:1", "<nil>"},
		{"the last link", 3, power + web, func(f *Facts) { f.Deaf = map[Path]bool{{"n1", "n2", 2}: true, {"n3", "n1", 2}: true} }, "cable:n1:1", "moves|detect 5s"},
		{"the clients' cable", 2, address("ha:ip", `address = "10.0.1.100/24"`), nil, "cable:n1:1", "moves [n2]"},
		{"the clients' network", 2, address("ha:ip", `address = "10.0.1.100/24"`), nil, "network:1", "stops|by link 1"},
		{"a cable that nothing watches", 2, address("ocf:heartbeat:IPaddr2", `ip = "10.0.1.100"`), nil, "cable:n1:1", "waits|does not detect"},
		{"a ping rule", 2, pinged("web"), nil, "cable:n1:1", "moves [n2]"},
		{"another service's ping rule", 2, pinged("other"), nil, "cable:n1:1", "waits|does not detect"},
		{"process", 2, power + web, nil, "process:web", "restarts [n1]|detect 10s"},
		{"threshold", 2, power + `resource "web" {; agent = "ocf:x:web"; meta = { migration_threshold = 1 }; };` + prefers, nil, "process:web", "moves [n2]"},
		{"a stateless spare in standby", 2, vrrp + `node "n2" { standby = true }`, nil, "node:n1", "stops|in standby|ha node online n2"},
		{"a VRRP address that follows another", 3, strings.Replace(vrrp, `serves = "pool"`, `serves = "pool", vrrp_follows = "gw"`, 1) + `
			resource "gw" {; agent = "ha:ip"; params = { address = "10.0.1.1/24", takeover = "vrrp" }; };
			location "no-gw" {; resource = "gw"; node = "n2"; score = -infinity; }`, nil, "node:n1", "moves [n3]"},
		{"an unhealthy spare", 2, vrrp, attribute("#check-nginx", "", "failed 500"), "node:n1", "stops|n2 is unfit: nginx fails its health check: 500"},
		{"a banned VRRP backup", 2, vrrp + `location "cli-ban-web-on-n2" {; resource = "web"; node = "n2"; score = -infinity; }`, nil, "node:n1", "stops|ha resource clear web n2"},
		{"the network of a VRRP address", 2, vrrp, nil, "network:1 network:2", "stops|by link 1"},
		{"the instance behind a VRRP address", 2, vrrp, func(f *Facts) { f.Holders = map[string][]string{"web": {"n2"}} }, "process:nginx", "moves [n1]"},
		{"that instance without a monitor", 2, strings.Replace(vrrp, `{ agent = "systemd:nginx" }`, `{; agent = "systemd:nginx"; op "monitor" { enabled = false }; }`, 1), nil, "process:nginx", "waits|no monitor"},
		{"that instance with only a check", 2, strings.Replace(vrrp, `{ agent = "systemd:nginx" }`,
			`{; agent = "systemd:nginx"; op "monitor" { enabled = false }; check {; tcp = 80; on_fail = "withdraw"; }; }`, 1), nil, "process:nginx", "moves [n2]"},
		{"a sync group whose other service cannot follow", 2, syncGroup("") + `location "l" {; resource = "apis"; node = "n2"; score = -infinity; }`, nil, "node:n1", "stops"},
		{"an unnoticed death elsewhere in a sync group", 2, strings.Replace(syncGroup(""), `{ agent = "systemd:api" }`, `{; agent = "systemd:api"; op "monitor" { enabled = false }; }`, 1), nil, "process:api", "<nil>"},
		{"a sync group with a stopped member", 2, syncGroup(`target_role = "stopped"`), nil, "node:n1", "moves [n2]"},
		{"an unfit VRRP backup", 2, vrrp, func(f *Facts) { f.Unfit = map[string][]string{"web": {"n2"}} }, "node:n1", "stops|n2 is not eligible"},
		{"a VRRP holder beside an isolated one", 3, vrrp, isolate("n2", "n1", "n3"), "node:n1", "moves [n3]"},
		{"a VRRP holder whose peer does not hear it", 2, vrrp, isolate("n2", "n1"), "node:n1", "stops|clients may not reach n2"},
		{"measured times", 3, power + web, func(f *Facts) {
			f.State.Facts.Nodes = []*cluster.NodeFacts{{Proven: true, Name: "n3", Fenced: &cluster.FenceProof{Device: "power", Took: 3 * time.Second}}}
			f.State.Facts.Services = []*cluster.ServiceFacts{{Name: "web", Took: map[string]time.Duration{"web start": 7 * time.Second}}}
		}, "node:n1", "11.003s false|fence 3s measured"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := factsOf(t, c.nodes, c.config)
			if c.change != nil {
				c.change(&f)
			}
			var faults []report.Fault
			for name := range strings.FieldsSeq(c.faults) {
				faults = append(faults, report.Fault(name))
			}
			s := New(started(f)).WhatIf(faults...)
			got := fmt.Sprint(s.On("web"))
			if e := s.On("web"); e != nil {
				got += fmt.Sprint(e.Mend)
			}
			if c.want == "<nil>" && s.On("web") != nil {
				t.Errorf("web is affected: %s", got)
			}
			for part := range strings.SplitSeq(c.want, "|") {
				if !strings.Contains(got, part) {
					t.Errorf("no %q in %s", part, got)
				}
			}
		})
	}
}

func TestARequestedFencingDoesNotWait(t *testing.T) {
	for nodes, want := range map[int]string{2: "[{detect 1s configured} {fence", 3: "[{fence"} {
		m := New(started(factsOf(t, nodes, patient+power+web)))
		_, effects, _, err := m.Drill(m.agreed.ServiceOf("web"), true)
		if err != nil || !strings.HasPrefix(fmt.Sprint(effects[0].Stages), want) {
			t.Errorf("%d nodes: %v, %v", nodes, effects, err)
		}
	}
}

func TestRecoveryDoesNotWaitForADeviceSlowerThanTheWatchdog(t *testing.T) {
	for name, c := range map[string]struct {
		took                 time.Duration
		superseded, watchdog bool
	}{
		"untried":       {},
		"fast":          {took: time.Second},
		"slow":          {took: time.Minute, watchdog: true},
		"never in time": {superseded: true, watchdog: true},
		"late once":     {took: time.Second, superseded: true},
	} {
		f := factsOf(t, 3, power+web)
		watchdogs(&f)
		if c.took > 0 {
			f.State.Facts.Nodes = []*cluster.NodeFacts{{Proven: true, Name: "n1", Fenced: &cluster.FenceProof{Device: "power", Took: c.took}}}
		}
		if c.superseded {
			f.State.Fencings = []cluster.Fencing{{Target: cluster.Incarnation{Node: "n1"}, Result: cluster.FencingFailed, Error: cluster.WatchdogFirst}}
		}
		d := &damage{survivors: []string{"n2", "n3"}}
		New(started(f)).fence(d, []string{"n1"}, nil, false)
		if (d.fence.Takes == f.State.Member("n1").WatchdogWait()) != c.watchdog {
			t.Errorf("%s: %+v", name, d.fence)
		}
	}
}

func TestADrillFencesByWatchdog(t *testing.T) {
	for config, allowed := range map[string]bool{"": true, `cluster "c" { fencing_action = "off" };`: false} {
		f := factsOf(t, 3, config+web)
		watchdogs(&f)
		m := New(started(f))
		if d, _, _, err := m.Drill(m.agreed.ServiceOf("web"), true); (err == nil) != allowed {
			t.Errorf("%q: %+v, %v", config, d, err)
		}
	}
}

func TestAStandbyHasAnEffectOnAVRRPAddress(t *testing.T) {
	for node, want := range map[string]report.Outcome{"n1": report.Moves, "n2": report.Fewer} {
		f := started(factsOf(t, 2, vrrp))
		f.State = f.State.WithConfig(factsOf(t, 2, vrrp+fmt.Sprintf("node %q { standby = true }", node)).State.Config)
		f.Holders, f.Proposed = map[string][]string{"web": {"n1"}}, true
		if e := (&report.Scenario{Effects: New(f).Pending}).On("web"); e == nil || e.Outcome != want {
			t.Errorf("standby of %s: got %+v, want %s", node, e, want)
		}
	}
}

// 'ha protect' chooses the takeover of the next service by these paths.
func TestWatchdogsAreListedBesideStatelessServices(t *testing.T) {
	f := factsOf(t, 2, vrrp)
	watchdogs(&f)
	f.State.Tiebreaker = &cluster.Tiebreaker{ID: "record"}
	if paths := assess(New(started(f)), false).Fencing; len(paths) != 2 || !paths[0].Works || !paths[1].Works {
		t.Errorf("got %+v", paths)
	}
}

func assess(m *Model, pairs bool) *report.Report {
	var services []report.Service
	for _, v := range m.agreed.Services() {
		on, _ := m.Serving(v)
		services = append(services, report.Service{ID: v.ID, State: report.Serving, On: on})
	}
	return m.Assess(services, pairs)
}

// many configures groups of two, of which the first few are ordered in pairs.
func many(groups, tied int) string {
	var b strings.Builder
	for i := range groups {
		fmt.Fprintf(&b, `resource "a%d" { agent = "ocf:x:a" }; resource "b%[1]d" { agent = "ocf:x:b" }; group "g%[1]d" { members = ["a%[1]d", "b%[1]d"] };`, i)
		if i < tied && i%2 == 1 {
			fmt.Fprintf(&b, `order "o%d" {; first = "g%d"; then = "g%[1]d"; };`, i, i-1)
		}
	}
	return power + b.String()
}

func TestDeathsWorkedOutTogetherAreAsAlone(t *testing.T) {
	fences := `resource "x" {; agent = "ocf:x:x"; op "monitor" {; interval = "5s"; on_fail = "fence"; }; };`
	for _, text := range []string{many(40, 4), many(6, 0) + fences} {
		m := New(started(factsOf(t, 3, text)))
		for _, s := range assess(m, false).Singles {
			if alone := m.WhatIf(s.Faults...); fmt.Sprint(s) != fmt.Sprint(alone) {
				t.Fatalf("together %+v\nalone %+v", s, alone)
			}
		}
	}
}

func TestALargeClusterTakesFewRuns(t *testing.T) {
	m := New(started(factsOf(t, 16, many(500, 500))))
	if r := assess(m, false); r.Skipped > 0 || m.runs > 50 || slices.ContainsFunc(r.Services, func(s report.Service) bool { return !s.Ready || s.Next == "" }) {
		t.Errorf("%d runs, %d skipped, %+v", m.runs, r.Skipped, r.Services[0])
	}
}

func TestAServiceIsOfferedANodeThatCanBeFenced(t *testing.T) {
	r := assess(New(started(factsOf(t, 3, `fence_device "d" {; agent = "fence_x"; hosts = ["n3"]; };`+web))), false)
	if s := r.Services[0]; s.Ready || s.Worst.Mend.Command != "ha resource move web n3" || !r.Spare.Fits {
		t.Errorf("%+v %+v %+v", s, s.Worst.Mend, r.Spare)
	}
}

func TestAnAddressBehindASilentLink(t *testing.T) {
	f := started(factsOf(t, 3, power+`resource "web" {; agent = "ha:ip"; params = { address = "10.0.1.100/24" }; };`+prefers))
	if s := New(f).WhatIf("cable:n1:1"); s.Then != NeedsCarrier {
		t.Errorf("beforehand: %+v", s)
	}
	f.Deaf = map[Path]bool{{"n1", "n2", 1}: true, {"n1", "n3", 1}: true}
	if s := assess(New(f), false).Services[0]; s.Ready || s.Stuck == nil || s.Stuck.Mend.Order != "move" {
		t.Errorf("%+v", s)
	}
}

func BenchmarkAssess(b *testing.B) {
	for _, c := range []struct {
		nodes, groups, tied int
		pairs               bool
	}{{3, 5, 2, false}, {3, 5, 2, true}, {16, 500, 0, false}, {16, 500, 500, false}, {16, 500, 0, true}} {
		b.Run(fmt.Sprintf("%+v", c), func(b *testing.B) {
			f := started(factsOf(b, c.nodes, many(c.groups, c.tied)))
			for b.Loop() {
				assess(New(f), c.pairs)
			}
		})
	}
}

func TestAnInstanceThatNeverPassesItsChecksIsNoSpare(t *testing.T) {
	f := started(factsOf(t, 2, power+`resource "app" { agent = "ocf:x:app" }; clone "web" { resource = "app" };`))
	h := f.State.Member("n1").HistoryOf("app")
	h.Operations = []cluster.HistoryEntry{{Operation: "start", CallID: 9, RC: cluster.CodeUnhealthy, TransitionKey: cluster.TransitionKey(1, 1, 0, "l")}}
	f.State = f.State.WithAttributes([]cluster.AttributeChange{{Node: "n1", Name: "#check-app", Value: "failed refused"}})
	f.State = f.State.WithAttributes([]cluster.AttributeChange{{Node: "n1", Name: "fail-count-app#start_0", Value: "1"}})
	if s := New(f).WhatIf("node:n2"); s.Outcome != report.Stops || !strings.Contains(s.Effects[0].Why, "the start of app has failed there") {
		t.Errorf("got %+v", s)
	}
}

func TestABackupThatFailsItsChecksIsNoSpare(t *testing.T) {
	for _, backups := range [][]string{{"n2"}, {"n2", "n3"}} {
		for _, devices := range []string{"", power} {
			f := started(factsOf(t, 1+len(backups), devices+vrrp))
			f.Holders = map[string][]string{"web": {"n1"}}
			for _, node := range backups {
				f.State = f.State.WithAttributes([]cluster.AttributeChange{{Node: node, Name: "#check-nginx", Value: "failed 500"}})
			}
			s := New(f).WhatIf("node:n1")
			for _, id := range []string{"web", "pool"} {
				if e := s.On(id); e == nil || !e.Outcome.Lasting() || !strings.Contains(e.Why, "n2 is unfit: nginx fails its health check") {
					t.Errorf("%s, with %v and %q: %+v", id, backups, devices, e)
				}
			}
		}
	}
}

package portprobe

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

const site = `resource "nginx" {
  agent = "systemd:nginx"
  check { http = "https://localhost/" }
}
clone "web" {
  resource  = "nginx"
  meta = { stateless = true }
}
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.100", serves = "web", takeover = "vrrp" }
}
`

// world is a cluster in which a holds the address, and every probe is accepted.
type world struct {
	*testing.T
	s       *cluster.State
	now     time.Time
	probers map[string]*Prober
	faults  map[string]Answer // by "NODE", "NODE virtual", "NODE own", "from NODE" or "ADDRESS:PORT"
	hosts   map[string]*Host

	commits, plans, questions int
}

func parse(t *testing.T, text string) *cluster.Config {
	c, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func listeningOn(address string) *Host {
	return &Host{Runs: true, Listeners: []netip.AddrPort{netip.MustParseAddrPort(address + ":443")}}
}

func newWorld(t *testing.T, nodes ...string) *world {
	w := &world{T: t, s: &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.Format}, now: time.Unix(1e9, 0), probers: map[string]*Prober{}, faults: map[string]Answer{}, hosts: map[string]*Host{}}
	for i, name := range nodes {
		w.s.Members = append(w.s.Members, cluster.Member{Name: name, RaftID: uint64(i + 1), State: cluster.NodeOnline, Reported: true, Incarnation: cluster.Incarnation{Node: name, Counter: 1}})
		w.probers[name], w.hosts[name] = &Prober{Node: name}, listeningOn("0.0.0.0")
	}
	w.configure(site)
	for _, name := range nodes {
		w.found(name, "nginx", cluster.CodeOK)
		w.found(name, "ip", cluster.CodeOK)
	}
	w.elect("a")
	return w
}

func (w *world) apply(commands ...cluster.Command) {
	w.Helper()
	var no *cluster.Rejection
	if w.s, no = w.s.Suppose(w.now, commands...); no != nil {
		w.Fatal(no)
	}
}

func (w *world) configure(text string) {
	w.apply(cluster.Command{Config: &cluster.ConfigChange{Base: w.s.Revision, Config: *parse(w.T, text)}})
}

func (w *world) found(node, id string, rc int) {
	m := w.s.Member(node)
	w.apply(cluster.Command{History: &cluster.HistoryChange{
		Incarnation: m.Incarnation, Resource: id, Instance: fmt.Sprint(id, ":", m.RaftID-1), Agent: w.s.Config.FindResource(id).Agent,
		Entry: cluster.HistoryEntry{Operation: "monitor", CallID: m.LastCall + 1, RC: rc, TransitionKey: cluster.TransitionKey(1, 1, cluster.CodeNotRunning, "l")},
	}})
}

func (w *world) elect(node string) {
	w.now = w.now.Add(time.Millisecond)
	for _, m := range w.s.Members {
		w.apply(m.SetHeld(map[string][]string{node: {"ip"}}[m.Name])...)
	}
}

func (w *world) rounds(n int) {
	for range n {
		w.now = w.now.Add(Interval)
		for _, m := range w.s.Members {
			p := w.probers[m.Name]
			changes := p.Obsolete(w.s)
			for _, e := range p.Next(w.s) {
				r := Round{e, netip.AddrFrom4([4]byte{10, 0, 0, byte(m.RaftID)}), map[Probe]Answer{}, map[Probe]string{}, func(node string) *Host { w.questions++; return w.hosts[node] }, w.now}
				for _, x := range Probes(w.s, e, m.Name) {
					r.Answers[x] = Accepted
					for _, key := range []string{x.Node, x.Node + map[bool]string{true: " virtual", false: " own"}[x.virtual], "from " + m.Name, x.To.String()} {
						if answer, faulty := w.faults[key]; faulty {
							r.Answers[x] = answer
						}
					}
					if r.Answers[x] == Unresolved {
						r.Reasons[x] = QueriesOf(e, x)[0].Name + " is refused"
					}
				}
				changes = append(changes, p.Record(w.s, r)...)
			}
			for _, c := range changes {
				if w.commits++; w.s.Config.Watches(c.Name) {
					w.plans++
				}
				w.apply(cluster.Command{Attribute: &c})
			}
		}
	}
}

// expect runs rounds, and compares the verdicts of the address and of each node. "!" is Diverts.
func (w *world) expect(rounds int, want string) {
	w.Helper()
	w.rounds(rounds)
	got := Address(w.s, "ip").Verdict.String() + ":"
	for _, m := range w.s.Members {
		r := Node(w.s, w.s.Agreed().ServiceOf("web"), m.Name)
		got += " " + r.Verdict.String() + map[bool]string{true: "!"}[r.Diverts]
	}
	if got != want {
		w.Fatalf("got %q, want %q", got, want)
	}
}

func TestVerdicts(t *testing.T) {
	type faults = map[string]Answer
	stopSpare := func(w *world) { w.found("b", "nginx", cluster.CodeNotRunning) }
	bind := func(address string) func(*world) {
		return func(w *world) { w.hosts["a"], w.hosts["b"] = listeningOn(address), listeningOn(address) }
	}
	for name, c := range map[string]struct {
		faults       faults
		also         func(*world)
		later, first string // if it has worked before, and if not; "" is the same
	}{
		"no fault":                 {later: "open: open open"},
		"the spare drops":          {faults: faults{"b": NoAnswer}, later: "open: open closed!"},
		"the spare rejects":        {faults: faults{"b": Reset}, later: "open: open closed!"},
		"the holder drops":         {faults: faults{"a": NoAnswer}, later: "closed: closed! open"},
		"the address is filtered":  {faults: faults{"a virtual": NoAnswer}, later: "closed: closed open"},
		"all drop":                 {faults: faults{"a": NoAnswer, "b": NoAnswer}, later: "closed: closed closed", first: "unverified: unverified unverified"},
		"only the address passes":  {faults: faults{"a own": NoAnswer, "b": NoAnswer}, later: "open: open closed!", first: "open: open unverified"},
		"nothing can be sent":      {faults: faults{"from b": NotSent}, later: "unverified: unverified open"},
		"a stopped spare resets":   {faults{"b": Reset}, stopSpare, "open: open open", ""},
		"a stopped spare drops":    {faults{"b": NoAnswer}, stopSpare, "open: open closed!", ""},
		"only the spare is open":   {faults{"a": NoAnswer, "b": Reset}, stopSpare, "closed: closed open", ""},
		"bound to the address":     {faults{"a own": Reset, "b": Reset}, bind("10.0.0.100"), "open: open unverified", ""},
		"bound to its own address": {faults{"a virtual": Reset}, bind("10.0.0.1"), "closed: closed open", "unverified: unverified open"},
		"another program listens":  {faults{"a": Reset}, func(w *world) { stopSpare(w); bind("127.0.0.1")(w) }, "closed: closed open", "unverified: unverified open"},
		"one is bound to loopback": {faults{"a": Reset}, func(w *world) { w.hosts["a"] = listeningOn("127.0.0.1") }, "closed: closed! open", ""},
		"bound to loopback":        {faults{"a": Reset, "b": Reset}, bind("127.0.0.1"), "closed: closed closed", "unverified: unverified unverified"},
	} {
		for healthy, want := range map[int]string{2: c.later, 0: cmp.Or(c.first, c.later)} {
			t.Run(fmt.Sprint(name, " after ", healthy), func(t *testing.T) {
				w := newWorld(t, "a", "b")
				w.rounds(healthy)
				if w.faults = c.faults; c.also != nil {
					c.also(w)
				}
				w.expect(6, want)
				if (w.plans > 0) != strings.Contains(want, "closed") {
					t.Errorf("%d plans", w.plans)
				}
				w.commits, w.questions = 0, 0
				if w.rounds(5); w.commits+w.questions > 0 {
					t.Errorf("%d commits and %d questions without a change", w.commits, w.questions)
				}
				w.faults = nil
				w.expect(1, "open: open open")
			})
		}
	}
}

func TestMaintenanceOpensNoPort(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rounds(2)
	w.faults["b"] = Reset
	w.expect(6, "open: open closed!")
	w.configure(strings.Replace(site, "stateless = true", "stateless = true, maintenance = true", 1))
	w.expect(6, "pending: open closed")
	clear(w.faults)
	w.expect(1, "pending: open open")
}

func TestADNSQueryDecidesItsPort(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.expect(2, "open: open open")

	t.Log("that the port used to accept connections says nothing about a new query")
	w.configure(strings.Replace(site, `http = "https://localhost/"`, `dns = "dns://127.0.0.1:443/a.test"`, 1))
	w.faults["a"], w.faults["b"] = Unresolved, Unresolved
	w.expect(6, "unverified: unverified unverified")

	delete(w.faults, "a")
	w.expect(6, "open: open closed!")
	got := Node(w.s, w.s.Agreed().ServiceOf("web"), "b").Text
	if want := "port 443 does not answer a: a.test is refused"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	commits := w.commits
	if w.rounds(5); w.commits != commits {
		t.Error("a lasting fault causes commits")
	}

	w.faults = map[string]Answer{"a virtual": Unresolved}
	w.expect(6, "closed: closed open")
	clear(w.faults)
	w.expect(1, "open: open open")
}

func TestNoFalseAlarm(t *testing.T) {
	for name, host := range map[string]*Host{"crashed": nil, "stopping": {}, "overloaded": {Runs: true, Busy: []uint16{443}}} {
		t.Log(name)
		w := newWorld(t, "a", "b")
		w.rounds(2)
		w.faults["a"], w.hosts["a"] = NoAnswer, host
		w.expect(10, "open: open open")
	}
	w := newWorld(t, "a", "b", "c")
	for range 3 {
		clear(w.faults)
		w.rounds(2)
		w.faults["a"] = Reset
		w.expect(failAfter-1, "open: open open open")
	}
	w.faults = map[string]Answer{"from c": NoAnswer}
	w.expect(10, "open: open open open")
}

func TestTrafficIsDivertedOnceInTenMinutes(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rounds(2)
	w.faults["a"] = NoAnswer
	w.expect(failAfter, "closed: closed open")
	w.expect(1, "closed: closed! open")
	w.elect("b")
	w.expect(0, "pending: closed! open")
	w.faults = map[string]Answer{"b": NoAnswer}
	w.expect(int(divertPause/Interval)-1, "closed: open closed")
	w.expect(1, "closed: open closed!")
	w.s.Member("a").State = cluster.NodeLost
	w.expect(0, "unverified: unverified unverified")
}

func TestAFailedDrillReturnsTheAddress(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rounds(2)
	w.faults["b virtual"] = NoAnswer
	for range 2 {
		w.apply(cluster.Command{Drill: &cluster.Drill{Service: "ip", From: "a", To: "b", VRRP: true, Watch: time.Minute, Addresses: []string{"ip"}, Observer: "b"}})
		w.elect("b")
		w.expect(6, "closed: open closed")
		w.apply(cluster.Command{Drill: &cluster.Drill{ID: w.s.OpenDrill().ID, Error: "no answer"}})
		w.expect(2, "closed: open closed!")
		w.elect("a")
		w.expect(1, "open: open open")
	}
	w.elect("b")
	w.expect(6, "closed: open closed")
}

func TestAnOpenPortDoesNotVouchForAnother(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.configure(strings.Replace(site, "check {", "check { tcp = \"80\" }\ncheck {", 1))
	w.hosts["a"], w.hosts["b"] = listeningOn("10.0.0.100"), listeningOn("10.0.0.100")
	w.faults["10.0.0.1:443"], w.faults["10.0.0.2:443"] = Reset, NoAnswer
	w.expect(6, "open: open unverified")
}

func TestThePastOutlastsRebootsButNoCleanup(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.rounds(3)
	w.faults["a"], w.faults["b"] = NoAnswer, NoAnswer
	for _, node := range []string{"a", "b"} {
		w.s.Member(node).Attributes, w.s.Member(node).Incarnation.Boot = nil, "second"
		w.elect("a")
		w.expect(5, "closed: closed closed")
	}
	w.apply(cluster.Command{Forget: &cluster.HistoryForget{Resource: "web", Requested: "root"}}) // a probe
	w.expect(failAfter, "closed: closed closed")
	w.apply(cluster.Command{Forget: &cluster.HistoryForget{Resource: "web", Failcount: true, Requested: "root"}})
	w.expect(failAfter, "unverified: unverified unverified")

	w.configure(strings.Replace(site, "stateless = true", "stateless = true, peer_probes = false", 1))
	if w.expect(1, "unprobed: unprobed unprobed"); len(w.s.Member("b").Attributes) > 0 {
		t.Errorf("b keeps %v", w.s.Member("b").Attributes)
	}
}

func TestPorts(t *testing.T) {
	text := strings.NewReplacer(`"systemd:nginx"`, `"ha:web"
  params = { content = "x" }
  check { tcp = "[::1]:22" }
  check { tcp = "10.0.0.7:5432" }`, `takeover =`, `balance = "8080 443", takeover =`).Replace(site)
	if got := cluster.Agree(parse(t, text)).Endpoints()[0].Ports; !slices.Equal(got, []uint16{22, 80, 443, 8080}) {
		t.Error(got)
	}
	for _, agent := range builtin.All() {
		for _, p := range agent.Parameters {
			if p.Name == "port" && p.Default != cluster.DefaultPorts[agent.Agent] {
				t.Errorf("DefaultPorts lacks %s for %v", p.Default, agent.Agent)
			}
		}
	}
}

func TestRoundsAreBounded(t *testing.T) {
	w, text := newWorld(t, "a", "b"), site
	for i := range MaxAddresses + 10 {
		text += fmt.Sprintf("resource \"ip%d\" {\nagent = \"ha:ip\"\nparams = { address = \"fd00::1:%[1]d\", serves = \"web\" }\n}\n", i)
	}
	w.configure(text)
	seen := map[string]bool{}
	for range MaxAddresses {
		due := w.probers["a"].Next(w.s)
		if len(due) != PerRound {
			t.Fatalf("%d in a round", len(due))
		}
		for _, e := range due {
			seen[e.ID] = true
		}
	}
	if len(seen) != MaxAddresses {
		t.Errorf("%d are probed", len(seen))
	}
}

func TestHealthPort(t *testing.T) {
	for _, refusal := range []Answer{NoAnswer, Reset} {
		w := newWorld(t, "a", "b")
		withoutAddress, _, _ := strings.Cut(site, `resource "ip"`)
		text := strings.Replace(withoutAddress, "meta =", "health_port = 8008\nmeta =", 1)
		w.configure(strings.Replace(text, "check {", "# check {", 1))
		w.found("b", "nginx", cluster.CodeNotRunning)
		for node := range w.hosts {
			w.hosts[node], w.faults[node] = &Host{Listeners: []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:8008")}}, refusal
		}
		w.expect(6, "unprobed: closed closed")
		if e, _ := ClosedToClients(w.s, w.s.Agreed().ServiceOf("web"), "a"); e != nil {
			t.Error("a health port that admits only the balancer counts as closed to clients")
		}
		delete(w.faults, "a")
		w.expect(6, "unprobed: open closed")
		for to, want := range map[string]Verdict{"a": Open, "b": Closed} {
			if got := HealthPortsAfter(w.s, &cluster.Drill{Service: "web", To: to}); got.Verdict != want {
				t.Errorf("a drill to %s: %+v", to, got)
			}
		}
		clear(w.faults)
		w.expect(1, "unprobed: open open")
		w.configure(strings.Replace(text, "stateless = true", "stateless = true, peer_probes = false", 1))
		w.expect(1, "unprobed: unprobed unprobed")
	}
}

func TestPortsBehindALoadBalancer(t *testing.T) {
	w := newWorld(t, "a", "b")
	withoutAddress, _, _ := strings.Cut(site, `resource "ip"`)
	w.configure(strings.Replace(withoutAddress, "meta =", "health_port = 8008\nmeta =", 1))
	w.expect(3, "unprobed: open open")
	w.faults["10.0.0.2:443"] = NoAnswer
	w.expect(6, "unprobed: open closed!")
	w.faults["10.0.0.1:443"] = NoAnswer
	w.expect(6, "unprobed: closed closed")
	if e, _ := ClosedToClients(w.s, w.s.Agreed().ServiceOf("web"), "a"); e == nil {
		t.Error("the service's own port does not count as closed to clients")
	}
	delete(w.faults, "10.0.0.2:443")
	w.expect(6, "unprobed: closed open")
	w.now = w.now.Add(divertPause)
	w.expect(1, "unprobed: closed! open")
}

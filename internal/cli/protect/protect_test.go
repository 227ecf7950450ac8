package protect

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func page(name string, status int) site {
	return site{Port: 443, Name: name, URL: "https://" + name + "/", Status: status, Expires: now.AddDate(0, 2, 0),
		Check: &cluster.Check{HTTP: "https://127.0.0.1/", Host: name, Verify: "full"}}
}

// unit returns one that runs on the node a, and not on b.
func unit(name string) Unit {
	return Unit{Name: name, Hosts: []Host{
		{Name: "a", CanFence: true, UnitFacts: client.UnitFacts{Installed: true, Active: true, HostPorts: []uint16{80, 443}}},
		{Name: "b", CanFence: true, UnitFacts: client.UnitFacts{Installed: true}},
	}}
}

func parse(t *testing.T, text string) *cluster.Config {
	t.Helper()
	if text == "" {
		return &cluster.Config{}
	}
	cfg, err := config.Parse(config.Source{Name: "test", Text: []byte(text)})
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return cfg
}

// propose returns the configuration after a request, and that together with the command's output.
func propose(t *testing.T, r Request, running string, units ...Unit) (after, all string) {
	t.Helper()
	cfg := parse(t, running)
	r.Unit = units[0].Name
	r, err := r.Complete(units, cfg)
	if err != nil {
		return running, "error: " + err.Error()
	}
	p, err := Propose(r, units, cfg)
	if err != nil {
		return running, "error: " + err.Error()
	}
	after = string(config.Format(parse(t, string(config.Format(cfg))+p.Text)))
	return after, after + strings.Join(append(p.Summary, p.Warnings...), "\n") + "\n" + p.Success(r, Outcome{})
}

// expect ignores the amount of white space. A text that begins with "!" must be absent.
func expect(t *testing.T, got string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		text, absent := strings.CutPrefix(want, "!")
		if strings.Contains(strings.Join(strings.Fields(got), " "), text) == absent {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestPropose(t *testing.T) {
	type change func(r *Request, a, b *Host, running *cluster.Config)
	noDevice := func(_ *Request, _, b *Host, _ *cluster.Config) { b.CanFence = false }
	stateful := func(r *Request, _, _ *Host, _ *cluster.Config) { r.Stateless = false }
	bothRun := func(_ *Request, _, b *Host, _ *cluster.Config) { b.Active = true }
	takeover := func(how Takeover) change { return func(r *Request, _, _ *Host, _ *cluster.Config) { r.Takeover = how } }
	listens := func(all ...string) change {
		return func(_ *Request, a, _ *Host, _ *cluster.Config) {
			for _, at := range all {
				a.Listens = append(a.Listens, netip.MustParseAddrPort(at))
			}
		}
	}
	has := func(id, unit string) change {
		return func(_ *Request, _, _ *Host, running *cluster.Config) {
			running.Resources = []cluster.Resource{{ID: id, Kind: cluster.Primitive, Agent: cluster.Agent{Class: "systemd", Type: unit}}}
		}
	}
	nginx := func(r *Request, a, b *Host, _ *cluster.Config) {
		r.Unit, a.Validate, b.Validate = "nginx", "nginx -t", "nginx -t"
	}
	onA := func(all ...site) change { return func(_ *Request, a, _ *Host, _ *cluster.Config) { a.Sites = all } }
	onB := func(all ...site) change {
		return func(_ *Request, _, b *Host, _ *cluster.Config) { b.Active, b.Sites = true, all }
	}
	good, expiring, untrusted := page("a.test", 200), page("a.test", 200), page("a.test", 200)
	expiring.Expires, untrusted.Check.Verify = now.AddDate(0, 0, 3), "name"
	redirect := site{Port: 80, URL: "http://127.0.0.1/", Status: 301, Check: &cluster.Check{HTTP: "/"}}
	many := []site{redirect}
	for i := range MostChecks {
		many = append(many, page(fmt.Sprint("n", i), 200))
	}
	for want, changes := range map[string][]change{
		"answers now:\n  port 443":           {onA(redirect, good)},
		"301, a redirect; only the conn":     {onA(redirect, good)},
		"not checked: https://n9/\n":         {nginx, onA(many...)},
		`"200-399, 403"`:                     {onA(page("a.test", 403))},
		`"nginx -t"`:                         {nginx, onA(good)},
		"error: no page of nginx was found":  {nginx, onA(redirect)},
		"103680 requests a day":              {onA(good)},
		`vrrp_interval = "1s"`:               {noDevice, func(r *Request, _, _ *Host, _ *cluster.Config) { r.Claim = "/claim" }},
		"sets LoadCredential, so":            {onA(good), func(_ *Request, a, _ *Host, _ *cluster.Config) { a.Untestable = "LoadCredential" }},
		`op "start"`:                         {nginx, stateful, onA(good)},
		"expires on 2030-01-04":              {onA(good), onB(expiring)},
		"502, so no check is added":          {onA(good, page("b.test", 502))},
		"port 80 is not checked":             {listens("10.0.0.9:80"), func(_ *Request, a, b *Host, _ *cluster.Config) { a.NonlocalBind, b.NonlocalBind = true, true }},
		"error: app@1 binds 10.0.0.9":        {listens("10.0.0.9:80")},
		"error: the certificates of":         {onA(good), onB(untrusted)},
		"error: b has https://b.test/":       {onA(good), onB(good, page("b.test", 200))},
		"404 on a, but returns 200 on b":     {onA(page("a.test", 404)), onB(good)},
		"error: https://a.test/ returns 502": {onA(redirect, page("a.test", 502))},
		"port 443 on a, but not on b":        {nginx, bothRun, listens("0.0.0.0:443")},
		"error: on a: nginx listens on":      {nginx, listens("10.0.0.1:80", "0.0.0.0:8080")},
		"error: nginx could not start on b":  {nginx, func(_ *Request, _, b *Host, _ *cluster.Config) { b.Invalid = "a typo" }},
		"once the node is fenced":            {bothRun},
		"It restarts nothing": {func(r *Request, a, _ *Host, _ *cluster.Config) {
			r.Unit, a.Sites = "haproxy", []site{page("a.test", 200)}
		}},
		`takeover = "vrrp"`:                     {noDevice},
		"If b crashes, it moves only after":     {noDevice, takeover(Fence)},
		`members = ["app_1", "app_1-ip"]`:       {stateful},
		`serves  = "app_1-clone"`:               {listens("0.0.0.0:80", "127.0.0.1:81")},
		"error: the cluster cannot fence b":     {stateful, noDevice},
		"error: with --takeover vrrp":           {stateful, takeover(VRRP)},
		"error: app@1 runs on a and b":          {stateful, bothRun},
		"error: on a: app@1 listens on [::]:80": {listens("[::]:80")},
		"error: on a: app@1 listens on 127.0.0.1:80": {listens("127.0.0.1:80", "0.0.0.0:81"), func(_ *Request, _, b *Host, _ *cluster.Config) {
			b.Listens = []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:80")}
		}},
		"error: on a: app@1 listens on":       {listens("127.0.0.1:80")},
		"error: x runs on one node at a time": {has("x", "app@1.service")},
		"error: there is a resource called":   {has("app_1", "other")},
		"error: app@1 is not installed, or ":  {func(_ *Request, _, b *Host, _ *cluster.Config) { b.Installed = false }},
	} {
		r, running := Request{Unit: "app@1", Address: "10.0.0.9", Stateless: true, StatelessGiven: true, Now: now}, &cluster.Config{}
		u := unit("")
		for _, c := range changes {
			c(&r, &u.Hosts[0], &u.Hosts[1], running)
		}
		u.Name = r.Unit
		_, got := propose(t, r, string(config.Format(running)), u)
		if !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %q", got, want)
		}
	}
}

func checksAfter(t *testing.T, r Request, u Unit) []cluster.Check {
	t.Helper()
	r.Address, r.StatelessGiven = "10.0.0.9", true
	after, got := propose(t, r, "", u)
	if after == "" {
		t.Fatal(got)
	}
	return parse(t, after).FindResource(u.Name).Checks
}

func TestOnlyAServerThatAnswersNothingIsRestarted(t *testing.T) {
	for _, stateless := range []bool{true, false} {
		checks := checksAfter(t, Request{Stateless: stateless}, webServer(page("a.test", 200), page("b.test", 200)))
		alive := checks[0]
		if len(checks) != 3 || !alive.Restarts() || settings.RequestsPage(alive) || alive.Verify != "none" {
			t.Fatalf("stateless %v: %+v", stateless, checks)
		}
		for _, c := range checks[1:] {
			if c.Restarts() || c.Status != "200-299" || c.Verify != "" || c.Interval != 2200*time.Millisecond {
				t.Errorf("stateless %v: %+v", stateless, c)
			}
		}
	}
}

// The benchmark's row of six sites uses this interval.
func TestSixSitesAreCheckedWithinEightSeconds(t *testing.T) {
	var sites []site
	for i := range 6 {
		sites = append(sites, page(fmt.Sprint("n", i), 200))
	}
	for _, c := range checksAfter(t, Request{Stateless: true}, webServer(sites...))[1:] {
		if c.Interval != 6600*time.Millisecond || settings.DetectionTime(c) >= 8*time.Second {
			t.Errorf("%+v takes %v", c, settings.DetectionTime(c))
		}
	}
}

func TestACheckThatFailsOnAllNodes(t *testing.T) {
	for _, c := range []struct {
		unit   string
		status int
		want   []string
	}{
		{"haproxy", 0, []string{`status = "200-299"`, "gives no HTTP response on all nodes", "no node passes its check yet", "!ha-alive"}},
		{"nginx", 502, []string{`status = "200-299"`, "returns 502 on all nodes", "no node passes its check yet"}},
		{"nginx", 0, []string{"error: --check: the request"}},
		{"nginx", 404, []string{"error: --check: https://a.test/ returns 404"}},
	} {
		named := page("a.test", c.status)
		named.Path = "/"
		u := webServer(named)
		u.Name = c.unit
		_, got := propose(t, Request{Address: "10.0.0.9", Checks: []string{"https://a.test/"}}, "", u)
		expect(t, got, c.want...)
	}
}

func TestEveryServiceOnADiskIsHandedBackWithIt(t *testing.T) {
	cfg := parse(t, mount+`
resource "first" { agent = "systemd:first" }
resource "second" { agent = "systemd:second" }
group "g" { members = ["fs", "first"] }
order "o" {
  first = "fs"
  then  = "second"
}`)
	r, err := Remove(cfg, "second", "first")
	if err != nil {
		t.Fatal(err)
	}
	expect(t, fmt.Sprint(r.Mounts, r.Resources), "map[first:[fs] second:[fs]] [second first fs]")
}

func TestRemoveUndoesOnlyWhatWasAdded(t *testing.T) {
	const imported = `
resource "LAN" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9/24", takeover = "vrrp", vrrp_group = "FW", vrrp_notify_master = "/bin/commit" }
}`
	request := Request{Address: "10.0.0.9", Stateless: true, StatelessGiven: true}
	protected, output := propose(t, request, imported, unit("dns"))
	expect(t, output, "'ha unprotect dns' undoes this")
	cfg := parse(t, protected)
	(&Proposal{Address: "LAN", Service: "dns-clone"}).Attach(cfg)
	request.Address = "10.0.0.10"
	protected, _ = propose(t, request, string(config.Format(cfg)), unit("dns"))

	cfg = parse(t, protected)
	r, err := Remove(cfg, "dns")
	if err != nil {
		t.Fatal(err)
	}
	expect(t, fmt.Sprint(r.Resources, r.Addresses, r.Notes), "[dns dns-ip] [10.0.0.10]", "LAN stays")
	if got, want := config.Format(cfg), config.Format(parse(t, imported)); string(got) != string(want) {
		t.Errorf("it leaves\n%s\nof\n%s", got, want)
	}
}

func TestRemove(t *testing.T) {
	const resources = `
resource "app" { agent = "systemd:app" }
resource "data" { agent = "systemd:srv.mount" }
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9" }
}
location "l" {
  resource = "app"
  node     = "a"
  score    = 1
}
`
	const onDisk = mount + "group \"g\" { members = [\"fs\", \"app\", \"ip\"] }\n"
	const behindAddress = "group \"g\" { members = [\"ip\", \"app\"] }\n"
	for more, want := range map[string]string{
		behindAddress + "order \"o\" {\nfirst = \"data\"\nthen = \"ip\"\n}":                           "the order o ties app to data",
		behindAddress + "colocation \"c\" {\nresource = \"ip\"\nwith = \"data\"\nscore = infinity\n}": "the colocation c ties app to data",
		onDisk: "[app fs] leaves 2 and 0",
		onDisk + "order \"o\" {\nfirst = \"data\"\nthen = \"fs\"\n}": "the order o ties app to data",
		"":                                      "[app] leaves 2 and 0",
		`group "g" { members = ["app", "ip"] }`: "[app] leaves 2 and 0",
		`group "g" { members = ["data", "app", "ip"] }`:                                "the group g ties app to data",
		"order \"o\" {\nfirst = \"data\"\nthen = \"app\"\n}":                           "the order o ties app to data",
		"colocation \"c\" {\nresource = \"app\"\nwith = \"data\"\nscore = infinity\n}": "the colocation c ties app to data",
	} {
		cfg, err := config.Parse(config.Source{Name: "test", Text: []byte(resources + more)})
		if err != nil {
			t.Fatal(err)
		}
		r, err := Remove(cfg, "app")
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%v leaves %d and %d", r.Resources, len(cfg.Resources), len(cfg.Locations))
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", more, got, want)
		}
	}
}

func TestTheCommandOfAStatelessProxyOnlyWithdraws(t *testing.T) {
	r := Request{Stateless: true, Commands: []string{"check-mail"}}
	for name, restarts := range map[string]bool{"haproxy": false, "unbound": true} {
		if checks := checksAfter(t, r, unit(name)); len(checks) != 1 || checks[0].Restarts() != restarts {
			t.Errorf("%s: %+v", name, checks)
		}
	}

	r.Address = "10.0.0.9"
	running, _ := propose(t, r, "", unit("haproxy"))
	earlier := strings.Replace(running, `on_fail  = "withdraw"`, "", 1)
	if after, got := propose(t, Request{}, earlier, unit("haproxy")); after != running || earlier == running {
		t.Errorf("a repetition does not update the check:\n%s", got)
	}
}

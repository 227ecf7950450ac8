package protect

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

const mount = `
resource "fs" {
  agent  = "ocf:heartbeat:Filesystem"
  params = { device = "/dev/sdb", directory = "/srv", fstype = "ext4" }
}
`

func TestData(t *testing.T) {
	type world struct {
		Request
		a, b        *Host
		here, there *client.DataPath
		running     string
	}
	nfs := func(d *client.DataPath) { d.Network, d.Source, d.MountPoint = true, "nas:/x", "/srv" }
	journal := []client.DataLink{{Path: "/srv/db/journal", Target: "/var/journal"}}
	const group = mount + `group "g" { members = ["fs"] }`
	for want, change := range map[string]func(*world){
		`members = ["db-data", "db", "db-ip"]`:      func(*world) {},
		`data = "/srv/db"`:                          func(*world) {},
		"!also keeps":                               func(*world) {},
		`agent = "ha:mount"`:                        func(*world) {},
		`fast_stop = "yes"`:                         func(w *world) { w.Format = cluster.FormatMountAgent - 1 },
		`agent = "ocf:heartbeat:Filesystem"`:        func(w *world) { w.here.FSType = "ext2" },
		`the host a is part of "/srv/db/rabbit@a"`:  func(w *world) { w.here.HostNamed = []string{"/srv/db/rabbit@a"} },
		`path = "/srv"`:                             func(*world) {},
		`error: db seems to keep data in "/srv/db"`: func(w *world) { w.Data = nil },
		`data = "none"`:                             func(w *world) { w.Data, w.NoData = nil, true },
		`also keeps files in "/var/lib/x"`:          func(w *world) { w.a.DataSigns = []string{"/var/lib/x"} },
		"No data was found on its node":             func(w *world) { w.Data, w.a.DataSigns = nil, nil },
		`data = "/srv/db '!/var/lib/x y'"`:          func(w *world) { w.a.DataSigns = []string{"/var/lib/x y"} },
		`data = "'/srv/My Data'"`:                   func(w *world) { w.Data, w.a.DataSigns = []string{"/srv/My Data"}, nil },
		"upgrade all nodes first":                   func(w *world) { w.Data, w.Format = []string{"/srv/My Data"}, cluster.FormatQuotedData-1 },
		`data = "/srv/db !/var/lib/x"`:              func(w *world) { w.a.DataSigns = []string{"/var/lib/x"} },
		`order "db-group-after-fs"`: func(w *world) {
			w.running = mount + `resource "ip" {
agent = "ha:ip"
params = { address = "10.0.0.8/24" }
}
group "g" { members = ["fs", "ip"] }`
			w.here.Resource, w.a.Serves = "fs", []string{"g"}
		},
		`also keeps files in "/home/new", which`: func(w *world) {
			w.running = "resource \"db\" {\nagent = \"systemd:db\"\nmeta = { data = \"/srv/db !/var/lib/x\" }\n}\n"
			w.Data, w.a.DataSigns = nil, []string{"/home/new", "/srv/db", "/var/lib/x"}
		},
		`error: symbolic links lead out of the data of db`: func(w *world) { w.here.Links = journal },
		`data = "/srv/db !/var/journal"`:                   func(w *world) { w.here.Links, w.LeftBehind = journal, []string{"/var/journal"} },
		"!symbolic links":                                  func(w *world) { w.here.Links = []client.DataLink{{Path: "/srv/db/journal", Target: "/srv/journal"}} },
		"If it is local, move the data":                    func(w *world) { w.here.SharedWith, w.here.Obstacles = nil, []string{"missing"} },
		"No data was found":                                func(w *world) { w.Data, w.a.DataSigns = nil, nil },
		`also keeps files in "/var/lib/\x1b"`:              func(w *world) { w.a.DataSigns = []string{"/var/lib/\x1b"} },
		"error: --data /srv/db: it is on the local":        func(w *world) { w.here.Disk = false },
		"error: --data /srv/db: on a: missing":             func(w *world) { w.here.Problem = "missing" },
		"b has not shown that it sees the disk":            func(w *world) { w.here.SharedWith = nil },
		"cannot take over /dev/sdb: fstab":                 func(w *world) { w.here.Obstacles = []string{"fstab"} },
		"error: the cluster cannot fence b":                func(w *world) { w.b.CanFence, w.Takeover = false, Fence },
		"create the same symbolic link":                    func(w *world) { w.here.Resolved, w.here.MountPoint = "/mnt/db", "/mnt" },
		"error: the user db has the IDs 1:1": func(w *world) {
			w.a.Accounts, w.b.Accounts = map[string]string{"db": "1:1"}, map[string]string{"db": "2:1"}
		},
		"on b it is not on nas:/x":                     func(w *world) { nfs(w.here) },
		`members = ["db", "db-ip"]`:                    func(w *world) { nfs(w.here); nfs(w.there) },
		`"g" { members = ["fs", "db", "db-ip"]`:        func(w *world) { w.running, w.here.Resource, w.a.Serves = group, "fs", []string{"g"} },
		`"db-group" { members = ["fs", "db", "db-ip"]`: func(w *world) { w.running, w.here.Resource, w.a.Serves = mount, "fs", []string{"fs"} },
		"but g, which it would join, does not":         func(w *world) { w.running, w.here.Resource = group, "fs" },
		`order "db-group-after-c"`:                     func(w *world) { w.running, w.here.Resource = mount+`clone "c" { resource = "fs" }`, "fs" },
		"fs mounts it, and can move without db":        func(w *world) { w.running, w.here.Resource = mount+`resource "db" { agent = "systemd:db" }`, "fs" },
		`members = ["x-data", "x", "x-ip"]`:            func(w *world) { w.running = `resource "x" { agent = "systemd:db" }` },
	} {
		u := unit("db")
		w := &world{Request: Request{Address: "10.0.0.9", Data: []string{"/srv/db"}, Format: cluster.Format}, a: &u.Hosts[0], b: &u.Hosts[1]}
		w.a.DataSigns = w.Data
		w.a.Data = []client.DataPath{{Path: "/srv/db", Resolved: "/srv/db", MountPoint: "/srv", Source: "/dev/sdb", FSType: "ext4", Disk: true, SharedWith: []string{"b"}}}
		w.b.Data = []client.DataPath{{Path: "/srv/db", Resolved: "/srv/db", MountPoint: "/"}}
		w.here, w.there = &w.a.Data[0], &w.b.Data[0]
		change(w)
		_, got := propose(t, w.Request, w.running, u)
		expect(t, got, want)
	}
}

func TestARepeatedCommandConvertsOnlyItsOwnMount(t *testing.T) {
	const service = `
resource "db" { agent = "systemd:db" }
group "g" { members = ["fs", "db"] }`
	u := unit("db")
	u.Hosts[0].Serves = []string{"g"}
	for extra, converts := range map[string]bool{
		`, fast_stop = "yes"`:                      true,
		`, fast_stop = "yes", options = "noatime"`: true,
		``: false,
		`, fast_stop = "yes", run_fsck = "force"`: false,
		`, fast_stop = "yes", options = "ro"`:     false,
	} {
		running := strings.Replace(mount, `"ext4"`, `"ext4"`+extra, 1) + service
		after, _ := propose(t, Request{Format: cluster.Format}, running, u)
		if got := strings.Contains(after, "ha:mount") && !strings.Contains(after, "fast_stop"); got != converts {
			t.Errorf("with %q, converted is %t:\n%s", extra, got, after)
		}
		if after, _ = propose(t, Request{Format: cluster.FormatMountAgent - 1}, running, u); strings.Contains(after, "ha:mount") {
			t.Errorf("with %q, it is converted beside an older node", extra)
		}
	}
}

func TestTheAdviceToHandBackAMountUnitSurvivesAShell(t *testing.T) {
	cfg := parse(t, `
resource "disk" { agent = "systemd:srv-my\\x2ddata.mount" }
resource "db" { agent = "systemd:db" }
group "g" { members = ["disk", "db"] }`)
	_, err := Remove(cfg, "db")
	expect(t, err.Error(), `ha unprotect db 'srv-my\x2ddata.mount'`)
}

func TestAServiceOfSeveralUnits(t *testing.T) {
	r, app, worker := Request{Address: "10.0.0.9"}, unit("app"), unit("worker")
	app.Hosts[0].Dependents = []string{"worker.service"}
	running, got := propose(t, r, "", app, unit("job.timer"), unit("app.socket"))
	expect(t, got, `["app.socket", "app", "job.timer", "app-ip"]`, "to include it: ha protect app worker.service")

	worker.Hosts[0].Serves = []string{"app-group"}
	_, got = propose(t, r, running, worker)
	expect(t, got, `["app.socket", "app", "job.timer", "app-ip", "worker"]`)

	cfg := parse(t, running)
	_, err := Remove(cfg, "app")
	expect(t, err.Error(), "ha unprotect app app.socket job.timer")
	if _, err := Remove(cfg, "app", "app.socket", "job.timer"); err != nil || len(cfg.Resources) > 0 {
		t.Errorf("%v, and %v remain", err, cfg.Resources)
	}

	_, got = propose(t, r, "", webServer(page("a.test", 200)), worker)
	expect(t, got, `["nginx", "worker", "nginx-ip"]`, "!clone")

	app.Hosts[0].Wrapper = true
	_, got = propose(t, r, "", app)
	expect(t, got, "error: app has no process")
	app.Hosts[0].Parts = []string{"worker.service"}
	_, got = propose(t, r, "", app)
	expect(t, got, "the cluster watches worker.service", "!to include it")

	worker.Hosts[0].Active, worker.Hosts[1].Active = false, true
	_, got = propose(t, r, "", unit("app"), worker)
	expect(t, got, "error: app runs on a, but worker on b")
}

func TestAFurtherUnitMayUseTheDataOfItsService(t *testing.T) {
	const running = "resource \"app\" {\nagent = \"systemd:app\"\nmeta = { data = \"/srv/app\" }\n}\n"
	app, worker := unit("app"), unit("worker")
	app.Hosts[0].Serves = []string{"app"}
	for sign, want := range map[string]string{"/srv/app/queue": `["app", "worker"]`, "/srv/other": `keep data in "/srv/other"`} {
		worker.Hosts[0].DataSigns = []string{sign}
		_, got := propose(t, Request{}, running, app, worker)
		expect(t, got, want)
	}
	app.Hosts[0].Serves, worker.Hosts[0].DataSigns = []string{"g"}, []string{"/srv/other"}
	_, got := propose(t, Request{}, running+mount+`group "g" { members = ["fs", "app"] }`, app, worker)
	expect(t, got, `["fs", "app", "worker"]`)
}

func TestTheDataOfAWebApplicationIsNamed(t *testing.T) {
	u := webServer(page("a.test", 200))
	for i := range u.Hosts {
		u.Hosts[i].DataSigns = []string{"/var/lib/nginx", "/var/lib/wiki"}
	}
	_, got := propose(t, Request{Address: "10.0.0.9"}, "", u)
	expect(t, got, `Each node keeps its own "/var/lib/wiki";`)
}

func TestAStatelessServiceHasOneServer(t *testing.T) {
	r, nginx := Request{Address: "10.0.0.9", Stateless: true, StatelessGiven: true}, webServer(page("a.test", 200))
	const refusal = "error: nginx and php cannot share a stateless service"
	_, got := propose(t, r, "", nginx, unit("php"))
	expect(t, got, refusal)
	running, got := propose(t, r, "", nginx, unit("renew.timer"))
	expect(t, got, `["nginx", "renew.timer"]`)
	_, got = propose(t, r, running, unit("php"))
	expect(t, got, refusal)
	_, got = propose(t, r, running, nginx)
	expect(t, got, "!error")
}

func TestFstabLine(t *testing.T) {
	cfg := parse(t, strings.Replace(mount, "/dev/sdb", "-L my disk", 1))
	expect(t, fstabLine(cfg, cfg.FindResource("fs")), `LABEL=my\040disk /srv ext4 defaults 0 0`)
}

func TestATCPCheckIsNoCheckForHangs(t *testing.T) {
	r, db := Request{Address: "10.0.0.9"}, unit("db")
	db.Hosts[0].Sites = []site{{Port: 443, Check: &cluster.Check{TCP: "443"}}}
	db.Hosts[0].StartTimeout = 30 * time.Minute
	running, got := propose(t, r, "", db)
	expect(t, got, "restarted if port 443 closes", "No check notices if db hangs", "start timeout of 1800s")

	r.Commands = []string{"db ping"}
	_, got = propose(t, r, running, db)
	expect(t, got, `command = "db ping"`, "!No check notices")

	replaced := strings.Replace(running, "tcp = 443", `command = "db ping"`, 1)
	_, got = propose(t, r, replaced, db)
	expect(t, got, "db ping", "!tcp")

	db.Hosts[1].FailedCommands = map[string]string{"db ping": "not found"}
	_, got = propose(t, r, running, db)
	expect(t, got, `error: --check "db ping" fails on b`)
}

func TestAPageThatIsAddedLaterEndsAHang(t *testing.T) {
	r, db := Request{Address: "10.0.0.9"}, unit("db")
	db.Hosts[0].Sites = []site{{Port: 443, Check: &cluster.Check{TCP: "443"}}}
	running, _ := propose(t, r, "", db)

	db.Hosts[0].Sites = []site{page("", 200)}
	after, got := propose(t, r, running, db)
	expect(t, got, "/ha-alive", "db can be restarted if", "!No check notices")
	if again, _ := propose(t, r, after, db); again != after {
		t.Errorf("a repetition changes the configuration to\n%s", again)
	}
}

func TestListeners(t *testing.T) {
	addresses := func(text string) (all []netip.AddrPort) {
		for word := range strings.FieldsSeq(text) {
			all = append(all, netip.MustParseAddrPort(word))
		}
		return all
	}
	for _, c := range []struct{ tcp, udp, before, after string }{
		{"", "127.0.0.1:53", "error: on a: app listens on 127.0.0.1:53", ""},
		{"", "0.0.0.0:53", "!error:", "!53"},
		{"10.0.0.1:53", "", "!error:", "it listens on 10.0.0.1:53, and not at 10.0.0.9"},
		{"10.0.0.1:53 10.0.0.9:53", "", "!error:", "!53"},
		{"0.0.0.0:25 10.0.0.1:26", "", "!error:", "port 26 does not answer"},
	} {
		r, u := Request{Address: "10.0.0.9"}, unit("app")
		u.Hosts[0].Listens, u.Hosts[0].ListensUDP = addresses(c.tcp), addresses(c.udp)
		_, got := propose(t, r, "", u)
		expect(t, got, c.before)
		var o Outcome
		r.JudgeListeners([]Unit{u}, &o)
		expect(t, o.Problem+strings.Join(o.Warnings, "\n"), c.after)
	}
}

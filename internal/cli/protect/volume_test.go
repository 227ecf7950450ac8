package protect

import (
	"fmt"
	"net/netip"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// withLocalData returns a request for a volume, and its unit.
func withLocalData() (Request, Unit) {
	u := unit("db")
	for i := range u.Hosts {
		u.Hosts[i].Data = []client.DataPath{{Path: "/srv/db", Resolved: "/srv/db", MountPoint: "/"}}
		u.Hosts[i].HasSoftdog = true
	}
	disks := []client.VolumeDisk{{Node: "a", Path: "/dev/sdb"}, {Node: "b", Path: "/dev/sdc"}}
	return Request{Unit: "db", Address: "10.0.0.9", Data: []string{"/srv/db"}, Disks: disks, HasThirdVote: true}, u
}

func TestTheDisksOfTheNodes(t *testing.T) {
	two, three := []Host{{Name: "a"}, {Name: "b"}}, []Host{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	for _, c := range []struct {
		values []string
		hosts  []Host
		want   string
	}{
		{[]string{"/dev/sdb"}, two, "{a /dev/sdb 0 false} {b /dev/sdb"},
		{[]string{"b=/dev/sdc", "/dev/sdb"}, two, "{a /dev/sdb 0 false} {b /dev/sdc"},
		{[]string{"a=/dev/sdb", "c=/dev/x=y"}, three, "{a /dev/sdb 0 false} {c /dev/x=y"},
		{[]string{"/dev/sdb"}, three, "exactly two nodes"},
		{[]string{"a=/dev/sdb"}, two, "exactly two nodes"},
		{[]string{"/dev/sdb"}, two[:1], "needs two nodes"},
		{[]string{"/dev/sdb", "/dev/sdc"}, two, "only one disk"},
		{[]string{"x=/dev/sdb"}, two, `no node "x"`},
		{[]string{"sdb"}, two, "needs a device"},
		{[]string{"/dev/a b"}, two, "needs a device"},
	} {
		expect(t, fmt.Sprint(AssignDisks(c.values, c.hosts)), c.want)
	}
}

func TestTheFirstStepOfAVolume(t *testing.T) {
	unfence := func(u *Unit) { u.Hosts[1].CanFence = false }
	for want, change := range map[string]func(*Request, *Unit){
		`location "db-data-until-copied" { resource = "db-group" score = -infinity rule = "node ne a"`: func(*Request, *Unit) {},
		`!directories`:                   func(*Request, *Unit) {},
		`!encryption`:                    func(*Request, *Unit) {},
		`encryption = "none"`:            func(r *Request, _ *Unit) { r.Encryption = "none" },
		`!data = `:                       func(*Request, *Unit) {},
		`data = "!/var/lib/x"`:           func(_ *Request, u *Unit) { u.Hosts[0].DataSigns = []string{"/srv/db/a", "/var/lib/x"} },
		"must name a disk there":         func(r *Request, _ *Unit) { r.Disks[0].Node = "c" },
		"shared already; omit --disk":    func(_ *Request, u *Unit) { u.Hosts[0].Data[0].Network = true },
		"a witness avoids that":          func(r *Request, _ *Unit) { r.HasThirdVote = false },
		`device = "softdog"`:             func(_ *Request, u *Unit) { unfence(u) },
		"ha witness add":                 func(r *Request, u *Unit) { unfence(u); r.HasThirdVote, r.Takeover = false, Fence },
		"the kernel module softdog on b": func(_ *Request, u *Unit) { unfence(u); u.Hosts[1].HasSoftdog = false },
	} {
		r, u := withLocalData()
		change(&r, &u)
		_, got := propose(t, r, `cluster "c" {}`, u)
		expect(t, got, want)
	}
}

func TestADirectoryOfAnotherVolumeIsRefusedBeforeTheCopy(t *testing.T) {
	r, u := withLocalData()
	_, got := propose(t, r, `volume "other" {
  directories = ["/srv/db/logs"]
  disks       = { b = "/dev/sdx", c = "/dev/sdx" }
}`, u)
	expect(t, got, "error: --data /srv/db overlaps /srv/db/logs")
}

func TestARepetitionChangesTheEncryption(t *testing.T) {
	r, u := withLocalData()
	p, err := Propose(r, []Unit{u}, &cluster.Config{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range u.Hosts {
		u.Hosts[i].Data[0].Resource = "db-data-at-srv-db"
	}
	r.Encryption = "none"
	_, got := propose(t, r, p.Result(), u)
	expect(t, got, `volume "db-data"`, `encryption = "none"`)
}

func TestAMoveThereAndBack(t *testing.T) {
	r, u := withLocalData()
	p, err := Propose(r, []Unit{u}, &cluster.Config{})
	if err != nil {
		t.Fatal(err)
	}
	// Each step works on the text that the previous one has left.
	text := p.Text
	step := func(edit func(*cluster.Config)) {
		cfg := parse(t, text)
		edit(cfg)
		text = string(config.Format(cfg))
	}
	step(p.Move.Stop)
	if m := InterruptedMove(parse(t, text), "db"); m == nil || m.Node != "a" || m.Volume != "db-data" || !m.IsStopped(parse(t, text)) {
		t.Fatalf("the interrupted move is %+v in\n%s", m, text)
	}
	_, got := propose(t, Request{}, text, u)
	expect(t, got, "was interrupted")

	step(p.Move.Enter)
	expect(t, text, `directories = ["/srv/db"]`, `data = "/srv/db"`, `with = "db-data-mounts"`, "!until-copied", "!stopped")
	if text != p.Result() {
		t.Errorf("the command shows\n%s\nbut ends with\n%s", p.Result(), text)
	}

	shared := text + `resource "x" { agent = "systemd:x" }` + "\n" + `order "o" {` + "\nfirst = \"db-data-mounts\"\nthen = \"x\"\n}"
	_, err = MovesBack(parse(t, shared), []string{"db"})
	expect(t, fmt.Sprint(err), "ties the volume db-data to x")

	moves, err := MovesBack(parse(t, text), []string{"db"})
	if err != nil || len(moves) != 1 {
		t.Fatal(moves, err)
	}
	back := moves[0]
	back.Node = "b"
	step(func(cfg *cluster.Config) { cfg.Locations = append(cfg.Locations, back.Pin(cfg)...) })
	step(back.Stop)
	step(back.Unmount)
	step(back.Leave)
	expect(t, text, "node ne b", "stopped", "!volume", "!/srv/db")
	step(back.Resume)
	step(func(cfg *cluster.Config) { _, err = Remove(cfg, "db") })
	if err != nil || text != "" {
		t.Errorf("%v, and this remains:\n%s", err, text)
	}
}

func TestTheReplicationAvoidsTheInterfaceOfTheClients(t *testing.T) {
	state := &cluster.State{Members: []cluster.Member{
		{Name: "a", Links: []string{"10.0.1.1", "10.0.2.1"}},
		{Name: "b", Links: []string{"10.0.1.2", "10.0.2.2"}},
	}}
	for _, c := range []struct {
		beside []string // networks
		want   int
	}{
		{[]string{"10.0.1."}, 2},
		{[]string{"10.0.2."}, 1},
		{[]string{"10.0.9."}, 1},
		{[]string{"10.0.1.", "10.0.2."}, 1},
		{nil, 1},
	} {
		r, u := withLocalData()
		for i := range u.Hosts {
			for _, network := range c.beside {
				u.Hosts[i].Beside = append(u.Hosts[i].Beside, netip.MustParseAddr(fmt.Sprint(network, i+1)))
			}
		}
		if got := ChooseLink(state, r.Disks, u.Hosts); got != c.want {
			t.Errorf("with clients on %v: got link %d, want %d", c.beside, got, c.want)
		}
	}
}

func TestSoftdogGuardsNoSharedDiskOfAVirtualMachine(t *testing.T) {
	for hypervisor, want := range map[string]string{
		"none": `device = "softdog", timeout = "13s"`,
		"kvm":  "softdog cannot guard a shared disk on b",
		"":     "softdog cannot guard a shared disk on b",
	} {
		r, u := withLocalData()
		r.Disks, r.Softdog, r.Format = nil, true, cluster.Format
		u.Hosts[0].Data[0] = client.DataPath{Path: "/srv/db", Resolved: "/srv/db", MountPoint: "/srv", Source: "/dev/sdb", FSType: "ext4", Disk: true, SharedWith: []string{"b"}}
		u.Hosts[0].Hypervisor, u.Hosts[1].Hypervisor, u.Hosts[1].CanFence = "none", hypervisor, false
		_, got := propose(t, r, `cluster "c" { detection = "patient" }`, u)
		expect(t, got, want)
		if hypervisor != "none" {
			u.Hosts[1].CanFence = true
			for _, r.Softdog = range []bool{true, false} {
				_, got = propose(t, r, `cluster "c" { watchdog = { device = "softdog" } }`, u)
				expect(t, got, want)
			}
		}
	}
}

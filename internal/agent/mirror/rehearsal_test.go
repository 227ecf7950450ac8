package mirror

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
)

const shopOnVolume = `
volume "data" {
  disks       = { alpha = "/dev/sdb", beta = "/dev/sdb" }
  directories = ["/srv/shop"]
}
resource "web" {
  agent = "systemd:shop-web"
  check { http = "http://localhost/" }
}
resource "db" {
  agent = "systemd:shop-db"
  op "start" { timeout = "5m" }
}
resource "address" {
  agent  = "ha:ip"
  params = { address = "192.0.2.9/24" }
}
resource "unrelated" { agent = "systemd:unrelated" }
resource "san" {
  agent  = "ha:mount"
  params = { device = "/dev/sdc", directory = "/srv/san/", fstype = "ext4" }
}
group "shop" { members = ["db", "address", "web"] }
order "after-data" {
  first = "data-mounts"
  then  = "shop"
}
`

func before(agent string) string {
	return fmt.Sprintf("resource \"first\" { agent = %q }\norder \"after-first\" {\nfirst = \"first\"\nthen = \"shop\"\n}\n", agent)
}

// stateWith returns a cluster in which alpha is the primary of a whole mirror.
func stateWith(t *testing.T, text string) *cluster.State {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	view, _ := viewOfSpare()
	members := []cluster.Member{{Name: "alpha", State: cluster.NodeOnline}, {Name: "beta", State: cluster.NodeOnline}}
	return (&cluster.State{Format: cluster.Format, Members: members, Volumes: []volume.Record{view.Record}}).WithConfig(*cfg)
}

// report gives a member the attribute that some commands set.
func report(m *cluster.Member, commands []cluster.Command) {
	for _, c := range commands {
		m.Attributes = []cluster.NVPair{{Name: c.Attribute.Name, Value: c.Attribute.Value}}
	}
}

func TestARehearsalStartsWhatTheVolumeNeedsInOrder(t *testing.T) {
	state := stateWith(t, shopOnVolume+before("systemd:cache"))
	plan, err := planRehearsal(state, "data", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var order []string
	for _, u := range plan.units {
		order = append(order, u.Resource)
	}
	if !slices.Equal(order, []string{"first", "db", "web"}) {
		t.Fatalf("it starts %q", order)
	}
	if db, web := plan.units[1], plan.units[2]; db.Timeout != 5*time.Minute || db.ByUnit || len(web.Checks) != 1 {
		t.Errorf("the units are %+v", plan.units)
	}
	spec := plan.sandboxSpec(&state.Config, "data", "/dev/dm-9", nil)
	if fmt.Sprint(spec.Addresses, spec.Directories) != "[192.0.2.9] [/srv/shop]" || !slices.Contains(spec.Omitted, "/srv/san") {
		t.Errorf("the sandbox is %+v", spec)
	}
}

func TestWhatCannotBeRehearsed(t *testing.T) {
	const secondVolume = `
volume "more" { disks = { alpha = "/dev/sdd", beta = "/dev/sdd" } }
order "after-more" {
  first = "more-mounts"
  then  = "shop"
}`
	for text, want := range map[string]string{
		shopOnVolume + before("ocf:heartbeat:podman"):                    "only systemd services",
		shopOnVolume + before("systemd:srv-nfs.mount"):                   "only systemd services",
		shopOnVolume + secondVolume:                                      "also needs the volume more",
		shopOnVolume[:strings.Index(shopOnVolume, `order "after-data"`)]: "no service",
	} {
		if _, err := planRehearsal(stateWith(t, text), "data", time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestWhenARehearsalIsDue(t *testing.T) {
	const day = 24 * time.Hour
	now, weekly := time.Now(), builtin.VolumeParams{RehearsesWeekly: true}
	for name, c := range map[string]struct {
		last *cluster.Rehearsal
		want bool
	}{
		"never":            {nil, true},
		"passed recently":  {&cluster.Rehearsal{Time: now.Add(-6 * day)}, false},
		"passed last week": {&cluster.Rehearsal{Time: now.Add(-7 * day)}, true},
		"failed today":     {&cluster.Rehearsal{Time: now.Add(-day / 2), Error: "no"}, false},
		"failed yesterday": {&cluster.Rehearsal{Time: now.Add(-day), Error: "no"}, true},
		"wrong clock":      {&cluster.Rehearsal{Time: now.Add(300 * day)}, true},
	} {
		state := stateWith(t, shopOnVolume)
		report(state.Member("beta"), cluster.SetRehearsal(state.Member("beta"), "data", c.last))
		if got := rehearsalIsDue(state, "beta", weekly, "data", now); got != c.want {
			t.Errorf("%s: due: %t", name, got)
		}
	}
	state := stateWith(t, shopOnVolume)
	if rehearsalIsDue(state, "alpha", weekly, "data", now) || rehearsalIsDue(state, "beta", builtin.VolumeParams{}, "data", now) {
		t.Error("it is due on the primary, or without the option")
	}
	if state.Volumes[0].Copies[1].Current = false; rehearsalIsDue(state, "beta", weekly, "data", now) {
		t.Error("it is due on a stale copy")
	}
}

func TestAFailedRehearsalLastsAsLongAsItsCopy(t *testing.T) {
	state := stateWith(t, shopOnVolume)
	spare := state.Member("beta")
	report(spare, cluster.SetRehearsal(spare, "data", &cluster.Rehearsal{Time: time.Now(), Error: "no"}))
	if commands := outdatedRehearsals(state, spare, nil); commands != nil {
		t.Errorf("the spare deletes it: %+v", commands[0].Attribute)
	}
	if len(outdatedRehearsals(state, spare, map[string]time.Time{"data": time.Now().Add(time.Second)})) != 1 {
		t.Error("it outlasts an upgrade of the packages")
	}
	if state.Volumes = nil; len(outdatedRehearsals(state, spare, nil)) != 1 {
		t.Error("it outlasts the volume's record")
	}
}

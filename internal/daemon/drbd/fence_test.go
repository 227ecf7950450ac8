package drbd

import (
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// shown is the output of 'drbdsetup events2 --now' with DRBD 8.4.11.
func shown(role, suspended, disk, peerDisk string) status {
	return parseStatus(fmt.Sprintf(`exists resource name:r0 role:%s suspended:%s
exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connecting role:Unknown
exists device name:r0 volume:0 minor:0 disk:%s
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off peer-disk:%s resync-suspended:no
exists -
`, role, suspended, disk, peerDisk))
}

// newPair returns the daemon of node a, whose peer is b.
func newPair(t *testing.T) (*plugintest.Node, cluster.DRBDMirror) {
	cfg, err := config.Parse(config.Source{Text: []byte(`
cluster "test" { fencing = false }
resource "disk" {
  agent  = "ocf:linbit:drbd"
  params = { drbd_resource = "r0" }
}
clone "mirror" {
  resource   = "disk"
  promotable = true
}`)})
	if err != nil {
		t.Fatal(err)
	}
	daemon := plugintest.New("a", "b")
	daemon.Configure(*cfg)
	state, _ := daemon.State()
	return daemon, cluster.DRBDMirrors(state)[0]
}

func TestNextStep(t *testing.T) {
	frozen := shown("Primary", "fencing", "UpToDate", "DUnknown")
	whole := shown("Primary", "no", "UpToDate", "UpToDate")
	for name, c := range map[string]struct {
		now             status
		owner, promoted string
		want            step
	}{
		"both copies are current":        {now: whole},
		"it is down":                     {owner: "a"},
		"the link is broken":             {now: shown("Primary", "no", "UpToDate", "DUnknown"), want: place},
		"the peer has no disk":           {now: shown("Primary", "no", "UpToDate", "Diskless"), want: place},
		"the primary has no disk":        {now: shown("Primary", "no", "Diskless", "DUnknown")},
		"the primary may have crashed":   {now: shown("Secondary", "no", "UpToDate", "DUnknown")},
		"the handler has failed":         {now: frozen, want: place},
		"the peer is excluded":           {now: frozen, owner: "a", promoted: "a", want: resume},
		"an administrator has suspended": {now: shown("Primary", "user", "UpToDate", "DUnknown"), owner: "a"},
		"the peer has newer writes":      {now: frozen, owner: "b"},
		"the peer has taken over":        {now: frozen, promoted: "b"},
		"it has done so in spite of it":  {now: frozen, owner: "a", promoted: "b"},
		"the resync is under way":        {now: shown("Primary", "no", "UpToDate", "Inconsistent"), owner: "a"},
		"the resync has ended":           {now: whole, owner: "a", want: lift},
		"only its owner lifts it":        {now: whole, owner: "b"},
	} {
		daemon, m := newPair(t)
		state, _ := daemon.State()
		if c.owner != "" {
			state.Config.Locations = []cluster.Location{cluster.DRBDFenceFor(m, c.owner)}
		}
		if c.promoted != "" {
			state.Grants = []cluster.Grant{{Resource: "disk", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{{Node: c.promoted}}}}
		}
		if got := nextStep(state, "a", m, c.now); got != c.want {
			t.Errorf("%s: got step %d, want %d", name, got, c.want)
		}
	}
}

func TestNoConstraintIsLiftedWhileAHandlerRuns(t *testing.T) {
	directory := t.TempDir()
	lock, err := lockHandlers(directory, "r0")
	if err != nil {
		t.Fatal(err)
	}
	handler := func() error { return exec.Command("flock", "--nonblock", directory+"/fence.r0", "true").Run() }
	if _, again := lockHandlers(directory, "r0"); again == nil || handler() == nil {
		t.Error("the lock excludes nothing")
	}
	if lock.Close(); handler() != nil {
		t.Error("the lock outlasts its file")
	}
}

// The agent gives the score 1000 both to a copy that has missed writes and to one whose primary has just crashed.
func TestACopyThatItsPrimaryHasOutlivedIsNotPromoted(t *testing.T) {
	for peerDisks, wantsPromotion := range map[[2]string]bool{
		{"UpToDate", "UpToDate"}: true,
		{"UpToDate", "DUnknown"}: false,
		{"DUnknown", "UpToDate"}: true,
	} {
		daemon, m := newPair(t)
		for _, peerDisk := range peerDisks {
			state, _ := daemon.State()
			if next := nextStep(state, "a", m, shown("Primary", "no", "UpToDate", peerDisk)); next != nothing {
				if err := daemon.Commit(t.Context(), fenceCommand(next, state, "a", m)); err != nil {
					t.Fatal(err)
				}
			}
		}
		daemon.Change(func(state *cluster.State, _ *event.Local) {
			state.Member("a").State = cluster.NodeOffline
			state.Member("b").Attributes = []cluster.NVPair{{Name: "master-disk", Value: "1000"}}
		})
		state, _ := daemon.State()
		input := placement.Status(state, time.Now())
		input.Quorate = true
		plan, err := scheduler.Schedule(placement.Config(state), input, time.Now(), scheduler.Options{})
		if err != nil {
			t.Fatal(err)
		}
		promotes := slices.ContainsFunc(plan.Actions, func(a cluster.Action) bool { return a.Kind == cluster.ActionPromote })
		if promotes != wantsPromotion {
			t.Errorf("after the peer's disk was %v, a promotion is planned: %t", peerDisks, promotes)
		}
	}
}

func TestQuorumTakesThePlaceOfAFencingPolicy(t *testing.T) {
	for settings, want := range map[string]bool{
		"fencing dont-care; # default":                            true,
		"quorum off; # default\n    fencing dont-care; # default": true,
		"quorum majority;\n    fencing dont-care; # default":      false,
		"fencing resource-and-stonith;":                           false,
	} {
		if lacksPolicy(settings) != want {
			t.Errorf("%q lacks a policy: want %v", settings, want)
		}
	}
}

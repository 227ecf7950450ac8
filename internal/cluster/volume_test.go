package cluster

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
)

// volumeWorld has the volume data on the nodes a and b. The node c has no copy.
type volumeWorld struct{ *world }

func volumeConfig() Command {
	return Command{Config: &ConfigChange{Config: Config{Resources: []Resource{{
		ID: "data-clone", Kind: Clone, Meta: []AttrSet{{Pairs: []NVPair{{Name: "promotable", Value: "true"}}}},
		Children: []Resource{{ID: "data", Kind: Primitive, Agent: VolumeAgent}},
	}}}}}
}

func creation(id string, edit func(*volume.Change)) Command {
	c := volume.Change{Kind: volume.Create, Node: "a", ID: "1", Peer: "b", PeerID: "2", Port: 7788, Minor: 1}
	if edit != nil {
		edit(&c)
	}
	return Command{Volume: &VolumeChange{Resource: id, Change: c, By: "admin"}}
}

// newVolumeWorld returns one with a whole mirror whose primary is a.
func newVolumeWorld(t *testing.T) volumeWorld {
	w := volumeWorld{newWorld(t, "a", "b", "c")}
	w.inFormat(FormatVolumes)
	w.ok(creation("data", nil), volumeConfig())
	w.ok(w.grant("a", GrantPromoted), w.grant("b", GrantStarted))
	for _, kind := range []volume.ChangeKind{volume.WriteAlone, volume.Reconnect, volume.Connected, volume.Confirm} {
		w.ok(w.proposal("a", kind))
	}
	w.wantFlags("a: primary current, b: current")
	return w
}

func (w volumeWorld) grant(node string, role GrantRole) Command {
	return grant("data:0", role, w.s.Member(node).Incarnation)
}

func (w volumeWorld) proposal(node string, kind volume.ChangeKind) Command {
	change := volume.Change{Kind: kind, Serial: VolumeRecord(w.s, "data").Serial, Node: node}
	return VolumeCommand("data", w.s.Member(node).Incarnation, change)
}

func (w volumeWorld) request(kind volume.ChangeKind, node, copyID string) Command {
	change := volume.Change{Kind: kind, Serial: VolumeRecord(w.s, "data").Serial, Node: node, ID: copyID}
	return Command{Volume: &VolumeChange{Resource: "data", Change: change, By: "admin"}}
}

func (w volumeWorld) fenceOff(node string) {
	w.t.Helper()
	target := w.s.Member(node).Incarnation
	w.ok(change(target, NodeLost), fence(target))
	w.ok(fenced(w.s.OpenFencing(node).ID, target, FencingOK))
}

func (w volumeWorld) wantFlags(want string) {
	w.t.Helper()
	r := VolumeRecord(w.s, "data")
	var copies []string
	for _, c := range r.Copies {
		text := c.Node + ":"
		names := []string{"primary", "current", "alone", "doubted", "set-aside"}
		for i, isSet := range []bool{r.Primary == c.Node, c.Current, c.Alone, c.Doubted, c.SetAside} {
			if isSet {
				text += " " + names[i]
			}
		}
		copies = append(copies, text)
	}
	w.want("the record", strings.Join(copies, ", "), want)
}

func TestAVolumeWaitsForItsFormat(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.inFormat(FormatVolumes - 1)
	w.rejected("no mirrored volumes", volumeConfig())
	w.rejected("no mirrored volumes", creation("data", nil))
}

func TestSoftdogWaitsForItsFormat(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.inFormat(FormatSoftdog - 1)
	command := volumeConfig()
	command.Config.Config = Config{Watchdog: &Watchdog{Device: Softdog, Timeout: 5 * time.Second}}
	w.rejected("softdog", command)
}

func TestAHungDiskFencesNoNodeWithTheOnlyCopyOfAnotherVolume(t *testing.T) {
	w := newVolumeWorld(t)
	w.ok(SetVolumeReports(w.s.Member("a"), map[string]VolumeReport{"data": {DiskHangs: true}})...)
	w.ok(result(w.s.Member("b").Incarnation, 1, "data:1", "start", 0))
	w.ok(SetVolumeReports(w.s.Member("b"), map[string]VolumeReport{"data": {DiskWrites: true}})...)
	w.want("the hung volume", HungVolumeOn(w.s, w.s.Member("a")), "data")

	cfg := volumeConfig().Config.Config
	other := cfg.Resources[0]
	other.ID, other.Children = "other-clone", []Resource{{ID: "other", Kind: Primitive, Agent: VolumeAgent}}
	cfg.Resources = append(cfg.Resources, other)
	s := w.s.WithConfig(cfg)
	s.Volumes = append(s.Volumes, volume.Record{Resource: "other", Primary: "a", Copies: [2]volume.Copy{{Node: "a", Current: true}, {Node: "b"}}})
	w.want("the hung volume", HungVolumeOn(s, s.Member("a")), "")
}

func TestTheCreationOfAVolume(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("has changed meanwhile", creation("data", nil))
	w.rejected("exists already", creation("data", func(c *volume.Change) { c.Serial = VolumeRecord(w.s, "data").Serial }))
	for refusal, edit := range map[string]func(*volume.Change){
		"port 7788 belongs to volume data":      func(c *volume.Change) { c.Minor = 2 },
		"minor number 1 belongs to volume data": func(c *volume.Change) { c.Port = 7789 },
		"port 65536 is out of range":            func(c *volume.Change) { c.Port = 65536 },
		"minor number -1 is out of range":       func(c *volume.Change) { c.Minor = -1 },
		"two different nodes":                   func(c *volume.Change) { c.Peer = "a" },
		"there is no node d":                    func(c *volume.Change) { c.Peer = "d" },
		"its own ID":                            func(c *volume.Change) { c.PeerID = c.ID },
	} {
		w.rejected(refusal, creation("more", edit))
	}
	w.ok(creation("more", func(c *volume.Change) { c.Port, c.Minor = 7789, 2 }))
}

func TestWriteAloneNeedsThePromotedGrant(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("does not hold the promoted role", w.proposal("b", volume.WriteAlone))
	w.rejected("c has no copy", w.proposal("c", volume.Reconnect))

	former := w.proposal("a", volume.WriteAlone)
	former.Volume.From.Counter--
	w.rejected("newest incarnation", former)

	w.ok(change(w.s.Member("a").Incarnation, NodeLost))
	w.rejected("does not hold the promoted role", w.proposal("a", volume.WriteAlone))
}

func TestTheEndOfTheGrantVoidsProposals(t *testing.T) {
	w := newVolumeWorld(t)
	late := w.proposal("b", volume.Reconnect)
	w.fenceOff("a")
	w.wantFlags("a: current, b: current")
	w.rejected("has changed meanwhile", late)
	w.ok(w.grant("b", GrantPromoted), w.proposal("b", volume.WriteAlone))
	w.wantFlags("a:, b: primary current alone")
}

func TestAStaleCopyGetsNoPromotedGrant(t *testing.T) {
	w := newVolumeWorld(t)
	w.ok(w.proposal("a", volume.WriteAlone))
	w.fenceOff("a")
	w.rejected("may lack acknowledged writes", w.grant("b", GrantPromoted))

	w.ok(w.request(volume.AcceptLoss, "b", ""))
	w.wantFlags("a: set-aside, b: current alone")
	w.ok(w.grant("b", GrantPromoted))
}

func TestNoLossIsAcceptedBesideARunningCopy(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("a is its primary", w.request(volume.AcceptLoss, "b", ""))
	w.ok(w.proposal("a", volume.Attach))
	w.rejected("may still be running on a", w.request(volume.AcceptLoss, "b", ""))

	if _, err := volume.RequestAcceptLoss(VolumeRecord(w.s, "data"), "b", volume.Status{Disk: volume.Inconsistent}); err == nil {
		t.Error("an Inconsistent disk is accepted")
	}
}

func TestARebuildMovesACopy(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("a is its primary", w.request(volume.Rebuild, "a", "3"))
	w.rejected("needs a new ID", w.request(volume.Rebuild, "b", "2"))
	w.rejected("may still be running on b", w.request(volume.Rebuild, "c", "3"))
	w.fenceOff("b")
	w.ok(w.request(volume.Rebuild, "c", "3"))
	w.wantFlags("a: primary current, c:")
	w.fenceOff("a")
	w.rejected("only while the other one serves", w.request(volume.Rebuild, "c", "4"))
}

func TestANewHostHasNoCurrentCopy(t *testing.T) {
	w := newVolumeWorld(t)
	w.ok(w.proposal("a", volume.WriteAlone))
	w.fenceOff("a")
	w.wantFlags("a: current alone, b:")
	w.ok(Command{Token: &Token{Hash: "new", Expires: start.Add(time.Hour)}})
	w.ok(Command{Admit: &Admit{Member: Member{Name: "a", RaftID: 9, Format: FormatVolumes}, TokenHash: "new"}})
	w.wantFlags("a:, b:")
}

func TestForcedQuorumDoubtsAVolume(t *testing.T) {
	w := newVolumeWorld(t)
	w.ok(ForceVolumes(w.s, []string{"b", "c"})...)
	w.wantFlags("a: primary doubted, b:")
	w.fenceOff("a")
	w.wantFlags("a:, b:")

	w = newVolumeWorld(t)
	w.ok(w.proposal("a", volume.WriteAlone))
	w.ok(ForceVolumes(w.s, []string{"b", "c"})...)
	w.wantFlags("a: primary doubted, b:")
}

func TestAVolumeRecordOutlastsItsResource(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("still configured", w.request(volume.Forget, "", ""))
	w.ok(Command{Config: &ConfigChange{}})
	w.wantFlags("a: primary current, b: current")
	w.ok(w.proposal("a", volume.WriteAlone)) // or its unmount would hang once the spare is lost
	w.rejected("may still be running on a", w.request(volume.Forget, "", ""))
	w.fenceOff("a")
	w.fenceOff("b")
	w.ok(w.request(volume.Forget, "", ""))
	if len(w.s.Volumes) > 0 {
		t.Errorf("the record is still there: %+v", w.s.Volumes)
	}
}

func TestAVolumeSurvivesASnapshot(t *testing.T) {
	w := newVolumeWorld(t)
	data, err := EncodeState(w.s)
	if err != nil {
		t.Fatal(err)
	}
	restored, err := DecodeState(data, Format)
	if err != nil || !reflect.DeepEqual(restored.Volumes, w.s.Volumes) || !IsVolume(restored, "data:1") {
		t.Errorf("restored %+v (%v), want %+v", restored.Volumes, err, w.s.Volumes)
	}
}

func TestWhoMayChangeAVolume(t *testing.T) {
	w := newVolumeWorld(t)
	for name, tt := range map[string]struct {
		command Command
		want    RequestPermission
	}{
		"its own change":        {w.proposal("a", volume.Confirm), RequestAlways},
		"another node's change": {w.proposal("b", volume.Confirm), RequestNever},
		"a user's confirmation": {w.request(volume.Confirm, "a", ""), RequestNever},
		"a user's rebuild":      {w.request(volume.Rebuild, "b", "3"), RequestUnlessStopping},
		"forced quorum":         {ForceVolumes(w.s, nil)[0], RequestNever},
	} {
		if got := PermissionFor(&tt.command, w.s.Member("a").Incarnation); got != tt.want {
			t.Errorf("%s: permission %d, want %d", name, got, tt.want)
		}
	}
}

func (w volumeWorld) report(node string, r VolumeReport) {
	w.t.Helper()
	w.ok(SetVolumeReports(w.s.Member(node), map[string]VolumeReport{"data": r})...)
}

func TestAResyncExtendsARollingReboot(t *testing.T) {
	w := newVolumeWorld(t)
	limit := start.Add(time.Hour)
	w.s.Reboot = &Reboot{RebootPlan: RebootPlan{Nodes: []string{"b"}, Limit: 2 * time.Hour}, Node: "b", Step: RebootVerifying, Until: limit}
	w.report("b", VolumeReport{Synchronising: true})
	if !w.s.Reboot.Until.Equal(limit) {
		t.Errorf("a resync without progress has moved the limit to %v", w.s.Reboot.Until)
	}
	w.report("b", VolumeReport{Synchronising: true, Percent: 1})
	if !w.s.Reboot.Until.After(limit) {
		t.Error("the progress of a resync has not moved the limit")
	}
}

package cluster

import (
	"testing"
	"time"

	"linuxha/internal/cluster/volume"
)

func (w volumeWorld) withEncryption(value string) Command {
	command := volumeConfig()
	command.Config.Base = w.s.Revision
	command.Config.Config.Resources[0].Children[0].Params = []AttrSet{{Pairs: []NVPair{{Name: EncryptionParam, Value: value}}}}
	return command
}

func TestEncryptionWaitsForItsFormat(t *testing.T) {
	w := newVolumeWorld(t)
	w.rejected("no encryption", w.withEncryption(volume.EncryptionNone))
	w.rejected("no encryption", w.proposal("a", volume.Encrypt))
	w.rejected("no encryption", creation("more", func(c *volume.Change) { c.Port, c.Minor, c.Encrypted = 7789, 2, true }))
	if VolumeEncryption(w.s, "data", time.Now()).IsWanted {
		t.Error("a node would send ESP to an older one")
	}
}

func TestAnOlderVolumeBecomesEncryptedAfterADelay(t *testing.T) {
	w := newVolumeWorld(t)
	w.inFormat(FormatEncryption)
	upgraded := w.s.Events[len(w.s.Events)-1].Time
	for after, want := range map[time.Duration]bool{0: false, 9 * time.Minute: false, 10 * time.Minute: true, -time.Hour: true} {
		if got := VolumeEncryption(w.s, "data", upgraded.Add(after)).IsWanted; got != want {
			t.Errorf("%v after the upgrade: got %v", after, got)
		}
	}
	w.ok(w.withEncryption(volume.EncryptionESP))
	if !VolumeEncryption(w.s, "data", upgraded).IsWanted {
		t.Error("an administrator cannot skip the delay")
	}
}

func TestAnEncryptedVolumeNeverFallsBack(t *testing.T) {
	w := newVolumeWorld(t)
	w.inFormat(FormatEncryption)
	w.ok(w.proposal("a", volume.Encrypt))
	stage := func() string { return string(VolumeEncryption(w.s, "data", time.Time{}).Stage(false)) }
	w.want("the stage without ESP", stage(), string(volume.RequiresESP))
	w.rejected(`encryption = "none"`, w.proposal("a", volume.Decrypt))

	w.ok(w.withEncryption(volume.EncryptionNone))
	w.want("the stage while the peer may require ESP", stage(), string(volume.SendsESP))
	if _, isDue := VolumeEncryption(w.s, "data", time.Time{}).NextChange("a", volume.SendsESP, volume.RequiresESP); isDue {
		t.Error("the encryption would end while the peer drops clear packets")
	}
	w.ok(w.proposal("a", volume.Decrypt))
	w.want("the stage afterwards", stage(), string(volume.SendsClear))
	w.wantFlags("a: primary current, b: current")
}

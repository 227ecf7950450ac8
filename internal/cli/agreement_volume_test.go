package cli

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
)

const volumeBlock = `volume "data" {
  directories = ["/var/lib/shop"]
  disks       = { alpha = "/dev/sdb", beta = "/dev/sdb" }
}
`

// shopOnVolume is what 'ha protect --disk' writes.
const shopOnVolume = `resource "shop" { agent = "systemd:shop" }
resource "shop-ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.90/24" }
}
group "shop-group" { members = ["shop", "shop-ip"] }
colocation "shop-with-data" {
  resource = "shop-group"
  with     = "data-mounts"
  score    = infinity
}
order "data-then-shop" {
  first = "data-mounts"
  then  = "shop-group"
}
`

var (
	currentCopy  = volume.Copy{Current: true}
	staleCopy    = volume.Copy{}
	setAsideCopy = volume.Copy{SetAside: true}
)

// volumeWith returns the steps that configure a volume with the given copies on alpha and beta. alpha is
// its primary if that is current.
func volumeWith(blocks string, alpha, beta volume.Copy, then ...func(*world)) func(*world) {
	return func(w *world) {
		alpha.Node, alpha.ID, beta.Node, beta.ID = "alpha", "1", "beta", "2"
		record := volume.Record{Resource: "data", Serial: 1, Port: 7800, Encrypted: true, Copies: [2]volume.Copy{alpha, staleCopy}}
		record.Copies[1].Node = "beta"
		w.change(func(s *cluster.State) { s.Volumes = []volume.Record{record} })
		w.add(volumeBlock + blocks)
		record.Copies[1] = beta
		if alpha.Current {
			record.Primary = "alpha"
		}
		w.change(func(s *cluster.State) { s.Volumes = []volume.Record{record} })
		w.settle()
		for _, step := range then {
			step(w)
		}
	}
}

func volumeReportOn(node string, r cluster.VolumeReport) func(*world) {
	return func(w *world) {
		w.applyAll(cluster.SetVolumeReports(w.state.Member(node), map[string]cluster.VolumeReport{"data": r}))
	}
}

func failedRehearsalOn(node string) func(*world) {
	return func(w *world) {
		w.applyAll(cluster.SetRehearsal(w.state.Member(node), "data", &cluster.Rehearsal{Error: "shop does not start"}))
	}
}

// failedAttachOn stops a node's copy, and lets its start fail.
func failedAttachOn(node string) func(*world) {
	return func(w *world) {
		attach := &cluster.Action{Name: "data", Instance: "data", Node: node, Agent: cluster.VolumeAgent}
		w.result(attach, "stop", cluster.CodeOK)
		w.result(attach, "start", cluster.CodeError)
		w.settle()
	}
}

func withoutModuleOn(node string) func(*world) {
	return func(w *world) {
		w.result(&cluster.Action{Name: "data", Instance: "data", Node: node, Agent: cluster.VolumeAgent}, "stop", cluster.CodeOK)
		w.applyAll(w.state.Member(node).SetUnprepared([]string{"data"}))
		w.settle()
	}
}

// numberLinks puts link 1 into the network of shop-ip.
func numberLinks(w *world) {
	w.change(func(s *cluster.State) {
		for i := range s.Members {
			s.Members[i].Links = []string{fmt.Sprintf("10.0.0.%d:694", i+1), fmt.Sprintf("10.0.1.%d:694", i+1)}
		}
	})
}

// servesWithoutQuorum leaves alpha as the survivor of a pair that has not fenced its peer.
func servesWithoutQuorum(w *world) {
	w.loseQuorum()
	w.local.Own = w.state.Member("alpha").History
}

func withoutESP(w *world) {
	w.change(func(s *cluster.State) { s.Volumes[0].Encrypted = false })
	volumeReportOn("alpha", cluster.VolumeReport{EncryptionFault: volume.ESPName + " does not pass from alpha to beta"})(w)
}

func volumeWithUtilities(version string) func(*world) {
	return volumeWith(shopOnVolume, currentCopy, currentCopy, volumeReportOn("beta", cluster.VolumeReport{Utilities: version}))
}

func betaIsOff(w *world) { w.silence("beta", cluster.NodeOffline, "fenced") }

func stopVolume(w *world) {
	w.change(func(s *cluster.State) {
		cfg := config.Editable(&s.Config)
		cfg.FindResource("data").Meta = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "target-role", Value: "Stopped"}}}}
		*s = *s.WithConfig(*cfg)
	})
	w.settle()
}

var (
	wholeVolume   = volumeWith(shopOnVolume, currentCopy, currentCopy)
	syncingVolume = volumeWith(shopOnVolume, currentCopy, staleCopy, volumeReportOn("beta", cluster.VolumeReport{Synchronising: true, Percent: 64}))
	divergence    = cluster.VolumeReport{Diverged: true}
	inconsistency = cluster.VolumeReport{Inconsistent: true}
)

func singleCopy(name string, cause func(*world), further string) situation {
	return situation{name: name, pair: true, cause: cause, grade: warning, problems: further + "single-copy", alerts: "single-copy", site: "ok here", primary: true, unready: true}
}

func blockedVolume(name string, cause func(*world)) situation {
	const codes = "service-down volume-blocked"
	return situation{name: name, pair: true, cause: cause, grade: outage, problems: codes, alerts: codes, site: "ok here", primary: true, unready: true}
}

var volumeSituations = []situation{
	{name: "a volume is mirrored", pair: true, cause: wholeVolume, grade: healthy, site: "ok here", primary: true},
	{name: "a volume is frozen", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, volumeReportOn("alpha", cluster.VolumeReport{Frozen: true})),
		grade: critical, problems: "volume-frozen", alerts: "volume-frozen", site: "ok here", primary: true},
	{name: "ESP does not pass after an upgrade", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, withoutESP),
		grade: warning, problems: "volume-encryption", alerts: "volume-encryption", site: "ok here", primary: true},
	{name: "a node cannot block clear packets", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, volumeReportOn("alpha", cluster.VolumeReport{GateFault: "no BPF"})),
		grade: warning, problems: "volume-encryption", alerts: "volume-encryption", site: "ok here", primary: true},
	{name: "a node has faulty utilities", pair: true, cause: volumeWithUtilities("9.34.0"),
		grade: warning, problems: "volume-utilities", alerts: "volume-utilities", site: "ok here", primary: true, unready: true},
	{name: "a rehearsal has failed", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, failedRehearsalOn("beta")),
		grade: warning, problems: "rehearsal-failed", alerts: "rehearsal-failed", site: "ok here", primary: true},
	{name: "the copies of a volume differ", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, volumeReportOn("alpha", cluster.VolumeReport{Different: 4096})),
		grade: warning, problems: "volume-differs", alerts: "volume-differs", site: "ok here", primary: true, unready: true},
	{name: "a resync has overwritten blocks that differed", pair: true, cause: volumeWith(shopOnVolume, currentCopy, currentCopy, volumeReportOn("beta", cluster.VolumeReport{Unsettled: true})),
		grade: warning, problems: "volume-differs", alerts: "volume-differs", site: "ok here", primary: true, unready: true},
	{name: "an unused volume is stopped", pair: true, cause: volumeWith("", currentCopy, currentCopy, stopVolume),
		grade: healthy, site: "ok here", primary: true},
	singleCopy("a volume is synchronising", syncingVolume, ""),
	singleCopy("an unused volume has a stale copy", volumeWith("", currentCopy, staleCopy), ""),
	singleCopy("a copy is set aside", volumeWith(shopOnVolume, currentCopy, setAsideCopy), ""),
	singleCopy("the spare's copy has diverged", volumeWith(shopOnVolume, currentCopy, staleCopy, volumeReportOn("alpha", divergence)), ""),
	singleCopy("the spare's disk hangs", volumeWith(shopOnVolume, currentCopy, staleCopy, volumeReportOn("beta", cluster.VolumeReport{DiskHangs: true})), ""),
	singleCopy("the spare has a blank disk", volumeWith(shopOnVolume, currentCopy, staleCopy, failedAttachOn("beta")), "failure "),
	singleCopy("the spare lacks the module", volumeWith(shopOnVolume, currentCopy, staleCopy, withoutModuleOn("beta")), ""),
	blockedVolume("a volume was not created", func(w *world) { w.add(volumeBlock + shopOnVolume) }),
	blockedVolume("the copies of a volume are not connected", volumeWith(shopOnVolume, staleCopy, staleCopy)),
	blockedVolume("a volume has a split brain", volumeWith(shopOnVolume, staleCopy, staleCopy, volumeReportOn("beta", divergence))),
	blockedVolume("only a stale copy runs", volumeWith(shopOnVolume, staleCopy, staleCopy, withoutModuleOn("alpha"))),
}

func TestScreensShowAVolumeWithItsService(t *testing.T) {
	for _, tt := range []struct {
		name, command string
		cause         func(*world)
		want, not     string
	}{
		{"its parts are below the service", "status", wholeVolume, "shop-ip started alpha ha:ip 10.0.0.90 data started alpha (primary) beta ha:volume data-mount", "data-mounts"},
		{"an unused one has its own name", "status", volumeWith("", currentCopy, currentCopy), "data up alpha data-mount started", "data-mounts"},
		{"a resync is one problem", "status", syncingVolume, "! data has one current copy: beta is synchronising, 64 %", "no spare"},
		{"a new disk needs a rebuild", "status", volumeWith(shopOnVolume, currentCopy, staleCopy, failedAttachOn("beta")), "ha volume rebuild data beta", "ha resource cleanup"},
		{"a stopped volume explains the outage", "status", volumeWith(shopOnVolume, currentCopy, currentCopy, stopVolume), "data is stopped, as requested. All other services are up. next: run: ha resource start data", "recovering"},
		{"a primary without quorum is frozen", "status", volumeWith(shopOnVolume, currentCopy, currentCopy, servesWithoutQuorum), "writes to data are frozen", "journalctl"},
		{"unless it writes alone", "status", volumeWith(shopOnVolume, currentCopy, staleCopy, servesWithoutQuorum), "has no quorum", "frozen"},
		{"the forecast has one row", "ready", wholeVolume, "shop alpha", "data-mounts"},
		{"the mounts need no further check", "ready shop", wholeVolume, "shop runs on alpha, and is ready", "whether data"},
		{"a stale copy is no spare", "ready shop", syncingVolume, "alpha fails stops the copy of data on beta is not current", "moves to beta"},
		{"the replication shares the clients' link", "ready shop --without cable:alpha:1", volumeWith(shopOnVolume, currentCopy, currentCopy, numberLinks), "the copy on beta becomes stale", "moves to beta"},
		{"writes pause for a lost spare", "ready shop --without beta", wholeVolume, "writes pause until the lost copy is excluded", "manual recovery"},
		{"they wait without its fence device", "ready shop --without beta,power", wholeVolume, "manual recovery writes to data wait", "unaffected"},
		{"unless that copy is excluded already", "ready shop --without beta,power", syncingVolume, "unaffected", "wait until"},
		{"a pair is warned of that", "ready", wholeVolume, "Writes to data wait if the spare and its fence device fail together", "is down"},
		{"the volume does not hold its service", "explain shop", wholeVolume, "Volume data: mirrored on alpha and beta, encrypted. beta could run it.", "must run with"},
		{"other utilities are not verified", "ready shop --all", volumeWithUtilities("9.36.0"), "data with drbd-utils 9.36.0", "is down"},
		{"the tested ones are", "ready shop --all", volumeWithUtilities("9.22.0"), "ha drill shop", "drbd-utils"},
		{"a stale copy does", "explain shop", syncingVolume, "beta is unfit: its copy of data is not current", "must run with"},
		{"a drill stays on the new node", "drill shop --dry-run", wholeVolume, "shop moves to beta", "Afterwards"},
		{"a drill lists the service once", "drill shop --dry-run", wholeVolume, "shop moves to beta", "data-clone"},
		{"a drill uses the service's name", "drill shop-ip --dry-run", wholeVolume, "The drill moves shop off alpha", "shop-group"},
		{"so does the list of what is not verified", "ready shop", wholeVolume, "ha drill shop", "shop-group"},
		{"the loss of a stale copy's writes can be accepted", "status", volumeWith(shopOnVolume, staleCopy, staleCopy, betaIsOff), "ha volume promote data alpha --accept-loss", "unusable"},
		{"unless its resync was interrupted", "status", volumeWith(shopOnVolume, staleCopy, staleCopy, betaIsOff, volumeReportOn("alpha", inconsistency)), "the copy on alpha is unusable", "--accept-loss"},
		{"then the other copy is the one to keep", "status", volumeWith(shopOnVolume, staleCopy, staleCopy, volumeReportOn("alpha", inconsistency)), "ha volume promote data beta", "promote data alpha"},
		{"the metrics have the progress", "metrics", syncingVolume, `ha_volume_copy_progress_ratio{node="beta",volume="data"} 0.64`, `ha_volume_copy_primary{node="beta",volume="data"} 1`},
	} {
		t.Run(tt.name, func(t *testing.T) { explains(t, tt.command, tt.cause, tt.want, tt.not) })
	}
}

func TestAMoveNeedsTwoCurrentCopies(t *testing.T) {
	w := newWorld(t, "alpha", "beta")
	syncingVolume(w)
	_, err := w.command("resource", "move", "shop", "beta", "--force", "--wait", "5s")
	if err == nil || !strings.Contains(err.Error(), "until the copy of data on beta is current") {
		t.Errorf("want a refusal that names the copy, got %v", err)
	}
}

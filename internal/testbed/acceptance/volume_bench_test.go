package acceptance

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// The columns of the table.
const (
	onLocalDisk         = "Local disk"
	onLinearDevice      = "Local disk, `dm-linear`"
	onRecipe            = "OCF recipe"
	onVolume            = "Volume"
	onClearVolume       = "Volume, not encrypted"
	onVolumeAndWatchdog = "Volume, watchdogs"

	// These columns have the detection normal.
	onNormalWatchdog  = "`normal`, watchdogs"
	onSealing         = "`normal`, sealing"
	onSealingAndPower = "`normal`, sealing, device of 5 s"
)

// The rows of the table.
const (
	primaryOutage  = "Outage after a crash of the primary"
	untilMounted   = "From that crash to the last mount"
	ownSteps       = "From its fencing or revocation to the last mount"
	promotionStep  = "of that, exclusion and promotion"
	mountStep      = "of that, the mounts with the journal's replay"
	spareStall     = "Write stall after a crash of the spare"
	syncMedian     = "`fsync`, median"
	syncTail       = "`fsync`, 99th percentile"
	bulkWrite      = "Writing and syncing 64 MiB"
	snapshotMedian = "`fsync` during a snapshot, median"
	snapshotTail   = "`fsync` during a snapshot, 99th percentile"
	resyncMedian   = "`fsync` during a resync, median"
	resyncTail     = "`fsync` during a resync, 99th percentile"
)

const benchDetection = "patient"

// BenchmarkVolumes compares a volume with the OCF recipe and a local disk, and prints a table. Each
// iteration is one round of every measurement. It needs an idle machine.
func BenchmarkVolumes(b *testing.B) {
	labtest.NeedPrograms(b, "drbdadm", "dmsetup", "udevadm", "redis-server", "python3")
	results := volumeResults{}
	run := func(name, column string, measure func(*storageBench)) {
		b.Run(name, func(b *testing.B) {
			measure(&storageBench{b: b, column: column, results: results, detection: benchDetection})
			b.ReportMetric(0, "ns/op")
		})
	}
	syncsOn := func(device, creation string) func(*storageBench) {
		return func(s *storageBench) {
			s.boot(lab.Spec{Nodes: 1, Links: 1})
			s.on("host1", creation+"\nmkfs.ext4 -q -E nodiscard "+device+"; mount "+device+" /var/lib/redis")
			for s.b.Loop() {
				s.measureSyncs("host1")
			}
		}
	}
	run("local", onLocalDisk, syncsOn(lab.DataDisk, ""))
	run("linear", onLinearDevice, syncsOn("/dev/mapper/layer", `dmsetup create layer --table "0 $(blockdev --getsz `+lab.DataDisk+`) linear `+lab.DataDisk+` 0"`))
	run("recipe", onRecipe, func(s *storageBench) {
		s.form(lab.Spec{})
		s.createRecipe()
		for s.b.Loop() {
			primary, _ := s.awaitMirror()
			s.measureSyncs(primary)
			s.crashPrimary()
			s.crashSpare()
		}
	})
	syncsOf := func(config string) func(*storageBench) {
		return func(s *storageBench) {
			s.form(lab.Spec{})
			s.createVolume(config)
			for s.b.Loop() {
				primary, spare := s.awaitMirror()
				s.measureSyncs(primary)
				s.measureSnapshot(primary, spare)
			}
		}
	}
	run("syncs-clear", onClearVolume, syncsOf(clearVolumeConfig))
	run("syncs-encrypted", onVolume, syncsOf(volumeConfig))
	run("volume", onVolume, func(s *storageBench) {
		s.form(lab.Spec{})
		s.createVolume(volumeConfig)
		for s.b.Loop() {
			s.measureResync()
			s.crashPrimary()
			s.crashSpare()
		}
	})
	run("watchdogs", onVolumeAndWatchdog, func(s *storageBench) {
		s.form(lab.Spec{Watchdog: true})
		s.createVolume(volumeConfig)
		for s.b.Loop() {
			s.crashSpare()
		}
	})
	failoversOf := func(config string) func(*storageBench) {
		return func(s *storageBench) {
			s.detection = "normal"
			s.form(lab.Spec{Watchdog: true, WatchdogTimeout: cluster.DefaultWatchdogTimeout})
			s.createVolume(config)
			for s.b.Loop() {
				s.crashPrimary()
			}
		}
	}
	run("normal-watchdogs", onNormalWatchdog, failoversOf(volumeConfig))
	run("normal-sealing", onSealing, failoversOf(withSealing(volumeConfig)))
	run("normal-sealing-device", onSealingAndPower, failoversOf(withSealing(volumeConfig)+slowFenceDevice))
	fmt.Print(results.table())
}

// slowFenceDevice takes as long as a BMC.
const slowFenceDevice = `
fence_device "power" {
  agent  = "` + lab.FenceProgram + `"
  hosts  = ["host1", "host2", "host3"]
  params = { pcmk_delay_base = "5s" }
}`

// volumeResults has the result of each round, by row and column.
type volumeResults map[[2]string][]time.Duration

func (r volumeResults) table() string {
	columns := []string{onLocalDisk, onLinearDevice, onRecipe, onClearVolume, onVolume, onVolumeAndWatchdog, onNormalWatchdog, onSealing, onSealingAndPower}
	text := fmt.Sprintf("\nMedian (worst) of the rounds, with a dead time of %v unless the column names another detection:\n\n", cluster.Presets[benchDetection].DeadTime)
	text += "| | " + strings.Join(columns, " | ") + " |\n|---" + strings.Repeat("|---", len(columns)) + "|\n"
	for _, row := range []string{primaryOutage, untilMounted, ownSteps, promotionStep, mountStep, spareStall, syncMedian, syncTail, bulkWrite, snapshotMedian, snapshotTail, resyncMedian, resyncTail} {
		var cells []string
		for _, column := range columns {
			cells = append(cells, medianAndWorst(r[[2]string{row, column}]))
		}
		if wasMeasured := strings.Join(cells, "") != ""; wasMeasured {
			text += "| " + row + " | " + strings.Join(cells, " | ") + " |\n"
		}
	}
	return text + "\n"
}

func medianAndWorst(times []time.Duration) string {
	if times == nil {
		return ""
	}
	unit, name := time.Second, "s"
	if slices.Max(times) < time.Second {
		unit, name = time.Millisecond, "ms"
	}
	if slices.Max(times) < time.Millisecond {
		unit, name = time.Microsecond, "µs"
	}
	var values []float64
	for _, t := range times {
		values = append(values, float64(t)/float64(unit))
	}
	return fmt.Sprintf("%.1f %s (%.1f)", median(values), name, slices.Max(values))
}

// storageBench measures one column. Its lab has Redis on host1 and host2, and a witness.
type storageBench struct {
	b       *testing.B
	lab     *lab.Lab
	column  string
	results volumeResults

	detection string
	crashed   time.Time // when a host last lost its power
}

func (s *storageBench) record(row string, took time.Duration) {
	cell := [2]string{row, s.column}
	s.results[cell] = append(s.results[cell], took)
}

func (s *storageBench) must(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s *storageBench) on(host, script string) string {
	s.b.Helper()
	return labtest.Shell(s.b, s.lab, host, script)
}

func (s *storageBench) boot(spec lab.Spec) {
	spec.Kernel = labtest.Kernel(s.b)
	s.lab = labtest.UpWithSystemd(s.b, spec)
}

// timedWriter notes the time of each acknowledged write. It gives a request up after 250 ms, so that
// TCP's backoff does not lengthen an outage.
const timedWriter = `: >/tmp/acknowledged
	(while :; do
		if [ "$(timeout 0.25 redis-cli -h 10.77.1.100 set key value)" = OK ]; then date +%s%N >>/tmp/acknowledged; fi
		sleep 0.05
	done) >/dev/null 2>&1 &`

func (s *storageBench) form(spec lab.Spec) {
	spec.Nodes, spec.Links, spec.Witness = 3, 2, true
	s.boot(spec)
	s.must(s.lab.Form(s.b.Context(), s.detection))
	s.on("host1", redisSettings)
	s.on("host2", redisSettings)
}

func (s *storageBench) createVolume(config string) {
	s.must(s.lab.Apply(s.b.Context(), s.lab.BaseConfig(s.detection)+config))
	s.on("host1", "ha volume create data --yes --wait 4m")
}

// recipeDisk and recipeResources are those of docs/recipes/drbd.md, with the lab's disk and Redis's directory.
const (
	recipeDisk = `ln -sf "$(which ha)" /usr/sbin/cibadmin
ln -sf "$(which ha)" /usr/sbin/crmadmin
cat >/etc/drbd.d/r0.res <<END
resource r0 {
  device /dev/drbd0;
  disk ` + lab.DataDisk + `;
  meta-disk internal;
  on host1 { address 10.77.2.1:7789; }
  on host2 { address 10.77.2.2:7789; }
  net { protocol C; ping-int 1; ping-timeout 60; connect-int 2; }
  disk { fencing resource-and-stonith; c-plan-ahead 0; resync-rate 30M; c-min-rate 0; }
  handlers {
    fence-peer "/usr/lib/drbd/crm-fence-peer.sh";
    after-resync-target "/usr/lib/drbd/crm-unfence-peer.sh";
  }
}
END
echo 'global { usage-count no; }' >/etc/drbd.d/global_common.conf
drbdadm create-md r0
drbdadm up r0
sync`

	recipeResources = `
defaults {
  resource  = { resource_stickiness = 100 }
  operation = { timeout = "120s" }
}

resource "r0" {
  agent  = "ocf:linbit:drbd"
  params = { drbd_resource = "r0" }
  op "monitor" { interval = "20s" }
  op "monitor" {
    interval = "30s"
    role     = "promoted"
  }
}

clone "mirror" {
  resource   = "r0"
  promotable = true
  meta       = { clone_max = 2, notify = true }
}

resource "data-mounts" {
  agent  = "ha:mount"
  params = { device = "/dev/drbd0", directory = "/var/lib/redis", fstype = "ext4" }
  check { path = "/var/lib/redis" }
  op "monitor" { interval = "30s" }
}

colocation "data-with-primary" {
  resource  = "data-mounts"
  with      = "mirror"
  with_role = "promoted"
  score     = infinity
}

order "promote-then-data" {
  first        = "mirror"
  first_action = "promote"
  then         = "data-mounts"
  then_action  = "start"
}
`
)

func (s *storageBench) createRecipe() {
	s.on("host1", recipeDisk)
	s.on("host2", recipeDisk)
	s.on("host1", `drbdadm wait-connect r0
		drbdadm new-current-uuid --clear-bitmap r0/0
		drbdadm primary r0
		mkfs.ext4 -q -E nodiscard /dev/drbd0
		mount /dev/drbd0 /var/lib/redis
		chown redis:redis /var/lib/redis`)
	redis := volumeConfig[strings.Index(volumeConfig, `resource "redis"`):]
	s.must(s.lab.Apply(s.b.Context(), s.lab.BaseConfig(s.detection)+recipeResources+redis))
}

// awaitMirror waits until no service is at risk and both disks are up to date, and returns their nodes.
func (s *storageBench) awaitMirror() (primary, spare string) {
	s.b.Helper()
	isNotUp := func(x client.NamedService) bool { return x.State != client.StateUp }
	_, err := s.lab.AwaitEvery(s.b.Context(), volumePatience, 500*time.Millisecond, "Redis runs on a whole mirror", func(now *client.Status) bool {
		primary = lab.PlaceOf(now, "address")
		if primary == "" || !s.lab.AllOnline(now) || slices.ContainsFunc(now.NamedServices, isNotUp) {
			return false
		}
		return strings.Contains(s.on(primary, "cat /proc/drbd"), "ds:UpToDate/UpToDate")
	})
	s.must(err)
	if primary == "host1" {
		return "host1", "host2"
	}
	return "host2", "host1"
}

// acknowledged returns the times of the client's writes.
func (s *storageBench) acknowledged() (times []time.Time) {
	for line := range strings.FieldsSeq(s.on(lab.Client, "cat /tmp/acknowledged")) {
		nanoseconds, err := strconv.ParseInt(line, 10, 64)
		s.must(err)
		times = append(times, time.Unix(0, nanoseconds))
	}
	return times
}

// awaitWrites returns the times of all writes, once some were acknowledged after this call.
func (s *storageBench) awaitWrites() (times []time.Time) {
	before := len(s.acknowledged())
	labtest.Eventually(s.b, volumePatience, "writes are acknowledged", func() bool {
		time.Sleep(500 * time.Millisecond)
		times = s.acknowledged()
		return len(times) >= before+10
	})
	return times
}

// crash cuts a host's power, and returns the longest gap between the client's writes until they work again.
func (s *storageBench) crash(host string) (longest time.Duration) {
	writer := s.on(lab.Client, timedWriter+"\necho $!")
	s.awaitWrites()
	s.crashed = time.Now()
	s.must(s.lab.Crash(host))
	times := s.awaitWrites()
	s.on(lab.Client, "kill "+writer)
	if !s.lab.Spec.HasFenceDevice() && s.column != onSealingAndPower { // Otherwise the fencing boots it.
		s.must(s.lab.Start(host))
	}
	for i := 1; i < len(times); i++ {
		longest = max(longest, times[i].Sub(times[i-1]))
	}
	return longest
}

func (s *storageBench) crashSpare() {
	_, spare := s.awaitMirror()
	s.record(spareStall, s.crash(spare))
}

func (s *storageBench) crashPrimary() {
	primary, spare := s.awaitMirror()
	s.record(primaryOutage, s.crash(primary))

	events := s.events(spare)
	last := func(what string, matches func(cluster.Event) bool) time.Time {
		for _, e := range slices.Backward(events) {
			if matches(e) {
				return e.Time
			}
		}
		s.b.Fatalf("no event shows %s", what)
		return time.Time{}
	}
	fenced := last("the release of the volume", func(e cluster.Event) bool {
		if s.column == onSealing || s.column == onSealingAndPower {
			return e.Stage == "revoke"
		}
		return strings.HasPrefix(e.Text, primary+" is fenced") || strings.HasPrefix(e.Text, primary+" is offline (was lost)")
	})
	promoted := last("the promotion", func(e cluster.Event) bool { return strings.HasSuffix(e.Text, " promoted on "+spare) })
	mounted := last("a mount", func(e cluster.Event) bool {
		return strings.HasPrefix(e.Text, "data-") && strings.HasSuffix(e.Text, " started on "+spare)
	})
	s.record(untilMounted, mounted.Sub(s.crashed))
	s.record(ownSteps, mounted.Sub(fenced))
	s.record(promotionStep, promoted.Sub(fenced))
	s.record(mountStep, mounted.Sub(promoted))
}

func (s *storageBench) events(host string) (events []cluster.Event) {
	for line := range strings.Lines(s.on(host, "ha events --json")) {
		var e cluster.Event
		s.must(json.Unmarshal([]byte(line), &e))
		events = append(events, e)
	}
	return events
}

// syncProgram appends 4 KiB and syncs it, and prints the nanoseconds of each turn. Its first argument limits
// the seconds. With a second one, it measures only while /proc/drbd contains that.
const syncProgram = `
import os, sys, time
def applies(): return len(sys.argv) < 3 or sys.argv[2] in open("/proc/drbd").read()
while not applies(): time.sleep(0.05)
path = "/var/lib/redis/bench"
file, end = os.open(path, os.O_WRONLY | os.O_CREAT), time.monotonic() + int(sys.argv[1])
while time.monotonic() < end and applies():
    begin = time.monotonic_ns()
    os.write(file, bytes(4096))
    os.fsync(file)
    print(time.monotonic_ns() - begin)
os.unlink(path)
`

// syncTimes runs syncProgram, and returns the median and the 99th percentile.
func (s *storageBench) syncTimes(host, arguments string) (middle, tail time.Duration) {
	var times []time.Duration
	for line := range strings.FieldsSeq(s.on(host, "timeout 240 python3 -c '"+syncProgram+"' "+arguments)) {
		nanoseconds, err := strconv.ParseInt(line, 10, 64)
		s.must(err)
		times = append(times, time.Duration(nanoseconds))
	}
	if times == nil {
		s.b.Fatal("no fsync was measured")
	}
	slices.Sort(times)
	return times[len(times)/2], times[len(times)*99/100]
}

func (s *storageBench) measureSyncs(host string) {
	middle, tail := s.syncTimes(host, "3")
	s.record(syncMedian, middle)
	s.record(syncTail, tail)

	began := time.Now()
	s.on(host, "dd if=/dev/zero of=/var/lib/redis/bulk bs=1M count=64 conv=fsync status=none")
	s.record(bulkWrite, time.Since(began))
	s.on(host, "rm /var/lib/redis/bulk; sync")
}

// measureResync rebuilds the spare's copy, so that the whole disk is copied at the default rate.
func (s *storageBench) measureResync() {
	primary, spare := s.awaitMirror()
	s.on(primary, "ha node standby --wait 4m "+spare)
	labtest.Eventually(s.b, volumePatience, "the spare's copy is stale", func() bool {
		now, err := s.lab.StatusOn(s.b.Context(), primary)
		return err == nil && slices.ContainsFunc(now.Volumes[0].Copies, func(c client.VolumeCopy) bool { return c.State == client.VolumeCopyStale })
	})
	s.on(primary, "ha volume rebuild data --yes "+spare+"\nha node online "+spare+" >/dev/null 2>&1 &")
	middle, tail := s.syncTimes(primary, "20 SyncSource")
	s.record(resyncMedian, middle)
	s.record(resyncTail, tail)
}

func (s *storageBench) measureSnapshot(primary, spare string) {
	s.on(spare, holdSnapshot(""))
	middle, tail := s.syncTimes(primary, "3")
	s.record(snapshotMedian, middle)
	s.record(snapshotTail, tail)
	s.on(spare, endSnapshot+"; grep -x 0 /tmp/code")
}

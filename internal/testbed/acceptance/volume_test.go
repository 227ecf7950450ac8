package acceptance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/observer"
	"linuxha/internal/testbed/tier"
)

const volumeConfig = `
volume "data" {
  directories = ["/var/lib/redis"]
  disks       = { host1 = "/dev/mapper/data", host2 = "/dev/mapper/data" }
  link        = 2
}

resource "redis" {
  agent = "systemd:redis-server"
  meta  = { data = "/var/lib/redis" }
  op "monitor" { interval = "10s" }
}

resource "address" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100/24" }
}

group "cache" {
  members = ["redis", "address"]
}

colocation "cache-with-data" {
  resource = "cache"
  with     = "data-mounts"
  score    = infinity
}

order "data-then-cache" {
  first = "data-mounts"
  then  = "cache"
}
`

// Redis syncs each write before it replies, so each number in the client's file must survive.
const (
	redisSettings = `printf 'bind 0.0.0.0\nprotected-mode no\nappendonly yes\nappendfsync always\n' >>/etc/redis/redis.conf; sync`
	redisWriter   = `: >/tmp/acknowledged
		(for n in $(seq 1000000); do
			if [ "$(timeout 3 redis-cli -h 10.77.1.100 sadd numbers $n)" = 1 ]; then echo $n >>/tmp/acknowledged; fi
			sleep 0.05
		done) >/dev/null 2>&1 &`
	lostNumbers = `sort /tmp/acknowledged* >/tmp/expected
		redis-cli -h 10.77.1.100 smembers numbers | sort | comm -13 - /tmp/expected`
)

// volumePatience allows for a fencing, a boot and a resync on a busy machine.
const volumePatience = 4 * time.Minute

// volumeLab has Redis on a volume of host1 and host2, and a witness.
type volumeLab struct {
	t   *testing.T
	lab *lab.Lab
	// tapped is the host that captures the replication, if any.
	tapped string
	// step is the judge's record of the case that runs, if any.
	step *judge.Step
}

// newBlankVolume returns a lab whose volume is configured, but not created.
func newBlankVolume(t *testing.T) volumeLab {
	return newVolumeLab(t, lab.Spec{Nodes: 3, Witness: true}, volumeConfig)
}

// newVolumeLab gives the hosts of a spec two links, their own kernel and systemd, and applies a configuration.
func newVolumeLab(t *testing.T, spec lab.Spec, config string) volumeLab {
	Need(t, "drbd-utils", "dmsetup", "udev", "redis-server")
	spec.Links, spec.Kernel = 2, labtest.Kernel(t)
	v := volumeLab{t: t, lab: labtest.UpWithSystemd(t, spec)}
	t.Cleanup(v.explainFailure)
	v.form(config)
	return v
}

func (v volumeLab) form(config string) {
	v.must(v.lab.Form(v.t.Context(), "patient"))
	v.on("host1", redisSettings)
	v.on("host2", redisSettings)
	v.apply(config)
}

func (v volumeLab) apply(config string) {
	v.t.Helper()
	if v.step != nil {
		config += observer.AlertBlocks
	}
	v.must(v.lab.Apply(v.t.Context(), v.lab.BaseConfig("patient")+config))
}

// create returns when the client writes to a whole mirror.
func (v volumeLab) create() {
	v.on("host1", "ha volume create data --yes --wait 4m")
	v.on(lab.Client, redisWriter)
	v.awaitWrites()
}

func (v volumeLab) explainFailure() {
	if !v.t.Failed() {
		return
	}
	for _, host := range []string{"host1", "host2"} {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		output, _, err := v.lab.Output(ctx, host, "sh", "-c", "ha status; cat /proc/drbd; ha events | tail -n 40")
		cancel()
		v.t.Logf("%s (%v):\n%s", host, err, output)
	}
}

func (v volumeLab) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

func (v volumeLab) on(host, script string) string {
	v.t.Helper()
	return labtest.Shell(v.t, v.lab, host, script)
}

// refuses runs a command that must fail with a message.
func (v volumeLab) refuses(host, command, message string) {
	v.t.Helper()
	_, stderr, err := v.lab.Output(v.t.Context(), host, "sh", "-c", command)
	if err == nil || !strings.Contains(stderr, message) {
		v.t.Fatalf("%s: want a refusal with %q, got %v: %s", command, message, err, stderr)
	}
}

func (v volumeLab) await(what string, wanted func(*client.Status, client.Volume) bool) client.Volume {
	v.t.Helper()
	s, err := v.lab.AwaitEvery(v.t.Context(), volumePatience, 500*time.Millisecond, what, func(s *client.Status) bool {
		return len(s.Volumes) > 0 && wanted(s, s.Volumes[0])
	})
	v.must(err)
	return s.Volumes[0]
}

func (v volumeLab) awaitCopy(node string, state client.VolumeCopyState) {
	v.t.Helper()
	v.await(fmt.Sprintf("the copy on %s is %s", node, state), func(_ *client.Status, x client.Volume) bool {
		return slices.ContainsFunc(x.Copies, func(c client.VolumeCopy) bool { return c.Node == node && c.State == state })
	})
}

func (v volumeLab) awaitPrimary(node string) {
	v.t.Helper()
	v.await("Redis runs on "+node, func(s *client.Status, x client.Volume) bool {
		return x.Primary == node && lab.PlaceOf(s, "address") == node
	})
}

// awaitMirror waits until Redis serves from two current copies, and returns their nodes.
func (v volumeLab) awaitMirror() (primary, spare string) {
	v.t.Helper()
	x := v.await("Redis runs on a whole mirror", func(s *client.Status, x client.Volume) bool {
		isWhole := x.Copies[0].State == client.VolumeCopyCurrent && x.Copies[1].State == client.VolumeCopyCurrent
		return isWhole && v.lab.AllOnline(s) && x.Primary != "" && lab.PlaceOf(s, "address") == x.Primary
	})
	if x.Primary == "host1" {
		return "host1", "host2"
	}
	return "host2", "host1"
}

// awaitWrites waits until the client has got further acknowledgements, and checks all of them.
func (v volumeLab) awaitWrites() {
	v.t.Helper()
	count := func() int { return len(strings.Fields(v.on(lab.Client, "cat /tmp/acknowledged"))) }
	before := count()
	labtest.Eventually(v.t, volumePatience, "writes are acknowledged", func() bool {
		time.Sleep(200 * time.Millisecond)
		return count() >= before+10
	})
	if lost := strings.Fields(v.on(lab.Client, lostNumbers)); len(lost) > 0 {
		v.t.Fatalf("%d acknowledged writes are lost: %v", len(lost), lost)
	}
	v.t.Logf("all %d acknowledged writes are there", count())
}

// compareCopies unmounts the volume, and reads both disks past DRBD.
func (v volumeLab) compareCopies() {
	v.t.Helper()
	primary, spare := v.awaitMirror()
	v.on(primary, "ha resource stop data-mounts; ha wait data-mounts stopped; ha wait")
	size := v.on(primary, "blockdev --getsize64 /dev/ha/data")
	checksum := "dd if=" + lab.DataDisk + " bs=1M iflag=direct,count_bytes count=" + size + " status=none | md5sum"
	if first, second := v.on(primary, checksum), v.on(spare, checksum); first != second {
		v.t.Errorf("the copies differ: %s on %s, and %s on %s", first, primary, second, spare)
	}
	v.on(primary, "e2fsck -fn /dev/ha/data")
}

func TestVolumeSurvivesASwitchoverAndAPowerCut(t *testing.T) {
	tier.Release(t)
	v := newBlankVolume(t)

	v.on("host2", "mkswap "+lab.DataDisk)
	v.refuses("host1", "ha volume create data --yes", "is not blank (it has swap)")
	if signatures := v.on("host1", "wipefs "+lab.DataDisk); signatures != "" {
		t.Fatalf("a refused creation has changed the other disk:\n%s", signatures)
	}
	v.on("host2", "wipefs --all "+lab.DataDisk)
	v.refuses("host1", "ha volume create data --yes", "is not blank (it has data in its first block)")
	v.on("host2", "dd if=/dev/zero bs=4096 count=1 conv=fsync of="+lab.DataDisk)
	v.create()

	v.on("host1", "ha resource move --wait 4m cache host2")
	v.awaitPrimary("host2")
	v.awaitWrites()
	v.awaitMirror()

	v.must(v.lab.Crash("host2"))
	v.awaitPrimary("host1")
	v.awaitWrites()

	v.must(v.lab.Start("host2"))
	v.awaitMirror()
	v.awaitWrites()
	v.compareCopies()
}

package acceptance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// volumeFaults need no command for their recovery, in any cluster that can fence.
var volumeFaults = []volumeCase{
	{"the primary loses power", func(v volumeLab, primary, spare string) {
		v.must(v.lab.Crash(primary))
		v.awaitFailover(spare)
		v.restore()
	}},
	{"the spare loses power", withoutRestart(func(v volumeLab, _, spare string) {
		v.must(v.lab.Crash(spare))
		v.awaitSingleCopy(spare)
		v.restore()
	})},
	{"the primary's disk hangs", func(v volumeLab, primary, spare string) {
		v.hangDisk(primary)
		v.awaitFailover(spare)
		v.restore()
	}},
	{"the spare's disk hangs", withoutRestart(func(v volumeLab, _, spare string) {
		v.hangDisk(spare)
		v.step.Detection = hungSpareDisk
		v.awaitSingleCopy(spare)
		v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
	})},
	{"the replication's link is cut", withoutRestart(func(v volumeLab, _, spare string) {
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.restore()
	})},
	{"the primary fails beside a stale copy", func(v volumeLab, primary, spare string) {
		v.strandStaleCopy(primary, spare)
		v.staysSecondary(spare)
		v.restore()
	}},
	{"the primary is paused", func(v volumeLab, primary, spare string) {
		v.must(v.lab.Pause(primary))
		v.awaitFailover(spare)
		_ = v.lab.Resume(primary) // A fence device has ended the pause.
		v.restore()
	}},
	{"both hosts lose power", func(v volumeLab, primary, spare string) {
		v.must(v.lab.Crash(primary))
		v.must(v.lab.Crash(spare))
		v.restore()
		v.awaitWrites()
	}},
	{"the primary's disk fails", func(v volumeLab, primary, spare string) {
		v.must(v.lab.FailDataDisk(v.t.Context(), primary))
		v.awaitFailover(spare)
		v.must(v.lab.RepairDataDisk(v.t.Context(), primary))
	}},
	{"the spare's disk fails", withoutRestart(func(v volumeLab, _, spare string) {
		v.must(v.lab.FailDataDisk(v.t.Context(), spare))
		v.awaitSingleCopy(spare)
		v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
	})},
	{"Redis is killed", func(v volumeLab, primary, _ string) {
		v.on(primary, "systemctl kill --signal=KILL redis-server")
		v.awaitWrites()
	}},
	{"the primary's daemon is killed as the link breaks", func(v volumeLab, primary, spare string) {
		v.cutReplication(spare)
		v.on(primary, "systemctl kill --kill-whom=main --signal=KILL ha")
		v.awaitWrites()
		v.restore()
	}},
	{"a switchover", func(v volumeLab, primary, spare string) {
		v.on(primary, "ha resource move --wait 4m cache "+spare+"; ha resource clear cache")
		v.awaitFailover(spare)
	}},
	{"the primary's disk hangs only on writes", func(v volumeLab, primary, spare string) {
		v.hangWrites(primary)
		v.awaitFailover(spare)
		v.on(spare, "ha events | grep 'fencing of .* begun' | tail -n 1 | grep 'its disk of volume data does not respond'")
		v.restore()
	}},
	{"the spare's disk hangs only on writes", withoutRestart(func(v volumeLab, _, spare string) {
		v.hangWrites(spare)
		v.step.Detection = hungSpareDisk
		v.awaitSingleCopy(spare)
		v.must(v.lab.RepairDataDisk(v.t.Context(), spare))
	})},
}

// witnessedVolumeFaults have a known outcome only if a third node decides.
var witnessedVolumeFaults = []volumeCase{
	{"the primary is partitioned", func(v volumeLab, primary, spare string) {
		v.must(v.lab.Isolate(primary))
		v.awaitFailover(spare)
		v.restore()
	}},
	{"the spare is partitioned", withoutRestart(func(v volumeLab, _, spare string) {
		v.must(v.lab.Isolate(spare))
		v.awaitSingleCopy(spare)
		v.restore()
	})},
	{"the witness loses power, and the link is cut", withoutRestart(func(v volumeLab, _, spare string) {
		v.must(v.lab.Crash("host3"))
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.restore()
	})},
}

// volumeOperations combine faults with the work of an administrator.
var volumeOperations = []volumeCase{
	{"the primary loses power during a resync", duringResync(func(v volumeLab, primary, spare string) {
		v.must(v.lab.Crash(primary))
		v.await("there is no primary", func(_ *client.Status, x client.Volume) bool { return x.Primary == "" })
		v.eventually(spare, "ha status | grep 'the copy on "+spare+" is unusable'")
		v.refuses(spare, "ha volume promote data --accept-loss --yes "+spare, "Inconsistent")
		v.restore()
		v.awaitWrites()
	})},
	{"the spare loses power during a resync", withoutRestart(duringResync(func(v volumeLab, primary, spare string) {
		v.refuses(primary, "ha resource move cache "+spare, "current")
		v.refuses(primary, "ha node standby --if-safe "+primary, "no node could run")
		v.refuses(primary, "ha drill --yes cache", "current")
		v.must(v.lab.Crash(spare))
		v.awaitSingleCopy(spare)
		v.restore()
	}))},
	{"both disks hang", func(v volumeLab, primary, spare string) {
		v.outlastHungDisks(primary, spare, func() {
			v.hangDisk(primary)
			v.hangDisk(spare)
		})
	}},
	{"both disks hang only on writes", outlastHungWrites(volumeLab.hangWrites)},
	{"both disks hang only on writes, and have no write cache", outlastHungWrites(volumeLab.hangWritesWithoutCache)},
	{"the primary's disk is saturated", withoutRestart(saturatePrimary)},
	{"a resync saturates the link", withoutRestart(resyncOverSlowLink)},
	{"a switchover with much to write", syncBeforeSwitchover},
	{"an unmount outlasts its timeout", outlastUnmountTimeout},
	{"the link is cut in maintenance", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(primary, "ha maintenance on")
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.restore()
		v.awaitCopy(spare, client.VolumeCopyCurrent)
		v.on(primary, "ha maintenance off")
	})},
	{"the link is cut after the daemon has lost its files", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(primary, "rm -r /run/ha/volumes; systemctl reload ha")
		v.awaitMirror()
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.restore()
	})},
	{"the link is cut during an upgrade", withoutRestart(func(v volumeLab, primary, spare string) {
		const replace = "cp /usr/sbin/ha /usr/sbin/ha.new; mv /usr/sbin/ha.new /usr/sbin/ha; sync"
		v.on(spare, replace+"; systemctl reload ha")
		v.awaitMirror()
		v.on(primary, replace) // The new handler calls the former daemon.
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.on(primary, "systemctl reload ha")
		v.restore()
	})},
	{"the link gets another address while the spare waits", withoutRestart(func(v volumeLab, primary, spare string) {
		former := "10.77.2." + strings.TrimPrefix(primary, "host")
		change := func(address string) {
			v.on(primary, "ha link change 2 --yes "+primary+"="+address+" || test $? = 3")
		}
		v.cutReplication(spare)
		v.awaitSingleCopy(spare)
		v.on(primary, "ip address add 10.77.2.50/24 dev link2")
		change("10.77.2.50")
		v.restore()
		v.awaitMirror()
		change(former)
	})},
	{"another process holds the device", func(v volumeLab, primary, spare string) {
		v.on(primary, "sleep 1000 </dev/ha/data >/dev/null 2>&1 &")
		v.eventually(primary, "ha status | grep 'held open by.*sleep'")
		v.refuses(primary, "ha resource move cache "+spare, `held open by "sleep"`)
		v.on(primary, "ha node standby --wait 4m "+primary)
		v.awaitFailover(spare)
		v.on(primary, "ha node online "+primary)
	}},
	{"the service cannot start on a full volume", func(v volumeLab, primary, spare string) {
		v.on(primary, `mkdir /run/systemd/system/redis-server.service.d || true
			printf '[Service]\nExecStartPre=sh -c "head -c 1M /dev/zero >/var/lib/redis/started"\n' >/run/systemd/system/redis-server.service.d/room.conf
			systemctl daemon-reload; ! cat /dev/zero >/var/lib/redis/fill`)
		v.eventually(primary, "ha status | grep 'is full'")
		v.on(primary, "systemctl kill --signal=KILL redis-server")
		v.eventually(primary, "ha status | grep 'redis .*start'")
		for range 3 { // That is longer than the first retry takes.
			v.staysSecondary(spare)
		}
		v.on(primary, "rm /var/lib/redis/fill /run/systemd/system/redis-server.service.d/room.conf; systemctl daemon-reload; ha resource cleanup cache")
	}},
	{"a safe standby", func(v volumeLab, primary, spare string) {
		v.on(primary, "ha node standby --if-safe --wait 4m "+primary)
		v.awaitFailover(spare)
		v.on(primary, "ha node online "+primary)
	}},
	{"a drill", func(v volumeLab, primary, spare string) {
		v.on(primary, "ha drill --yes --watch 5s cache")
		v.awaitFailover(spare)
	}},
	{"a rolling reboot with a long resync", rebootVolumeHosts},
	{"a loss is accepted", func(v volumeLab, primary, spare string) {
		v.strandStaleCopy(primary, spare)
		v.acceptLoss(spare, primary)
	}},
}

func rebootVolumeHosts(v volumeLab, primary, spare string) {
	boots := map[string]string{primary: v.on(primary, readBoot), spare: v.on(spare, readBoot)}
	speedUp := v.slowDownResync()
	v.on(primary, "ha wait; ha cluster reboot --yes --wait 0")
	v.awaitCopy(spare, client.VolumeCopyStale)
	v.writeBulk(primary)
	v.awaitCopy(spare, client.VolumeCopySynchronising)

	var limit time.Time
	v.await("the resync extends the time limit", func(s *client.Status, _ client.Volume) bool {
		if s.Reboot == nil || s.Reboot.Node != spare || s.Reboot.Step != "verifying" {
			return false
		}
		if limit.IsZero() {
			limit = s.Reboot.Until
		}
		return s.Reboot.Until.After(limit)
	})
	speedUp()
	v.await("the rolling reboot has ended", func(s *client.Status, _ client.Volume) bool { return !s.Reboot.Active() })
	v.on(spare, "ha events | grep 'rolling reboot is complete'")
	for host, boot := range boots {
		if v.on(host, readBoot) == boot {
			v.t.Errorf("%s has not rebooted", host)
		}
	}
}

// acceptLoss follows the status's advice on the only host that runs, and then rebuilds the other copy.
func (v volumeLab) acceptLoss(survivor, absent string) {
	command := "ha volume promote data " + survivor + " --accept-loss"
	v.eventually(survivor, "ha status | grep -- '"+command+"'")
	v.staysSecondary(survivor)
	v.on(lab.Client, ": >/tmp/acknowledged")
	v.on(survivor, command+" --yes --wait 4m")
	v.awaitFailover(survivor)

	v.restore()
	v.await("all nodes are online", func(s *client.Status, _ client.Volume) bool { return v.lab.AllOnline(s) })
	v.awaitCopy(absent, client.VolumeCopySetAside)
	v.on(absent, "mount -t ext4 -o ro,noload "+lab.DataDisk+" /mnt; umount /mnt")
	v.on(survivor, "ha volume rebuild data --yes --wait 4m "+absent)
}

// advisedSetup has softdog and a witness, and no fence device.
var advisedSetup = lab.Spec{Nodes: 3, Witness: true, Watchdog: true}

func newServingVolume(t *testing.T, spec lab.Spec) volumeLab {
	v := newVolumeLab(t, spec, checkedVolumeConfig)
	v.create()
	return v
}

func TestVolumeFaultsWithWatchdogs(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, advisedSetup).runCases(slices.Concat(volumeFaults, witnessedVolumeFaults))
}

func TestVolumeFaultsDuringOperations(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, advisedSetup).runCases(volumeOperations)
}

// TestVolumeFaultsOfAPair has only fence devices. The first three faults are those that need one.
func TestVolumeFaultsOfAPair(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, lab.Spec{Nodes: 2}).runCases(slices.Concat(volumeFaults[:3], []volumeCase{
		{"the hosts are partitioned", func(v volumeLab, _, spare string) {
			v.must(v.lab.Isolate(spare))
			v.await("one host continues alone", func(_ *client.Status, x client.Volume) bool {
				return x.Copies[0].State != x.Copies[1].State
			})
			v.awaitWrites()
			v.restore()
		}},
		{"the spare loses power with its fence device", func(v volumeLab, primary, spare string) {
			v.must(v.lab.Blackout(spare))
			v.eventually(primary, "ha status | grep 'ha quorum force'; drbdsetup status ha-data | grep suspended")
			v.on(primary, "ha quorum force --yes")
			v.awaitSingleCopy(spare)
			v.restore()
		}},
		{"one host returns from a blackout", func(v volumeLab, primary, spare string) {
			v.must(v.lab.Blackout(primary))
			v.must(v.lab.Blackout(spare))
			v.must(v.lab.Start(spare))
			v.eventually(spare, "ha quorum force --yes")
			v.acceptLoss(spare, primary)
		}},
	}))
}

// TestVolumeRandomFaults follows half of its faults by a power cut, before the mirror is whole again.
func TestVolumeRandomFaults(t *testing.T) {
	tier.Release(t)
	newServingVolume(t, lab.Spec{Nodes: 3, Witness: true}).runCases(randomVolumeFaults(t, slices.Concat(volumeFaults, witnessedVolumeFaults)))
}

func randomVolumeFaults(t *testing.T, choice []volumeCase) (cases []volumeCase) {
	seed := setting(t, seedVariable, 1+rand.N(1_000_000))
	t.Logf("%s=%d", seedVariable, seed)
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	for n, count := 1, setting(t, faultsVariable, 50); n <= count; n++ {
		c := choice[random.IntN(len(choice))]
		if n < count && random.IntN(2) == 0 {
			c, n = c.followedByPowerCut(lab.NodeName(1+random.IntN(2))), n+1
		}
		c.name = fmt.Sprint(n, " ", c.name)
		cases = append(cases, c)
	}
	return cases
}

func (c volumeCase) followedByPowerCut(host string) volumeCase {
	return volumeCase{c.name + ", then " + host + " loses power", func(v volumeLab, primary, spare string) {
		c.run(v, primary, spare)
		v.must(v.lab.Crash(host))
		v.restore()
		v.eventually(host, "ha wait "+host+" online --timeout 5s")
		v.awaitWrites()
	}}
}

// secondVolume has no service. Its disk lies behind the first one, and a unit creates it at each boot.
const (
	secondVolume = `
volume "files" {
  disks = { host1 = "/dev/mapper/files", host2 = "/dev/mapper/files" }
  link  = 2
}`
	secondDisk = `cat >/etc/systemd/system/files-disk.service <<'END'
[Unit]
Before=ha.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/sbin/dmsetup create files --table "0 262144 linear /dev/ubdb 1048576"
[Install]
WantedBy=ha.service
END
systemctl enable --now files-disk; sync`
)

// TestVolumeFaultsWithTwoVolumes makes each host the primary of one volume before each fault.
func TestVolumeFaultsWithTwoVolumes(t *testing.T) {
	tier.Release(t)
	v := newServingVolume(t, lab.Spec{Nodes: 3, Witness: true})
	v.on("host1", secondDisk)
	v.on("host2", secondDisk)
	v.apply(checkedVolumeConfig + secondVolume)
	v.on("host1", "ha volume create files --yes --wait 4m")

	const directory = "/var/lib/ha-volumes/files"
	awaitFiles := func(v volumeLab) (primary string) {
		v.await("both copies of files are current", func(s *client.Status, _ client.Volume) bool {
			x := s.Volumes[1]
			primary = x.Primary
			isWhole := x.Copies[0].State == client.VolumeCopyCurrent && x.Copies[1].State == client.VolumeCopyCurrent
			return isWhole && primary != "" && lab.PlaceOf(s, "files-mount") == primary
		})
		return primary
	}
	var cases []volumeCase
	for _, c := range []volumeCase{volumeFaults[0], volumeFaults[1], volumeFaults[4]} {
		cases = append(cases, volumeCase{c.name, func(v volumeLab, primary, spare string) {
			awaitFiles(v)
			v.on(spare, "ha resource move --wait 4m files-mounts "+spare)
			awaitFiles(v)
			file := fmt.Sprintf("%s/%d", directory, time.Now().UnixNano())
			v.on(spare, "echo synced >"+file+"; sync "+file+" "+directory)
			c.run(v, primary, spare)
			v.awaitMirror()
			v.on(awaitFiles(v), "grep synced "+file)
		}})
	}
	v.runCases(cases)
	v.on("host1", "ha volume verify files")
}

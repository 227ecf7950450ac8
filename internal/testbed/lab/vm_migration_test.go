package lab_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// slowMigration lets the test guest's memory take about four seconds.
const slowMigration = "migration_bandwidth = 40"

// TestVMDeclinedMigration fails migrations in ways that must leave the guest alone.
func TestVMDeclinedMigration(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	v := l.newVM("mail")
	const stallTimeout = "15s" // includes the start of the target's QEMU
	l.configure(slowMigration, v.Resource(fmt.Sprintf("migration_stall_timeout = %q", stallTimeout)))
	const signalLibvirt = "systemctl kill --kill-who=main libvirtd -s "
	const hook = "/etc/libvirt/hooks/qemu"
	for _, tt := range []struct {
		name, reason string
		onSource     bool
		fault, mend  string
	}{
		{"the target's libvirt is down", "libvirt is not running", false, stopLibvirt, startLibvirt},
		{"the target's libvirt hangs", "libvirt is not responding", false, "systemctl kill --kill-who=main -s STOP libvirtd", "systemctl kill --kill-who=main -s CONT libvirtd"},
		{"the source's libvirt is down", "libvirt is not running", true, stopLibvirt, startLibvirt},
		{"the target lacks the disk", "mail.img", false, "mount -t tmpfs none " + lab.SharedDisk, "umount " + lab.SharedDisk},
		{"the target's QEMU hangs", "no progress", false,
			fmt.Sprintf(`mkdir -p /etc/libvirt/hooks; cat >%[1]s <<'END'
#!/bin/sh
[ "$2" != started ] || (sleep 1; kill -STOP $(%[2]s)) >/dev/null 2>&1 &
END
chmod +x %[1]s; systemctl restart libvirtd; virsh list`, hook, qemuOf(v)), "echo '#!/bin/sh' >" + hook},
	} {
		l.run(tt.name, func(l vmLab) {
			source, target, before := l.reset(v)
			faulty := target
			if tt.onSource {
				faulty = source
			}
			l.sh(faulty, tt.fault)
			defer l.sh(faulty, tt.mend)
			defer l.ha("resource clear mail")
			l.t.Log(l.ha("resource move mail " + target))
			l.shows("status", tt.reason)
			l.undisturbed(v, source, before)
		})
	}
	l.run("the source's libvirt hangs meanwhile", func(l vmLab) {
		source, target, before := l.reset(v)
		defer l.ha("resource clear mail")
		l.ha("resource move mail " + target + " --wait 0")
		defer l.sh(source, signalLibvirt+"CONT")
		l.within(source, copying+"; "+signalLibvirt+"STOP")
		l.shows("check", "libvirt is not responding")
		l.sh(source, "sleep "+stallTimeout+"; "+signalLibvirt+"CONT") // a shorter hang only delays the migration
		l.shows("status", "it could not migrate")
		l.undisturbed(v, source, before)
	})
	const kill = "systemctl mask --runtime --no-reload libvirtd; " + signalLibvirt + "STOP; systemctl daemon-reload; " + signalLibvirt + "KILL"
	const revive = "systemctl unmask --runtime libvirtd; " + startLibvirt
	// Until libvirt has reconnected to QEMU, which takes a while on a busy host, it reports the pause.
	reviveSlowly := fmt.Sprintf("kill -STOP $(%[1]s); (sleep 4; kill -CONT $(%[1]s)) & %[2]s; wait", qemuOf(v), revive)
	for name, tt := range map[string]struct{ stage, fault, mend string }{
		"hangs":                       {copying, signalLibvirt + "STOP", signalLibvirt + "CONT"},
		"is dead":                     {copying, kill, revive},
		"is dead, from the pause on,": {pausing, kill, reviveSlowly}, // QEMU resumes the guest by itself
	} {
		l.run("the source's libvirt "+name+" for long", func(l vmLab) {
			source, target, before := l.reset(v)
			defer l.ha("resource clear mail")
			l.ha("resource move mail " + target + " --wait 0")
			l.within(source, tt.stage+"; "+tt.fault)
			func() {
				defer l.sh(source, tt.mend)
				l.shows("check", "libvirt is not")
				l.shows("status", "it could not migrate")
				ticks := l.disk(v).Ticks
				l.await("the guest writes without libvirt", func() bool { return l.disk(v).Ticks > ticks })
			}()
			l.undisturbed(v, source, before)
		})
	}
	l.run("the source's libvirt is dead, and an administrator has paused the guest", func(l vmLab) {
		source, target, before := l.reset(v)
		defer l.ha("resource clear mail")
		l.sh(source, "virsh suspend mail")
		l.ha("resource move mail " + target + " --wait 0")
		l.within(source, copying+"; "+kill)
		func() {
			defer l.sh(source, revive)
			l.shows("status", "it could not migrate")
		}()
		l.within(source, until("virsh resume mail"))
		l.undisturbed(v, source, before)
	})
	l.run("the target's libvirt stalls at the handover", func(l vmLab) {
		source, target, before := l.reset(v)
		defer l.ha("resource clear mail")
		stage := migrationStages[slices.IndexFunc(migrationStages, func(s migrationStage) bool { return s.name == "complete on both" })]
		release := stage.hold(l, v, source, target)
		defer release()
		l.ha("resource move mail " + target + " --wait 0")
		l.within(target, stage.onTarget)
		l.sh(target, signalLibvirt+"STOP")
		defer l.sh(target, signalLibvirt+"CONT")
		release()
		l.within(source, until("journalctl -u ha | grep -q 'its new node will'"))
		l.shows("ready", "mail is down", "paused on "+target)
		l.shows("availability mail", "so far")
		l.sh(target, signalLibvirt+"CONT")
		l.undisturbed(v, target, before)
	})
	l.run("the source's libvirt hangs while the guest is paused", func(l vmLab) {
		source, target, _ := l.reset(v)
		defer l.ha("resource clear mail")
		l.ha("resource move mail " + target + " --wait 0")
		defer l.sh(source, signalLibvirt+"CONT")
		l.within(source, pausing+"; "+signalLibvirt+"STOP")
		l.shows("check", "CRITICAL", "handover that is overdue")
		l.shows("metrics", `ha_resource_up{resource="mail"} 0`)
		l.shows("ready", "mail is down.\n  mail was paused", "mail     down")
		l.shows("availability mail", "handover that became overdue")
		l.shows("status", "libvirt is not responding")
	})
	l.run("the next one succeeds", func(l vmLab) {
		_, target, before := l.reset(v)
		l.shows("resource move mail "+target, "migrated to "+target, "paused for")
		l.undisturbed(v, target, before)
	})
	if n := l.fencings(); n > 0 {
		t.Errorf("%d nodes were fenced", n)
	}
}

// migrationStage is a point at which a test holds a migration.
type migrationStage struct {
	name string
	// hold runs before the migration, and returns what lets it continue.
	hold func(l vmLab, v *lab.VM, source, target string) (release func())
	// reached is a script for the source, and one for the target. It ends when they get there.
	onSource, onTarget string
}

func until(condition string) string { return "until " + condition + "; do sleep 0.02; done" }

var copying = until("virsh domjobinfo mail | grep -q 'Data processed.*MiB'")

// With this allowance, QEMU pauses the guest and then copies most of its memory.
var pausing = copying + "; virsh migrate-setmaxdowntime mail 100000; " + until("virsh domstate mail | grep -q paused")

var migrationStages = []migrationStage{
	{name: "preparing", onTarget: until("test -e /run/preparing"),
		hold: func(l vmLab, _ *lab.VM, _, target string) func() {
			l.sh(target, "rm -f /run/preparing; touch /run/hold")
			return func() { l.Shell(l.t.Context(), target, "rm -f /run/hold") }
		}},
	{name: "copying", onSource: copying},
	{name: "paused", onSource: pausing},
	{name: "complete on both", onTarget: until("virsh domstate --reason mail | grep -q 'paused (user)'"),
		hold: func(l vmLab, v *lab.VM, source, _ string) func() {
			pid := l.sh(source, qemuOf(v))
			l.sh(source, "systemd-run --collect --unit=delay strace -o /dev/null -e trace=exit_group -e inject=exit_group:delay_enter=600s -p "+pid+"; "+
				until("grep -q 'TracerPid:.[1-9]' /proc/"+pid+"/status"))
			return func() { l.Shell(l.t.Context(), source, "systemctl kill -s KILL delay") }
		}},
	{name: "resumed", onTarget: until("virsh domstate mail | grep -q running")},
}

// TestVMMigrationLosesAnEnd ends either host, its daemon or its libvirt at each stage of a migration.
// QEMU's image lock is off, so only the cluster prevents two writers.
func TestVMMigrationLosesAnEnd(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	for _, host := range l.Nodes() {
		l.sh(host, `mkdir -p /etc/libvirt/hooks; cat >/etc/libvirt/hooks/qemu <<'END'
#!/bin/sh
[ "$2" = prepare ] || exit 0
touch /run/preparing
while [ -e /run/hold ]; do sleep 0.1; done
END
chmod +x /etc/libvirt/hooks/qemu; systemctl restart libvirtd; sync`)
	}
	v := l.newVM("mail")
	l.configure(slowMigration, v.Resource(`shutdown_timeout = "1s"`))
	for _, stage := range migrationStages {
		for _, victim := range []string{"host", "ha", "libvirtd"} {
			for _, end := range []string{"source", "target"} {
				l.run(fmt.Sprintf("%s/%s of the %s", stage.name, victim, end), func(l vmLab) { loseAnEnd(l, v, stage, victim, end) })
			}
		}
	}
}

func loseAnEnd(l vmLab, v *lab.VM, stage migrationStage, victim, end string) {
	source, target, before := l.reset(v)
	fencings := l.fencings()
	release := func() {}
	if stage.hold != nil {
		release = stage.hold(l, v, source, target)
	}
	defer release()
	defer l.ha("resource clear mail")
	l.ha("resource move mail " + target + " --wait 0")
	if stage.onSource != "" {
		l.within(source, stage.onSource)
	} else {
		l.within(target, stage.onTarget)
	}
	host := map[string]string{"source": source, "target": target}[end]
	if victim == "host" {
		l.must(l.Crash(host))
	} else {
		l.sh(host, "systemctl reset-failed; systemctl kill --kill-who=main -s KILL "+victim)
	}
	release()
	if victim == "host" {
		l.await("the host is fenced", func() bool { return l.fencings() > fencings })
	}
	_, err := l.Await(l.t.Context(), vmPatience, "all nodes are online", func(s *client.Status) bool { return l.AllOnline(s) })
	l.must(err)
	now, after := l.running(v)
	l.t.Logf("from %s to %s: it runs on %s after %d restarts", source, target, now, after.Boots-before.Boots)
	if victim != "host" && l.fencings() > fencings {
		l.t.Error("a node was fenced")
	}
	// The guest may be lost with the host that runs it, or while neither does.
	holder := source
	if stage.name == "resumed" {
		holder = target
	}
	if mayRestart := stage.name == "complete on both" || victim == "host" && host == holder; !mayRestart && after.Boots != before.Boots || after.Boots > before.Boots+1 {
		l.t.Error("the guest was restarted needlessly")
	}
}

// within runs a script that waits for something.
func (l vmLab) within(host, script string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	if _, _, err := l.Output(ctx, host, "sh", "-c", script); err != nil {
		l.t.Fatalf("on %s, %s: %v", host, script, err)
	}
}

// TestVMDrain puts a node with 4 guests and 20 containers in standby.
func TestVMDrain(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "podman", "docker-registry", "busybox")
	l := upWithLibvirt(t, 3)
	l.must(l.ConfigurePodman(t.Context()))
	l.must(l.StartRegistry(t.Context(), ""))
	l.must(l.PushImage(t.Context(), "shop:1", "one"))
	guests, resources := l.guestsOn("host1", 4)
	l.configure("", resources+manyContainers(20))
	containers := func(host string) int {
		n, err := strconv.Atoi(l.sh(host, "pgrep -cx httpd || true"))
		l.must(err)
		return n
	}
	l.await("host1 runs 20 containers", func() bool { return containers("host1") == 20 })
	before := map[*lab.VM]lab.VMDisk{}
	for _, v := range guests {
		var host string
		if host, before[v] = l.running(v); host != "host1" {
			t.Fatalf("%s runs on %s", v.Name, host)
		}
	}
	t.Log(l.ha("node standby host1"))
	l.await("the others run the containers", func() bool { return containers("host1") == 0 && containers("host2")+containers("host3") == 20 })
	for _, v := range guests {
		if host, after := l.running(v); host == "host1" || after.Boots != before[v].Boots {
			t.Errorf("%s runs on %s after %d restarts", v.Name, host, after.Boots-before[v].Boots)
		}
	}
	if s, err := l.ClusterStatus(t.Context()); err != nil || len(s.Failures) > 0 {
		t.Errorf("%v\n%s", err, l.ha("status"))
	}
}

// guestsOn creates guests, and returns their configuration with a preference for a host.
func (l vmLab) guestsOn(host string, count int) (guests []*lab.VM, resources string) {
	for i := range count {
		v := l.newVM(fmt.Sprint("guest", i+1))
		guests = append(guests, v)
		resources += v.Resource() + fmt.Sprintf("location \"%s-home\" {\n resource = %[1]q\n node = %q\n score = 100\n}\n", v.Name, host)
	}
	return guests, resources
}

package lab_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// TestVMFaults injects the faults of a guest that stays on its node.
func TestVMFaults(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	v := l.newVM("mail")
	l.configure("", v.Resource(`shutdown_timeout = "15s"`))
	l.running(v)

	l.run("the configuration is not changed", func(l vmLab) {
		if config := l.ha("config show"); strings.Contains(config, "utilization") {
			l.t.Errorf("the agent has written to the configuration:\n%s", config)
		}
	})
	// This comes early, because a node that has waited for libvirt inspects itself less often.
	l.run("a guest that was started by hand is found without libvirt", func(l vmLab) {
		_, other, _ := l.reset(v)
		l.stop(v)
		defer l.ha("resource start mail")
		l.sh(other, "virsh create "+v.XML)
		l.shows("status", "outside the cluster's control", "virsh destroy")
		l.sh(other, stopLibvirt)
		defer l.sh(other, startLibvirt)
		l.ha("resource refresh mail")
		l.await("the cluster stops it", func() bool { return l.processes(v) == nil })
	})
	for _, fault := range []struct {
		name, reason string
		inject       func(l vmLab, host string)
	}{
		{"QEMU is killed", "has ended", func(l vmLab, host string) { l.sh(host, "kill -9 $("+qemuOf(v)+")") }},
		{"the guest panics", "the guest has crashed", func(l vmLab, _ string) { l.must(v.Tell(lab.VMPanic)) }},
		{"the watchdog resets it", "watchdog has fired", func(l vmLab, _ string) { l.must(v.Tell(lab.VMHang)) }},
		{"its disk fails", "I/O error", func(l vmLab, host string) { l.sh(host, "prlimit --fsize=0 --pid $("+qemuOf(v)+")") }},
	} {
		l.run(fault.name, func(l vmLab) {
			host, _, before := l.reset(v)
			fault.inject(l, host)
			l.shows("status", fault.reason)
			l.restarted(v, before)
		})
	}
	l.run("an administrator pauses it", func(l vmLab) {
		host, other, before := l.reset(v)
		l.sh(host, "virsh suspend mail")
		l.shows("status", "paused")
		l.shows("check", "paused", "exit 1")
		l.shows("resource move mail "+other, other)
		if state := l.sh(other, "virsh domstate mail"); state != "paused" {
			l.t.Fatalf("after a migration it is %s", state)
		}
		l.sh(other, "virsh resume mail")
		l.await("the warning ends", func() bool { return !strings.Contains(l.ha("check"), "paused") })
		l.undisturbed(v, other, before)
		l.ha("resource clear mail")
	})
	l.run("libvirt stops and returns", func(l vmLab) {
		host, _, before := l.reset(v)
		l.sh(host, stopLibvirt)
		l.shows("check", "libvirt is not running", "exit 1")
		l.sh(host, startLibvirt)
		l.await("the warning ends", func() bool { return !strings.Contains(l.ha("check"), "libvirt") })
		l.undisturbed(v, host, before)
		l.must(v.Tell(lab.VMHang)) // only an event shows this
		l.shows("status", "watchdog has fired")
	})
	l.run("the definition is lost", func(l vmLab) {
		host, _, before := l.reset(v)
		defer l.ha("resource start mail")
		l.sh(host, "mount -t tmpfs none "+lab.SharedDisk)
		defer l.sh(host, "umount "+lab.SharedDisk)
		joins := strings.Count(l.ha("events"), host+" is online (was joining)")
		l.sh(host, "kill -9 $(systemctl show --value -p MainPID ha)")
		l.await("the daemon is back", func() bool { return strings.Count(l.ha("events"), host+" is online (was joining)") > joins })
		l.undisturbed(v, host, before)

		// Neither the definition, nor libvirt, nor a record tells the probe what to look for.
		l.sh(host, stopLibvirt)
		defer l.sh(host, startLibvirt)
		l.sh(host, "pid=$(systemctl show --value -p MainPID ha); kill -STOP $pid; rm -r /run/ha/vm /run/ha/active; kill -9 $pid")
		l.await("the daemon is back", func() bool { return strings.Count(l.ha("events"), host+" is online (was joining)") > joins+1 })
		l.running(v)
		l.stop(v)
	})
	l.run("a changed definition waits for the next start", func(l vmLab) {
		_, other, before := l.reset(v)
		l.sh("host1", `sed -i 's/<uuid>......../<uuid>11111111/; s/>32</>40</' `+v.XML)
		l.shows("resource move mail "+other, other)
		l.undisturbed(v, other, before)
		l.ha("resource restart mail")
		if info := l.sh(l.restarted(v, before), "virsh dominfo mail"); !strings.Contains(info, "11111111-") || !strings.Contains(info, "40960 KiB") {
			l.t.Errorf("after a restart:\n%s", info)
		}
		if l.disk(v).Shutdowns != before.Shutdowns+1 {
			l.t.Error("the guest was not shut down by its power button")
		}
		l.ha("resource clear mail")
	})
	l.run("it ignores the power button", func(l vmLab) {
		_, _, before := l.reset(v)
		l.must(v.Tell(lab.VMIgnorePowerButton))
		if l.stop(v); l.disk(v).Shutdowns != before.Shutdowns {
			l.t.Error("it has obeyed the power button")
		}
	})
	if n := l.fencings(); n > 0 {
		t.Errorf("%d nodes were fenced", n)
	}
}

// TestVMPlan checks what 'ha plan' and 'ha ready' report of a guest that a node cannot run.
func TestVMPlan(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	v := l.newVM("mail")
	l.sh("host1", "cp "+v.XML+" /root/mail.xml")
	l.must(l.WriteFile(t.Context(), "host1", "/root/cluster.hcl", l.BaseConfig("patient")+v.Resource()))
	for _, tt := range [][2]string{
		{`/<uuid>/d`, "has no <uuid>"},
		{`s/<.devices>//`, "not a libvirt domain"},
		{`s/"pc"/"pc-0.1"/`, "pc-0.1"},
		{`s/"qemu"/"kvm"/`, "cannot run this type of guest"},
		{`s/"MiB"/"TiB"/`, "MiB of memory"},
		{`s/mail.img/none.img/`, "there is no disk /srv/shared/none.img"},
		{`s,<devices>,&<interface type="bridge"><source bridge="br9"/></interface>,`, "there is no bridge or interface br9"},
		{`s,<devices>,&<interface type="network"><source network="dmz"/></interface>,`, "libvirt has no network dmz"},
	} {
		l.sh("host1", fmt.Sprintf("sed '%s' /root/mail.xml >%s", tt[0], v.XML))
		l.shows("plan /root/cluster.hcl", tt[1])
	}
	l.sh("host1", "cp /root/mail.xml "+v.XML)
	l.sh("host2", "virsh define "+v.XML+"; virsh autostart mail")
	l.shows("apply --yes /root/cluster.hcl", "virsh autostart --disable", "exit ")
	l.sh("host2", "virsh autostart --disable mail")
	l.shows("apply --yes /root/cluster.hcl", "applied")
	host, _ := l.running(v)
	for _, spare := range slices.DeleteFunc(l.Nodes(), func(n string) bool { return n == host }) {
		l.sh(spare, stopLibvirt)
	}
	l.shows("ready", "libvirt is not running", "exit 3")
}

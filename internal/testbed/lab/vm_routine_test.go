package lab_test

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestVMRoutine checks that an administrator's ordinary work does not restart a guest.
func TestVMRoutine(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	v := l.newVM("mail")
	l.configure(slowMigration, v.Resource())
	reboot := func(l vmLab, host string) {
		const bootID = "cat /proc/sys/kernel/random/boot_id"
		before := l.sh(host, bootID)
		l.Shell(l.t.Context(), host, "systemctl reboot") // it may end the shell
		l.await(host+" is back", func() bool {
			now, err := l.Shell(l.t.Context(), host, "ha status >/dev/null && "+bootID)
			return err == nil && strings.TrimSpace(now) != before
		})
	}
	for name, act := range map[string]func(l vmLab, source, target string) (want string){
		"a move back": func(l vmLab, source, _ string) string {
			l.t.Log(l.ha("resource move mail " + source))
			return source
		},
		"a move to the third node": func(l vmLab, source, target string) string {
			third := otherThan(l.Lab, source, target)
			l.t.Log(l.ha("resource move mail " + third))
			return third
		},
		"maintenance": func(l vmLab, source, target string) string {
			l.ha("maintenance on")
			l.within(source, until("! "+qemuOf(v)))
			l.ha("wait")
			if out := l.ha("ready --without " + target); strings.Contains(out, "unaffected") {
				l.t.Error(out)
			}
			l.undisturbed(v, target, l.disk(v))
			l.ha("maintenance off")
			return target
		},
		"a refresh":              func(l vmLab, _, target string) string { l.ha("resource refresh mail"); return target },
		"a reboot of the target": func(l vmLab, source, target string) string { reboot(l, target); return source },
	} {
		l.run(name+" during a migration", func(l vmLab) {
			source, target, before := l.reset(v)
			defer l.ha("resource clear mail")
			l.ha("resource move mail " + target + " --wait 0")
			l.within(source, copying)
			l.undisturbed(v, act(l, source, target), before)
		})
	}
	l.run("a panic during a migration", func(l vmLab) {
		source, target, before := l.reset(v)
		l.ha("resource move mail " + target + " --wait 0")
		l.within(source, copying)
		l.must(v.Tell(lab.VMPanic))
		l.restarted(v, before)
	})
	l.run("a lost definition", func(l vmLab) {
		l.reset(v)
		l.sh("host1", "mv "+v.XML+" "+v.XML+".away")
		l.shows("ready", "no such file", "exit 3")
		l.shows("resource restart mail --dry-run", "would not start again")
		l.sh("host1", "mv "+v.XML+".away "+v.XML)
		l.shows(labtest.Check, "HA OK")
	})
	l.run("autostart is enabled later", func(l vmLab) {
		host, _, _ := l.reset(v)
		l.sh(host, "virsh define "+v.XML+"; virsh autostart mail")
		defer l.sh(host, "virsh undefine mail")
		l.shows("events", "autostart of mail was turned off on "+host)
		l.sh(host, "test ! -e /etc/libvirt/qemu/autostart/mail.xml")

		l.ha("resource unmanage mail")
		defer l.ha("resource manage mail")
		l.sh(host, "virsh autostart mail")
		l.shows("status", "virsh autostart --disable")
	})
	l.run("a copied definition", func(l vmLab) {
		wiki := l.newVM("wiki")
		l.configure(slowMigration, v.Resource()+wiki.Resource())
		l.running(wiki)
		l.stop(wiki)
		host, _, before := l.reset(v)
		l.sh("host1", "cp "+v.XML+" "+wiki.XML)
		l.shows("resource start wiki --dry-run", "guest-duplicate")
		l.ha("resource refresh wiki")
		l.undisturbed(v, host, before)
		l.ha("resource start wiki")
		l.undisturbed(v, host, before)
		l.configure(slowMigration, v.Resource())
	})
	l.run("a reboot of its host", func(l vmLab) {
		host, _, before := l.reset(v)
		reboot(l, host)
		now, _ := l.running(v)
		l.undisturbed(v, now, before)
	})
	if n := l.fencings(); n > 0 {
		t.Errorf("%d nodes were fenced", n)
	}
	l.run("a move reports the crash of its source", func(l vmLab) {
		l.ha("resource move mail host2")
		source, target, before := l.reset(v)
		l.sh("host1", "ha resource move mail "+target+" >/run/move 2>&1 </dev/null &")
		l.within("host1", until("grep -q migrating /run/move"))
		l.must(l.Crash(source))
		l.restarted(v, before)
		l.within("host1", until("grep -q 'may have rebooted' /run/move"))
	})
	l.run("the test guest notices a second writer", func(l vmLab) {
		_, other, _ := l.reset(v)
		l.sh(other, "virsh create "+v.XML)
		l.await("it is on record", func() bool { d, err := v.Disk(); return err == nil && d.Conflict })
	})
}

package lab_test

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestVMCommands checks what an administrator sees of guests, always on host1, which runs none.
func TestVMCommands(t *testing.T) {
	tier.Release(t)
	l := upWithLibvirt(t, 3)
	mail, wiki := l.newVM("mail"), l.newVM("wiki")
	nodes := `
node "host1" { utilization = { memory = 1 } }
node "host2" { utilization = { memory = 100 } }
node "host3" { utilization = { memory = 40 } }
location "home" {
  resource = "mail"
  node     = "host2"
  score    = 100
}
`
	const options = "migration_bandwidth = 15\nplacement_strategy = \"utilization\""
	l.configure(options, nodes+mail.Resource())
	// prints runs a command once.
	prints := func(l vmLab, args string, texts ...string) {
		l.t.Helper()
		out := l.ha(args)
		l.t.Logf("# ha %s\n%s", args, out)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				l.t.Errorf("that lacks %q", text)
			}
		}
		if strings.Contains(out, "exit ") && !strings.HasPrefix(texts[len(texts)-1], "exit ") {
			l.t.Error("it has failed")
		}
	}
	_, before := l.running(mail)

	l.run("a second resource for the guest", func(l vmLab) {
		l.sh("host1", fmt.Sprintf("ha config show >/root/c.hcl; echo '%s' >>/root/c.hcl", strings.Replace(mail.Resource(), `"mail"`, `"copy"`, 1)))
		prints(l, "apply --yes /root/c.hcl", "the definition of mail also has the UUID", "exit ")
	})
	l.run("paused", func(l vmLab) {
		l.sh("host2", "virsh suspend mail")
		l.shows("status", "host2 (paused)", "virsh resume mail")
		prints(l, "check", "mail is paused on host2", "exit 1")
		l.sh("host2", "virsh resume mail")
		l.shows(labtest.Check, "OK")
	})
	l.run("move", func(l vmLab) {
		done := make(chan struct{})
		go func() { defer close(done); l.shows("status", "% of") }()
		prints(l, "resource move mail host3", "mail  migrating to host3: ", "mail  migrated to host3 in ", "paused for", "moved from host2 to host3")
		<-done
		prints(l, "resource ban mail host3", "mail  migrated to host2 in ")
		l.ha("resource clear mail")
		l.undisturbed(mail, "host2", before)
	})
	// The earlier migrations matter: they are still in the history of the target.
	l.run("declined", func(l vmLab) {
		l.sh("host2", stopLibvirt)
		l.shows("status", "mail on host2 cannot migrate")
		prints(l, "resource move mail host3", "mail was not moved and still runs on host2: ", "exit 1")
		l.await("the move is forgotten", func() bool {
			s, err := l.ClusterStatus(l.t.Context())
			return err == nil && len(s.Moves)+len(s.Moved) == 0
		})
		l.ha("resource cleanup mail")
		prints(l, "node standby host2", "host2 is in standby, but", "mail was not moved and still runs on host2: ", "exit 1")
		l.sh("host2", startLibvirt)
		l.ha("resource cleanup --node host2")
		l.shows("is mail started --on host3", "host3")
		l.shows("node online host2")
		l.ha("wait mail started --on host2")
		l.undisturbed(mail, "host2", before)
	})
	l.run("unprepared", func(l vmLab) {
		l.sh("host3", stopLibvirt)
		l.shows("status", "host3 could not start mail")
		prints(l, "resource move mail host3", "mail was not moved and still runs on host2: host3 is unfit: it could not start mail: libvirt", "exit 1")
		l.sh("host3", startLibvirt)
		l.shows(labtest.Check, "OK")
	})
	l.run("a standby that takes longer than its default wait", func(l vmLab) {
		l.configure(strings.Replace(options, "15", "2", 1), nodes+mail.Resource(`migration_pause = "5s"`))
		prints(l, "node standby host2", "mail  migrated to host3 in ", "host2 is in standby")
		l.undisturbed(mail, "host3", before)
	})
	l.run("utilization", func(l vmLab) {
		l.configure(options, nodes+mail.Resource()+wiki.Resource())
		l.shows("explain wiki", "capacity")
		l.undisturbed(mail, "host3", before)
		if config := l.ha("config show"); strings.Count(config, "memory") != 3 {
			l.t.Errorf("the configuration has changed:\n%s", config)
		}
	})
}

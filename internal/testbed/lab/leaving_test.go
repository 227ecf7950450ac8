package lab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// stopDaemons stops daemons in good order, one after the other.
func stopDaemons(t *testing.T, l *lab.Lab, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		labtest.Output(t, l, host, "sh", "-c", lab.SignalDaemon("TERM"))
		awaitNoDaemon(t, l, host)
	}
}

func awaitNoDaemon(t *testing.T, l *lab.Lab, host string) {
	t.Helper()
	labtest.Eventually(t, patience, "the daemon of "+host+" ends", func() bool {
		_, _, err := l.Output(t.Context(), host, "ha", "status")
		return err != nil
	})
}

func startDaemon(t *testing.T, l *lab.Lab, host string) {
	t.Helper()
	labtest.Output(t, l, host, "sh", "-c", "setsid ha daemon </dev/null >>/var/log/ha.log 2>&1 &")
}

// All daemons are stopped one after the other, and the hosts stay up. The last one boots
// alone: it waits, says for whom, and shoots nobody. Then it dies for good, and people make
// the others go on.
func TestLastHostOfAStoppedCluster(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 3, "", powerOfEach([]string{"host1", "host2", "host3"}, nil))
	before := boots(t, l)
	stopDaemons(t, l, "host1", "host2", "host3")
	must(t, l.Crash("host3"))
	must(t, l.Start("host3"))
	labtest.Eventually(t, patience, "host3 says for whom it waits", func() bool {
		stdout, _, err := l.Output(t.Context(), "host3", "ha", "status")
		return err == nil && strings.Contains(stdout, "host1 is up, ha is not running there") && strings.Contains(stdout, "host2 is up, ha is not running there")
	})
	labtest.Holds(t, 15*time.Second, "nobody is shot, and nothing runs", func() bool {
		now := boots(t, l)
		return now["host1"] == before["host1"] && now["host2"] == before["host2"] && len(servers(t, l)) == 0
	})
	must(t, l.Crash("host3"))
	startDaemon(t, l, "host1")
	startDaemon(t, l, "host2")
	var out string
	labtest.Eventually(t, patience, "quorum is forced where most is known", func() bool {
		stdout, stderr, err := l.Output(t.Context(), "host1", "ha", "quorum", "force", "--yes")
		if err != nil && strings.Contains(stderr, "host2 has a newer log than host1") {
			stdout, _, err = l.Output(t.Context(), "host2", "ha", "quorum", "force", "--yes")
		}
		out = stdout
		return err == nil
	})
	if !strings.Contains(out, "excluded: host3") || !strings.Contains(out, "the changes that host3 committed") {
		t.Errorf("ha quorum force says %q", out)
	}
	await(t, l, "the service runs on one of them", func(s *client.Status) bool { return slices.Contains([]string{"host1", "host2"}, lab.ServedBy(s)) })
}

// One command stops all, and any two hosts start the cluster again, without a shot.
func TestStopTheCluster(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 3, "", powerOfEach([]string{"host1", "host2", "host3"}, nil))
	labtest.Output(t, l, "host2", "ha", "cluster", "stop", "--yes")
	for _, host := range l.Nodes() {
		awaitNoDaemon(t, l, host)
	}
	if left := servers(t, l); len(left) > 0 {
		t.Errorf("the service runs on %v", left)
	}
	for _, host := range l.Nodes() {
		must(t, l.Crash(host))
	}
	must(t, l.Start("host1"))
	must(t, l.Start("host3"))
	await(t, l, "two of them serve", func(s *client.Status) bool { return lab.ServedBy(s) != "" })
	must(t, l.Start("host2"))
	before := boots(t, l)
	awaitWhole(t, l)
	if after := boots(t, l); after["host1"] != before["host1"] || after["host3"] != before["host3"] {
		t.Errorf("somebody was shot: %v, %v", before, after)
	}
}

// A cluster is made anew on two of three hosts, and then the third one returns with its old
// state, in which it was the last one left: it does nothing, and the new cluster names it.
func TestHostOfAFormerCluster(t *testing.T) {
	tier.CI(t)
	l := formWith(t, 3, "", powerOfEach([]string{"host1", "host2", "host3"}, nil))
	stopDaemons(t, l, "host1", "host2", "host3")
	must(t, l.Crash("host3"))
	for _, host := range []string{"host1", "host2"} {
		labtest.Output(t, l, host, "sh", "-c", "rm -rf /var/lib/ha/* /etc/ha/*")
	}
	links := func(n int) (flags []string) {
		for link := 1; link <= l.Spec.Links; link++ {
			flags = append(flags, "--link", lab.Address(n, link).String())
		}
		return flags
	}
	labtest.Output(t, l, "host1", append([]string{"ha", "init", "--name", "successor", "--daemon"}, links(1)...)...)
	token := strings.Fields(labtest.Output(t, l, "host1", "ha", "token"))
	join := token[slices.Index(token, "join"):]
	labtest.Output(t, l, "host2", append([]string{"ha", "join", join[1], "--token", join[3], "--daemon"}, links(2)...)...)
	must(t, l.Apply(t.Context(), "cluster \"successor\" {\n}\n"+powerOfEach([]string{"host1", "host2"}, nil)+lab.ServiceConfig(lab.ProcessServer)))
	await(t, l, "the new cluster serves", func(s *client.Status) bool { return lab.ServedBy(s) != "" })
	before := boots(t, l)
	must(t, l.Start("host3"))
	labtest.Eventually(t, patience, "both sides say what is wrong", func() bool {
		old, _, err := l.Output(t.Context(), "host3", "ha", "status")
		now, _, err2 := l.Output(t.Context(), "host1", "ha", "status")
		return err == nil && err2 == nil && strings.Contains(old, "a node of the cluster successor answers") && strings.Contains(now, "takes host1 for a member of another cluster")
	})
	labtest.Holds(t, 15*time.Second, "nobody is shot, and the service runs once", func() bool {
		now := boots(t, l)
		return now["host1"] == before["host1"] && now["host2"] == before["host2"] && len(servers(t, l)) == 1
	})
}

package lab_test

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// host3 becomes a copy of host2 at its own addresses. If it took host2's place, fencing that node
// would switch the wrong machine.
func TestACloneDoesNotReplaceItsOriginal(t *testing.T) {
	tier.CI(t)
	const isClone = "is a clone of host2"
	t.Run("with its own links", func(t *testing.T) { refusesClone(t, `sed -i 's/\.2\([:"]\)/.3\1/g' /etc/ha/node.json`, isClone) })
	t.Run("unchanged", func(t *testing.T) { refusesClone(t, "true", isClone) })
	t.Run("with emptied state", func(t *testing.T) {
		tier.Release(t)
		refusesClone(t, ": >/var/lib/ha/state.db", "none of the addresses of host2")
	})
}

func refusesClone(t *testing.T, adapt, refusal string) {
	l := formWith(t, 3, "", powerOfEach([]string{"host1", "host2", "host3"}, nil))
	stopDaemons(t, l, "host3", "host2")
	const archive = lab.SharedDisk + "/host2.tar"
	labtest.Shell(t, l, "host2", "tar -cPf "+archive+" /etc/ha /var/lib/ha")
	labtest.Shell(t, l, "host3", `rm -r /etc/ha/* /var/lib/ha/*; tar -xPf `+archive+"; "+adapt)
	startDaemon(t, l, "host3")
	labtest.Eventually(t, patience, "the clone is refused", func() bool {
		stdout, stderr, _ := l.Output(t.Context(), "host3", "ha", "status")
		return strings.Contains(stdout+stderr, refusal)
	})
	startDaemon(t, l, "host2")
	labtest.Output(t, l, "host1", "ha", "wait", "host2", "online")
}

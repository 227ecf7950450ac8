package acceptance

import (
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const drbdIsFenced = "ha config show --json | grep -q drbd-fence-by-handler-r0-mirror"

// mirrorLab has followed drbd.md, and host1 is its primary.
type mirrorLab struct{ *trial }

// newMirror edits DRBD's file with a script for sed.
func newMirror(t *testing.T, edit string) mirrorLab {
	service := Service{IsPrimary: drbdIsPrimary, Redundant: drbdRedundant, Logs: []string{"/proc/drbd"}}
	m := mirrorLab{&trial{t: t, lab: onDRBD(t, lab.Spec{}), Service: service}}
	if primary := m.awaitRedundancy(); primary != "host1" {
		t.Fatalf("the cluster has moved the file system to %s", primary)
	}
	for _, host := range m.lab.Nodes() {
		m.on(host, "sed -i '"+edit+"' /etc/drbd.d/r0.res; drbdadm adjust r0; sync")
	}
	return m
}

func (m mirrorLab) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// on runs a script, in which 'eventually' repeats a command until it succeeds.
func (m mirrorLab) on(host, script string) {
	m.t.Helper()
	const functions = `eventually() { for i in $(seq 120); do ! eval "$1" || return 0; sleep 1; done; echo "never: $1"; false; }` + "\n"
	output, err := shell(m.t.Context(), m.lab, host, functions+script)
	m.t.Log(output)
	m.must(err)
}

func TestDRBDWithoutAFencingPolicy(t *testing.T) {
	tier.Release(t)
	m := newMirror(t, `s/fencing [a-z-]*;//; /fence-peer/d`)
	defer m.explainFailure()
	m.on("host1", `eventually "ha check | grep 'no fencing policy for mirror on host1 and host2'"`)

	// Without any handler, the cluster excludes the copy, and admits it again after the resync.
	m.must(m.lab.Cut(lab.Cut{Host: "host1", Link: 2, Direction: lab.Both}))
	m.on("host1", `eventually '`+drbdIsFenced+`'`)
	m.must(m.lab.Heal(""))
	m.awaitRedundancy()

	// Planned moves work, but no failover is promised.
	m.on("host1", `eventually 'ha resource move data host2'`)
	m.on("host2", `eventually 'mountpoint /srv/data'; eventually 'ha resource move data host1'`)
	m.on("host1", `eventually 'mountpoint /srv/data'; ha resource clear data
		eventually "ha status --json | grep 'mirror does not fail over by itself'"
		eventually "ha ready | grep 'If host1 fails now, mirror and data stay down'"
		eventually "ha upgrade check | grep 'blocker: .* no fencing policy'"
		eventually "! `+drbdIsFenced+`"`)

	// The primary confirms a write alone, and its paused daemon cannot report that.
	m.on("host1", `kill -STOP $(pgrep -f '^[^ ]*ha daemon')
		drbdadm disconnect r0
		echo newest >/srv/data/file; sync -f /srv/data`)
	m.must(m.lab.Cut(lab.Cut{Host: "host1", Direction: lab.Both})) // it boots when it is fenced, and is to stay away
	m.must(m.lab.Crash("host1"))
	_, err := m.lab.Await(m.t.Context(), patience, "host1 is fenced", func(s *client.Status) bool { return s.Nodes[0].State == "offline" })
	m.must(err)
	labtest.Holds(t, 30*time.Second, "the stale copy is not promoted", func() bool { return !m.isPrimary(t.Context(), "host2") })

	// The commands of the status and the recipe accept the loss, and end the split brain.
	m.on("host2", `eval "$(ha status | grep -o -m1 'ha resource promote .* --accept-loss') --yes"
		eventually 'mountpoint -q /srv/data'
		test ! -e /srv/data/file
		date >/srv/data/later; sync -f /srv/data`)
	m.must(m.lab.Heal(""))
	m.must(m.lab.Start("host1"))
	m.on("host1", `eventually 'dmesg | grep Split-Brain'
		drbdadm disconnect r0 || true
		drbdadm connect --discard-my-data r0`)
	m.on("host2", "drbdadm disconnect r0 || true; drbdadm connect r0")
	if primary := m.awaitRedundancy(); primary != "host2" {
		t.Errorf("%s is the primary", primary)
	}
}

func TestDRBDResumesAfterItsHandlerHasGivenUp(t *testing.T) {
	tier.Release(t)
	m := newMirror(t, `s/crm-fence-peer.sh/& --timeout 10 --dc-timeout 10/`)
	defer m.explainFailure()
	m.must(m.lab.Blackout("host2"))
	m.on("host1", `eventually 'dmesg | grep "fence-peer helper broken"'
		drbdsetup events2 --now r0 | grep suspended:fencing
		ha quorum force --yes
		eventually 'drbdsetup events2 --now r0 | grep "Primary suspended:no"'
		`+drbdIsFenced+`
		echo alone >/srv/data/file; sync -f /srv/data

		# The handler takes the constraint for its own, as it must for a promotion after a reboot.
		DRBD_RESOURCE=r0 DRBD_MINOR=0 DRBD_PEER=host2 /usr/lib/drbd/crm-fence-peer.sh || test $? = 4`)
}

func TestDRBDSpareWithoutTheHandlersTools(t *testing.T) {
	tier.Release(t)
	m := newMirror(t, "")
	defer m.explainFailure()
	m.on("host2", `mv /usr/sbin/crmadmin /root
		eventually "ha check | grep 'on host2 without its peer: .* needs crmadmin'"
		ha ready >/root/ready || true
		grep 'host2  *unfit' /root/ready
		grep -A1 'If host1 fails' /root/ready | grep 'host2 is unfit'
		if ha node standby --if-safe host1; then false; fi
		mv /root/crmadmin /usr/sbin

		ln -sf /bin/false /usr/sbin/cibadmin
		eventually "ha check | grep 'needs cibadmin, which cannot query this cluster'"
		ln -sf ha /usr/sbin/cibadmin
		eventually 'ha ready >/dev/null'`)
}

func TestDRBDDeviceHeldOpen(t *testing.T) {
	tier.Release(t)
	m := newMirror(t, "")
	defer m.explainFailure()
	m.on("host1", `setsid sleep infinity </dev/drbd0 >/dev/null 2>&1 &
		eventually "ha check | grep 'held open by .sleep'"
		ha resource move data host2 2>&1 | grep 'held open by .sleep'
		mountpoint /srv/data
		ha node standby host1`)
	m.on("host2", `eventually 'mountpoint /srv/data'
		test -z "$(ha events | grep -i 'failed\|timed out')"`)
}

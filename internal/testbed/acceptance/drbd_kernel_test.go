package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The rules of package cluster/volume assume how DRBD 8.4 behaves. This file checks each assumption
// on a real kernel, without a cluster.

// bareDRBDFunctions precede each script. The handler waits until 'answer' gives it an exit code.
const bareDRBDFunctions = `
adm() { drbdadm -c /root/r.res "$@" r; }
state() { drbdsetup events2 --now r | tr '\n' ' '; }
is() { state | grep -q "$1" || { echo "not $1: $(state)"; false; }; }
eventually() { for i in $(seq 600); do ! eval "$1" >/dev/null || return 0; sleep 0.1; done; echo "never: $1: $(state)"; false; }
becomes() { eventually "is '$1'"; }
attach() { adm new-resource; adm new-minor; adm attach; }
answer() { echo $1 >/run/code; mv /run/code /run/answer; eventually 'test ! -e /run/waits'; rm /run/answer; }
handler_waits() { eventually 'test -e /run/waits'; }
handler_never_ran() { test ! -e /run/called || { echo "the handler ran"; false; }; }
write() { echo "$1" | timeout 30 dd of=/dev/drbd0 bs=4k conv=sync,fsync oflag=direct status=none; }
begin_write() { rm -f /run/written; (write "$1" && touch /run/written) >/dev/null 2>&1 & }
is_frozen() { is suspended:fencing; test ! -e /run/written; }
write_completes() { eventually 'test -e /run/written'; }
on_disk() { dd if=/dev/mapper/data bs=4k count=1 iflag=direct status=none | head -n 1; }
`

const bareDRBDFiles = `
cat >/root/r.res <<END
global { usage-count no; }
resource r {
  device minor 0; disk /dev/mapper/data; meta-disk internal;
  floating 10.77.1.1:7789; floating 10.77.1.2:7789;
  net { protocol C; connect-int 1; ping-int 1; ping-timeout 30; timeout 30; ko-count 3; }
  disk { fencing resource-and-stonith; on-io-error detach; }
  handlers { fence-peer "/root/handler"; }
}
END
cat >/root/handler <<'END'
#!/bin/sh
touch /run/called /run/waits
until [ -e /run/answer ]; do sleep 0.1; done
code=$(cat /run/answer)
rm /run/waits
exit $code
END
chmod +x /root/handler
sync
`

// bareDRBD is a whole mirror whose primary is host1.
type bareDRBD struct {
	t   *testing.T
	lab *lab.Lab
}

func newBareDRBD(t *testing.T) bareDRBD {
	Need(t, "drbd-utils", "dmsetup", "udev")
	d := bareDRBD{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, Kernel: labtest.Kernel(t)})}
	for _, host := range d.lab.Nodes() {
		d.on(host, bareDRBDFiles+"modprobe drbd; adm create-md; attach; adm connect")
	}
	d.on("host1", "becomes replication:Established; adm new-current-uuid --clear-bitmap; becomes peer-disk:UpToDate; adm primary; write old")
	return d
}

func (d bareDRBD) on(host, script string) {
	d.t.Helper()
	labtest.Shell(d.t, d.lab, host, bareDRBDFunctions+script)
}

func (d bareDRBD) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d bareDRBD) cut() { d.must(d.lab.Cut(lab.Cut{Host: "host2", Direction: lab.Both})) }

// freeze cuts the link, and leaves a write and the handler waiting on host1.
func (d bareDRBD) freeze() {
	d.cut()
	d.on("host1", "begin_write new; handler_waits; is_frozen")
}

func (d bareDRBD) reboot(host string) {
	d.must(d.lab.Crash(host))
	d.must(d.lab.Start(host))
	d.on(host, "modprobe drbd; attach")
}

var drbdAssumptions = map[string]func(bareDRBD){
	"a forced disconnect works while the handler waits, and exit code 4 thaws": func(d bareDRBD) {
		d.freeze()
		d.on("host1", `timeout 10 drbdadm -c /root/r.res disconnect --force r
			is connection:StandAlone; is_frozen
			answer 4; write_completes; is peer-disk:Outdated`)
	},
	"exit code 1 changes nothing, and resume-io thaws": func(d bareDRBD) {
		d.freeze()
		d.on("host1", `adm disconnect --force; answer 1; is_frozen
			adm resume-io; write_completes; is peer-disk:DUnknown`)
		d.must(d.lab.Heal(""))
		d.on("host1", "adm connect; becomes 'replication:Established peer-disk:UpToDate'")
		d.on("host2", `test "$(on_disk)" = new`)
	},
	"a reconnection thaws while the handler waits": func(d bareDRBD) {
		d.freeze()
		d.must(d.lab.Heal(""))
		d.on("host1", "write_completes; becomes 'replication:Established peer-disk:UpToDate'; answer 1; is suspended:no")
		d.on("host2", `test "$(on_disk)" = new`)
	},
	"a forced disconnect of a connected primary freezes it": func(d bareDRBD) {
		d.on("host1", "adm disconnect --force; begin_write new; handler_waits; is_frozen; answer 4; write_completes")
		d.on("host2", "becomes connection:Connecting; is ' disk:UpToDate'")
	},
	"no handler runs after a graceful disconnect": func(d bareDRBD) {
		d.on("host2", "adm disconnect; is ' disk:Outdated'")
		d.on("host1", "becomes connection:Connecting; write new; handler_never_ran")
	},
	"no handler runs after the peer is taken down": func(d bareDRBD) {
		d.on("host2", "adm down")
		d.on("host1", "becomes connection:Connecting; write new; handler_never_ran")
	},
	"no handler runs after the peer's disk fails": func(d bareDRBD) {
		d.must(d.lab.FailDataDisk(d.t.Context(), "host2"))
		d.on("host1", "write new; becomes peer-disk:Diskless; write newer; handler_never_ran")
	},
	"no handler runs after the primary's disk fails": func(d bareDRBD) {
		d.must(d.lab.FailDataDisk(d.t.Context(), "host1"))
		d.on("host1", "write new; becomes ' disk:Diskless'; write newer; handler_never_ran")
		d.on("host2", `test "$(on_disk)" = newer`)
	},
	"no handler runs if the connection breaks during a resync": func(d bareDRBD) {
		d.on("host2", "adm invalidate")
		d.on("host1", "becomes replication:SyncSource")
		d.cut()
		d.on("host1", "becomes connection:Connecting; write new; handler_never_ran")
	},
	"meeting a rebooted peer completes the frozen writes": func(d bareDRBD) {
		d.freeze()
		d.reboot("host2")
		d.must(d.lab.Heal(""))
		d.on("host2", "adm connect")
		d.on("host1", "write_completes; test -e /run/waits")
		// The write has reached the peer by a resync, and so only after it was acknowledged.
		d.on("host1", `eventually 'dmesg | grep "Began resync as SyncSource (will sync [1-9]"'`)
	},
	"a flag on the disk lets a copy be promoted without the handler": func(d bareDRBD) {
		d.freeze()
		d.on("host1", "adm disconnect --force; answer 4; write_completes")
		d.reboot("host1")
		d.on("host1", "is ' disk:UpToDate'; adm primary; handler_never_ran")
	},
	"a stale copy becomes UpToDate when it connects to a peer without a disk": func(d bareDRBD) {
		d.freeze()
		d.on("host1", "adm disconnect --force; answer 4; write_completes; adm secondary; adm down; adm new-resource; adm new-minor")
		d.reboot("host2")
		d.must(d.lab.Heal(""))
		d.on("host1", "adm connect")
		d.on("host2", `is ' disk:Consistent'; adm connect; becomes ' disk:UpToDate'; test "$(on_disk)" = old`)
	},
	"a promotion calls the handler, and blocks a disconnect meanwhile": func(d bareDRBD) {
		d.must(d.lab.Crash("host1"))
		d.on("host2", `becomes connection:Connecting
			adm primary & handler_waits
			is role:Secondary
			(adm disconnect --force; touch /run/disconnected) &
			sleep 2; test ! -e /run/disconnected
			answer 4; wait; is role:Primary; write new`)
	},
	"a forced disconnect frees a primary whose peer's disk hangs": func(d bareDRBD) {
		d.must(d.lab.HangDataDisk(d.t.Context(), "host2"))
		d.on("host1", `begin_write new; eventually 'grep -q " ap:1" /proc/drbd'
			timeout 10 drbdadm -c /root/r.res disconnect --force r
			handler_waits; answer 4; write_completes`)
		d.on("host2", "timeout 5 drbdsetup events2 --now r")
	},
	"writes stay frozen if the resource file is gone": func(d bareDRBD) {
		d.on("host1", "rm /root/r.res")
		d.cut()
		d.on("host1", `begin_write new; eventually 'dmesg | grep "fence-peer helper broken"'; is_frozen`)
	},
	"exit code 4 is ignored after a later connection": func(d bareDRBD) {
		d.freeze()
		d.must(d.lab.Heal(""))
		d.on("host1", `write_completes; becomes 'replication:Established peer-disk:UpToDate'
			sed -i 's|"/root/handler"|"false"|' /root/r.res`)
		d.cut()
		d.on("host1", `begin_write newer; becomes suspended:fencing
			answer 4; eventually 'dmesg | grep "Ignoring fence-peer exit code"'; is_frozen`)
	},
	"the ID of a copy survives its use": func(d bareDRBD) {
		d.on("host2", `meta() { drbdmeta 0 v08 /dev/mapper/data internal "$@"; }
			adm down; meta write-dev-uuid 0123456789ABCDEF
			attach; adm connect; becomes 'replication:Established'; adm down
			test "$(meta read-dev-uuid)" = 0123456789ABCDEF`)
	},
}

func TestDRBDBehavesAsVolumesAssume(t *testing.T) {
	tier.Release(t)
	for name, check := range drbdAssumptions {
		t.Run(name, func(t *testing.T) { check(newBareDRBD(t)) })
	}
}

package install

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

// services are one of each kind: a mount, a child of the daemon, a unit, and what an agent leaves running.
const services = `
resource "data" { agent = "systemd:srv-data.mount" }
resource "worker" {
  agent  = "ha:process"
  params = { command = "/bin/sleep infinity" }
}
resource "shop" {
  agent = "systemd:shop"
  op "start" { timeout = "5min" }
  op "monitor" { interval = "10s" }
}
resource "guest" { agent = "ocf:test:guest" }
group "stack" { members = ["data", "worker", "shop", "guest"] }
`

const limit = 90 * time.Second

// hosts is a cluster that was installed from the package.
type hosts struct {
	*testing.T
	lab    *lab.Lab
	deb    string
	active string // runs the services
}

func TestPackageUnderSystemd(t *testing.T) {
	tier.CI(t)
	need(t, "dpkg")
	need(t, "/usr/lib/ocf/resource.d/heartbeat/Dummy")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1})
	h := &hosts{T: t, lab: l, deb: labtest.Share(t, l, labtest.Package(t, "deb"))}
	prepare := labtest.Share(t, l, "testdata/services.sh")
	for _, node := range l.Nodes() {
		// Hosts see the machine's files, which may include another version's manual.
		labtest.Shell(t, l, node, "rm -rf /usr/sbin/ha /usr/share/doc/linux-ha; dpkg --no-triggers -i "+h.deb+"; "+prepare)
	}
	h.must(l.Form(t.Context(), "patient"))
	h.must(l.Apply(t.Context(), l.BaseConfig("patient")+services))
	h.awaitServices("")
	for _, step := range []struct {
		name string
		play func()
	}{
		{"limits", h.limits},
		{"a new daemon leaves services alone", h.newDaemon},
		{"restart while a unit starts", h.restartWhileStarting},
		{"restart together with a slow unit", h.restartTogether},
		{"damaged program", h.damagedProgram},
		{"stop during a reload", h.stopDuringReload},
		{"stop during a restart", h.stopDuringRestart},
		{"reboot", h.reboot},
		{"removal while the daemon may not be stopped", h.refusedRemoval},
		{"removal", h.removal},
		{"power off", h.powerOff},
	} {
		if !t.Run(step.name, func(t *testing.T) { h.T = t; step.play() }) {
			return
		}
	}
}

func (h *hosts) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *hosts) sh(script string) string {
	h.Helper()
	return labtest.Shell(h.T, h.lab, h.active, script)
}

func (h *hosts) until(condition string) {
	h.Helper()
	labtest.Output(h.T, h.lab, h.active, "timeout", "90", "sh", "-c", "until "+condition+"; do sleep 0.1; done")
}

// awaitServices waits until they run on another node than the given one. No node may
// have been fenced, and no operation may have failed.
func (h *hosts) awaitServices(not string) {
	h.Helper()
	status, err := h.lab.Await(h.Context(), limit, "the services run", func(s *client.Status) bool {
		h.active = lab.PlaceOf(s, "guest")
		return h.active != "" && h.active != not
	})
	h.must(err)
	if fenced := h.sh("ha fence history --json"); strings.Contains(fenced, "host") || len(status.Failures) > 0 {
		h.Fatalf("fenced: %s\nfailed: %+v", fenced, status.Failures)
	}
}

func (h *hosts) awaitAllOnline() {
	h.Helper()
	_, err := h.lab.Await(h.Context(), limit, "all are online", h.lab.AllOnline)
	h.must(err)
}

func (h *hosts) limits() {
	ours := h.sh("cat /proc/$(cat /run/guest.pid)/limits")
	if usual := h.sh("cat /proc/$(systemctl show -P MainPID libvirtd)/limits"); ours != usual {
		h.Errorf("an agent's service has\n%s\nand a unit\n%s", ours, usual)
	}
	has(h.T, h.sh("systemctl show -p TasksMax -p FragmentPath ha; systemctl show -p Restart shop"), "TasksMax=infinity", "/lib/systemd/system/ha.service", "Restart=no")
	if said := h.sh("systemd-analyze verify --man=no ha.service 2>&1"); strings.Contains(said, "ha.service") {
		h.Error(said)
	}
}

func (h *hosts) newDaemon() {
	const processes, lives = "pgrep -f 'sleep infinit[y]'", "journalctl -u ha | grep -c 'this node takes part'"
	before := h.sh(processes)
	for _, command := range []string{"systemctl restart ha", "systemctl try-restart ha", "systemctl reload ha", "dpkg --no-triggers -i " + h.deb} {
		lived := h.sh(lives)
		h.sh(command)
		h.until("[ $(" + lives + ") -gt " + lived + " ]")
		h.sh("ha upgrade wait; [ /proc/$(systemctl show -P MainPID ha)/exe -ef /usr/sbin/ha ]")
		if after := h.sh(processes); after != before {
			h.Fatalf("%s: processes were %q, and are %q", command, before, after)
		}
	}
}

func (h *hosts) restartWhileStarting() {
	h.sh("touch /srv/shared/slow; systemctl kill shop")
	h.until("systemctl is-active shop | grep -q activating")
	h.sh("timeout 25 systemctl restart ha; rm /srv/shared/slow")
	h.until("[ -e /run/guest.pid ] && systemctl show -p Before shop | grep -q linux-ha-units.target")
	h.sh("ha resource cleanup; ha upgrade wait")
	h.awaitServices("")
}

// restartTogether checks that the daemon is back while the unit is still starting.
func (h *hosts) restartTogether() {
	const invocation = "$(systemctl show -P InvocationID ha)"
	for _, units := range []string{"shop ha", "ha shop"} {
		before := h.sh("echo " + invocation)
		h.sh("touch /srv/shared/slow; systemctl --no-block restart " + units)
		h.until("systemctl is-active shop | grep -q activating")
		h.until("[ '" + before + "' != \"" + invocation + "\" ] && systemctl is-active ha")
		h.sh("rm /srv/shared/slow")
		h.until("systemctl is-active shop && [ -e /run/guest.pid ]")
		h.sh("ha upgrade wait; ha resource cleanup; ha wait")
		h.awaitServices("")
	}
}

func (h *hosts) damagedProgram() {
	node := h.active
	h.sh("mv /usr/sbin/ha /usr/sbin/whole; install /bin/false /usr/sbin/ha; systemctl reload ha")
	h.until("journalctl -u ha -p err | grep -q '/usr/sbin/ha does not run'")
	if errors := h.sh("whole status; journalctl -u ha -p err"); strings.Contains(errors, "level=INFO") {
		h.Errorf("the journal takes too much for errors:\n%s", errors)
	}
	h.sh("systemctl restart ha || true; mv /usr/sbin/whole /usr/sbin/ha; systemctl start ha")
	h.awaitServices(node)
	h.awaitAllOnline()
}

func (h *hosts) stopDuringReload() {
	node := h.active
	// The program itself gives the order, when the daemon asks it for its version.
	h.sh(`mv /usr/sbin/ha /usr/sbin/whole; install /dev/stdin /usr/sbin/ha <<-'END'
		#!/bin/sh
		systemctl --no-block stop ha
		until systemctl is-active ha | grep -q deactivating; do sleep 0.1; done
		mv /usr/sbin/whole /usr/sbin/ha; exec ha "$@"
		END
		systemctl --no-block reload ha`)
	h.until("systemctl is-active ha | grep -q inactive")
	h.awaitServices(node)
	labtest.Shell(h.T, h.lab, node, "systemctl start ha")
	h.awaitAllOnline()
}

func (h *hosts) stopDuringRestart() {
	// The program holds the restart up: in the old daemon, which has seen the restart job and
	// asks for the version, or as the new daemon, before that handles signals.
	for _, held := range []string{"version --json", "daemon"} {
		node := h.active
		h.sh(`mv /usr/sbin/ha /usr/sbin/whole; install /dev/stdin /usr/sbin/ha <<-'END'
			#!/bin/sh
			if [ "$*" = "` + held + `" ]; then
				mv /usr/sbin/whole /usr/sbin/ha
				until systemctl list-jobs | grep -q 'ha.service *stop'; do sleep 0.1; done
				exec /usr/sbin/ha "$@"
			fi
			exec /usr/sbin/whole "$@"
			END
			systemctl --no-block restart ha`)
		h.until("[ ! -e /usr/sbin/whole ]")
		if left := h.sh("systemctl stop ha; find /run -maxdepth 1 -name guest.pid; systemctl is-active shop srv-data.mount | grep -x active || true"); left != "" {
			h.Fatalf("held at %q: still running after the stop:\n%s", held, left)
		}
		h.awaitServices(node)
		labtest.Shell(h.T, h.lab, node, "systemctl start ha")
		h.awaitAllOnline()
	}
}

// shutDown checks that the cluster stops its services in its own order, and before what they need.
func (h *hosts) shutDown(verb string, done func(lab.HostStatus) bool) {
	node := h.active
	h.sh("rm -f /srv/shared/notes; systemctl --no-block " + verb)
	labtest.Eventually(h.T, limit, verb+" has ended", func() bool {
		status, err := h.lab.Status()
		h.must(err)
		return slices.ContainsFunc(status.Hosts, func(s lab.HostStatus) bool { return s.Name == node && done(s) })
	})
	h.awaitServices(node)
	stopped := strings.Fields(h.sh("grep " + node + " /srv/shared/notes | cut -d' ' -f2"))
	if len(stopped) != 4 || stopped[0] != "guest" || stopped[1] != "shop" {
		h.Errorf("stopped %v, want guest, shop, and then libvirtd and blk-availability", stopped)
	}
}

func (h *hosts) reboot() {
	h.shutDown("reboot", func(s lab.HostStatus) bool { return s.Boots == 2 })
	h.awaitAllOnline()
}

func (h *hosts) powerOff() {
	h.shutDown("poweroff", func(s lab.HostStatus) bool { return s.State == "off" })
}

func (h *hosts) refusedRemoval() {
	const state = "systemctl show -p MainPID -p UnitFileState ha; cat /run/guest.pid; dpkg-query -Wf '${db:Status-Status}' linux-ha; ha --version"
	before := h.sh(state)
	has(h.T, h.sh(`printf '#!/bin/sh\nexit 101\n' | install /dev/stdin /usr/sbin/policy-rc.d
		dpkg --no-triggers --remove linux-ha 2>&1 || echo refused; rm /usr/sbin/policy-rc.d`), "systemctl stop ha", "refused")
	if after := h.sh(state); after != before {
		h.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

func (h *hosts) removal() {
	left := h.sh(`[ -s /etc/systemd/system/shop.service.d/50-linux-ha-exclusive.conf ]
		dpkg -L linux-ha | grep -w _*ha >/tmp/files; dpkg --no-triggers --purge linux-ha >&2
		[ -s /etc/ha/node.json ]; [ -s /var/lib/ha/cluster.hcl ]
		find /etc/systemd -name 'ha.*' -o -name '*linux-ha*'; ls -d $(cat /tmp/files) || true; pgrep -x ha || true`)
	if left != "" {
		h.Errorf("left: %s", left)
	}
	node := h.active
	h.awaitServices(node)
	has(h.T, labtest.Shell(h.T, h.lab, node, "dpkg --no-triggers -i "+h.deb+"; systemctl enable --now ha"), "this host is a node")
	h.awaitAllOnline()
}

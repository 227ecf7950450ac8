package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// admin works at a cluster of two hosts.
type admin struct{ trial }

func newAdmin(t *testing.T) *admin {
	a := &admin{trial{t: t, lab: labtest.Up(t, twoHosts)}}
	if err := a.lab.Form(t.Context(), "patient"); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *admin) apply(resources string) {
	a.t.Helper()
	if err := a.lab.Apply(a.t.Context(), a.lab.BaseConfig("patient")+resources); err != nil {
		a.t.Fatal(err)
	}
}

const withTools = "PATH=/run/ha/sbin:$PATH; exec 2>&1; "

func (a *admin) types(host, commands string) string {
	a.t.Helper()
	return labtest.Output(a.t, a.lab, host, "bash", "-ec", withTools+commands)
}

// sees repeats commands on the first host until they print something.
func (a *admin) sees(commands, want string) {
	a.t.Helper()
	a.await(commands+" prints "+want, func() error {
		if got := a.types("host1", commands+" || true"); !strings.Contains(got, want) {
			return fmt.Errorf("it prints:\n%s", got)
		}
		return nil
	})
}

// notingAgent is ocf:pacemaker:Stateful, and notes how it is called.
const notingAgent = `mkdir -p /usr/lib/ocf/resource.d/test; cd /usr/lib/ocf/resource.d/test
cat >noting <<'END'
#!/bin/sh
case $1 in
start | stop | promote | demote | reload*) printf '%s ' "$1/$OCF_RESKEY_CRM_meta_master_max" >>/run/calls ;;
notify) printf '%s ' "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation" >>/run/told ;;
esac
exec /usr/lib/ocf/resource.d/pacemaker/Stateful "$@"
END
chmod +x noting`

func TestLifeOfAPromotableClone(t *testing.T) {
	tier.CI(t)
	Need(t, "pacemaker-resource-agents")
	t.Parallel()
	a := newAdmin(t)
	defer a.explainFailure()
	for _, node := range a.lab.Nodes() {
		a.types(node, notingAgent)
	}
	configure := func(params string) {
		a.apply(`
resource "state" {
  agent  = "ocf:test:noting"
  params = { ` + params + ` }
}
clone "db" {
  resource   = "state"
  promotable = true
  meta       = { notify = true }
}`)
	}
	// called waits for exactly these calls on host1 since the last ones.
	called := func(want string) {
		t.Helper()
		a.sees(`echo "[$(cat /run/calls)]"`, "["+want+" ]")
		a.sees(`echo "[$(crm_simulate -LS | sed 1,/Summary/d)]"`, "[]")
		a.types("host1", `[ "$(cat /run/calls)" = "`+want+` " ]; : >/run/calls`)
	}
	configure(`state = "/run/state", envfile = "/run/a"`)
	a.sees("ha status", "(promoted)")
	a.sees("crm_master -r state -l reboot -N host1 -G && crm_master -r state -l reboot -N host2 -G && echo both", "both")
	a.types("host1", "ha resource move db host2")
	a.sees("tail -c 13 /run/told", "post-promote")
	a.types("host1", ": >/run/calls; : >/run/told; ha resource move db")
	called("promote/1")
	a.sees("cat /run/told", "pre-demote post-demote pre-promote post-promote ")

	// Each change of a parameter that can be reloaded leaves the primary as it is, also
	// under a new daemon.
	configure(`state = "/run/state", envfile = "/run/b"`)
	called("reload-agent/1")
	a.types("host1", "kill -HUP $(pgrep -f 'ha daemon$')")
	a.sees("grep -c 'this node takes part' /var/log/ha.log", "2")
	a.sees("crm_mon -1", "Online: [ host1 host2 ]")
	configure(`state = "/run/state", envfile = "/run/c"`)
	called("reload-agent/1")

	// The score that the demotion sets interrupts the restart, which goes on all the same.
	a.types("host1", "ha node standby host2")
	configure(`state = "/run/./state", envfile = "/run/c"`)
	called("demote/1 stop/1 start/1 promote/1")

	a.types("host1", "crm_master -r state -l reboot -v -1")
	called("demote/1 promote/1") // the agent's demotion sets a new score
	a.types("host1", "crm_resource --ban --promoted -r db -N host1")
	called("demote/1")
	a.sees("ha status", "no instance of state is promoted")
	a.sees("ha explain db --scores", "not promoted: cli-ban-db-on-host1 forbids it on host1")
	a.types("host1", "crm_resource --clear -r db")
	called("promote/1")

	a.apply("")
	called("demote/1 stop/1")
}

// What ping, SysInfo and HealthCPU say of a node decides where a service runs.
func TestAttributesOfNodes(t *testing.T) {
	tier.Release(t)
	Need(t, "pacemaker-resource-agents", "iputils-ping", "procps")
	t.Parallel()
	a := newAdmin(t)
	defer a.explainFailure()
	watcher := func(agent, params string) string {
		return fmt.Sprintf(`
resource %[1]q {
  agent  = "ocf:pacemaker:%[1]s"
  params = { %[2]s }
  meta   = { allow_unhealthy_nodes = true }
  op "monitor" { interval = "2s" }
}
clone "all-%[1]s" { resource = %[1]q }
`, agent, params)
	}
	for _, node := range a.lab.Nodes() {
		a.types(node, "mkdir /srv/disk; mount -t tmpfs -o size=20M disk /srv/disk")
	}
	resources := watcher("ping", `host_list = "10.77.1.254", dampen = "1s", attempts = 1, timeout = 1`) +
		watcher("SysInfo", `disks = "/srv/disk", disk_unit = "M", min_disk_free = "10M"`) + `
resource "service" { agent = "ocf:pacemaker:Dummy" }
location "connected" {
  resource = "service"
  rule "no-ping" {
    when  = "not_defined attr.pingd or attr.pingd lt 1"
    score = -infinity
  }
}`
	a.apply(resources)
	a.types("host1", "crm_attribute -n node-health-strategy -v migrate-on-red")
	const where = "crm_resource --locate -r service"
	for _, cut := range [][2]string{{"host2", "host1"}, {"host1", "host2"}} {
		if err := a.lab.Cut(lab.Cut{Host: cut[0], Peer: lab.Client, Direction: lab.Both}); err != nil {
			t.Fatal(err)
		}
		a.sees(where, "running on: "+cut[1])
		if err := a.lab.Heal(""); err != nil {
			t.Fatal(err)
		}
	}
	a.types("host2", "head -c 15M /dev/zero >/srv/disk/full")
	a.sees(where, "running on: host1")
	a.apply(resources + watcher("HealthCPU", "red_limit = 101, yellow_limit = 102")) // no processor is that idle
	a.types("host1", "crm_attribute -n node-health-strategy -v migrate-on-red")
	a.sees(where, "NOT running")
	a.sees("ha explain service", "health")
}

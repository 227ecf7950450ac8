package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// packageOf builds a deb of this source with another version number.
func packageOf(t *testing.T, version string) string {
	dir := t.TempDir()
	run(t, "env", "CGO_ENABLED=0", "go", "build", "-ldflags=-s -w -X linuxha/internal/cli.Version="+version, "-o", dir+"/ha", "linuxha/cmd/ha")
	run(t, "../../../packaging/build", dir+"/ha", dir, "deb")
	made, _ := filepath.Glob(dir + "/*.deb")
	return made[0]
}

func TestAnsibleRole(t *testing.T) {
	tier.Release(t)
	need(t, "ansible-playbook")
	older, newer := labtest.Package(t, "deb"), packageOf(t, "99.0.0")
	l, dir := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t.TempDir()
	inventory := "[linux_ha]\n"
	for i, node := range l.Nodes() {
		labtest.Shell(t, l, node, "rm -rf /usr/sbin/ha /usr/share/doc/linux-ha; echo no-triggers >/etc/dpkg/dpkg.cfg.d/fast")
		inventory += fmt.Sprintf("%s linux_ha_links=\"['10.77.1.%d']\"\n", node, i+1)
	}
	for name, text := range map[string]string{
		"inventory": inventory,
		// This takes the place of ssh, whose last two arguments are the host and the command.
		"ssh": fmt.Sprintf("#!/bin/sh\nshift $(($# - 2))\nexec %s lab exec --name %s \"$1\" -- sh -c \"$2\"\n", labtest.Binary(t), l.Spec.Name),
		"cluster.hcl": l.BaseConfig("patient") + `
			variable "command" {}
			resource "job" {
			  agent  = "ha:process"
			  params = { command = var.command }
			}`,
	} {
		if err := os.WriteFile(dir+"/"+name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("ANSIBLE_HOME", dir)
	t.Setenv("ANSIBLE_SSH_EXECUTABLE", dir+"/ssh")
	t.Setenv("ANSIBLE_SSH_TRANSFER_METHOD", "piped")
	t.Setenv("ANSIBLE_PIPELINING", "true")
	t.Setenv("LC_ALL", "C.UTF-8")
	name := regexp.MustCompile(`cluster "(.*?)"`).FindStringSubmatch(l.BaseConfig("patient"))[1]
	play := func(deb string, args ...string) (string, error) {
		variables := fmt.Sprintf(`{"ansible_become": false, "ansible_python_interpreter": "/usr/bin/python3", "linux_ha_package": %q,
			"linux_ha_cluster": %q, "linux_ha_config": %q, "linux_ha_variables": {"command": "sleep 86400"}}`, deb, name, dir+"/cluster.hcl")
		out, err := exec.Command("ansible-playbook", append([]string{"-i", dir + "/inventory", "-e", variables, "../../../contrib/ansible/site.yml"}, args...)...).CombinedOutput()
		return string(out), err
	}
	succeed := func(deb string, unchangedHosts int) {
		t.Helper()
		if out, err := play(deb); err != nil || strings.Count(out, "changed=0") != unchangedHosts {
			t.Fatalf("%v; want %d unchanged hosts:\n%s", err, unchangedHosts, out)
		}
	}

	if out, err := play(older, "--limit", "host2"); err == nil || !strings.Contains(out, "on all hosts of the group") {
		t.Fatalf("one blank host must not create a cluster: %v\n%s", err, out)
	}
	succeed(older, 0)
	for _, node := range l.Nodes() {
		if journal := labtest.Shell(t, l, node, "journalctl | grep 'Invoked with'"); strings.Contains(journal, "ha1-") {
			t.Errorf("the journal of %s has a join token:\n%s", node, journal)
		}
	}
	labtest.Shell(t, l, "host1", "ha wait job started; PATH=/usr/bin:/bin ha node list | grep 'host2 *online'")
	job := func() (pids string) {
		for _, node := range l.Nodes() {
			pids += node + labtest.Shell(t, l, node, "pgrep -fx '[^ ]*sleep 86400' || true")
		}
		return pids
	}
	before := job()
	succeed(older, 2)
	succeed(newer, 0)
	if versions := labtest.Shell(t, l, "host1", "ha node list --json"); strings.Count(versions, `"99.0.0"`) != 2 || job() != before || before == "host1host2" {
		t.Errorf("the job was %s and is %s; the nodes:\n%s", before, job(), versions)
	}
}

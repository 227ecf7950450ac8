package lab_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// vmPatience is generous, because software emulation on a busy machine is slow.
const vmPatience = 3 * time.Minute

// vmLab is a cluster of hosts with libvirt under systemd.
type vmLab struct {
	*lab.Lab
	t testing.TB
}

func upWithLibvirt(t testing.TB, nodes int) vmLab {
	labtest.NeedPrograms(t, lab.VMPrograms...)
	l := vmLab{labtest.UpWithSystemd(t, lab.Spec{Nodes: nodes, Links: 1}), t}
	for _, host := range l.Nodes() {
		l.must(l.ConfigureLibvirt(t.Context(), host))
		l.sh(host, "systemctl enable --now libvirtd")
	}
	for _, host := range l.Nodes() {
		l.sh(host, "virsh domcapabilities; sync") // libvirt examines QEMU once, which takes seconds
	}
	l.must(l.Form(t.Context(), "patient"))
	return l
}

// run runs a subtest, and shows the cluster's view if it fails.
func (l vmLab) run(name string, test func(vmLab)) bool {
	return l.t.(*testing.T).Run(name, func(t *testing.T) {
		defer func() {
			if t.Failed() {
				out, _, _ := l.Output(context.Background(), "host1", "sh", "-c", "ha status; ha events | tail -30")
				t.Log(out)
			}
		}()
		test(vmLab{l.Lab, t})
	})
}

func (l vmLab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l vmLab) sh(host, script string) string {
	l.t.Helper()
	return labtest.Shell(l.t, l.Lab, host, script)
}

// ha runs a command on host1, and returns its output and any exit code but 0.
func (l vmLab) ha(args string) string {
	l.t.Helper()
	return l.sh("host1", "ha "+args+" 2>&1 || echo exit $?")
}

// shows waits until a command's output has all the texts, and logs it.
func (l vmLab) shows(args string, texts ...string) {
	l.t.Helper()
	var out string
	defer func() { l.t.Helper(); l.t.Logf("# ha %s\n%s", args, out) }()
	l.await(fmt.Sprintf("'ha %s' shows %q", args, texts), func() bool {
		out = l.ha(args)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return false
			}
		}
		return true
	})
}

func (l vmLab) await(what string, condition func() bool) {
	l.t.Helper()
	for deadline := time.Now().Add(vmPatience); !condition(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			l.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func (l vmLab) newVM(name string) *lab.VM {
	l.t.Helper()
	v, err := l.NewVM(l.t.Context(), name)
	l.must(err)
	return v
}

// configure applies resources, with more options for the cluster block.
func (l vmLab) configure(options, resources string) {
	l.t.Helper()
	base := strings.Replace(l.BaseConfig("patient"), "{\n", "{\n  "+options+"\n", 1)
	l.must(l.Apply(l.t.Context(), base+resources))
}

// disk fails the test if the guest has ever had two writers.
func (l vmLab) disk(v *lab.VM) lab.VMDisk {
	l.t.Helper()
	d, err := v.Disk()
	l.must(err)
	if d.Conflict {
		l.t.Fatalf("%s has had two writers: %+v", v.Name, d)
	}
	return d
}

func qemuOf(v *lab.VM) string { return fmt.Sprintf("pgrep -f '^/usr/bin/qemu.* guest=%s,'", v.Name) }

// processes returns the hosts on which the guest has a process.
func (l vmLab) processes(v *lab.VM) (hosts []string) {
	for _, host := range l.Nodes() {
		if _, err := l.Shell(l.t.Context(), host, qemuOf(v)); err == nil {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// running waits until the cluster is idle, and the guest writes from its only process, on the host
// where the cluster shows it.
func (l vmLab) running(v *lab.VM) (host string, d lab.VMDisk) {
	l.t.Helper()
	l.await(v.Name+" runs on one host", func() bool {
		before := l.disk(v)
		l.Shell(l.t.Context(), "host1", "ha wait --timeout 20s") // it also fails after a recovery
		s, err := l.Await(l.t.Context(), time.Second, "all nodes are online", func(s *client.Status) bool { return len(s.Nodes) > 0 })
		if err != nil {
			return false
		}
		host, d = lab.PlaceOf(s, v.Name), l.disk(v)
		hosts := l.processes(v)
		return len(hosts) == 1 && hosts[0] == host && l.disk(v).Ticks > max(d.Ticks, before.Ticks)
	})
	return host, d
}

// undisturbed checks that the guest runs on a host, and has not booted since it wrote before.
func (l vmLab) undisturbed(v *lab.VM, host string, before lab.VMDisk) {
	l.t.Helper()
	if now, d := l.running(v); now != host || d.Boots != before.Boots {
		l.t.Fatalf("%s runs on %s after %d boots; want %s and %d", v.Name, now, d.Boots, host, before.Boots)
	}
}

// restarted waits until the guest has booted again, and returns where.
func (l vmLab) restarted(v *lab.VM, before lab.VMDisk) string {
	l.t.Helper()
	l.await(v.Name+" boots again", func() bool { return l.disk(v).Boots > before.Boots })
	host, _ := l.running(v)
	return host
}

// stop has the cluster stop a guest, and checks that no process is left once that is on record.
func (l vmLab) stop(v *lab.VM) {
	l.t.Helper()
	stops := func() int { return strings.Count(l.ha("events"), v.Name+" stopped on") }
	before := stops()
	l.ha("resource stop " + v.Name)
	l.await(v.Name+" is stopped", func() bool { return stops() > before })
	if hosts := l.processes(v); hosts != nil {
		l.t.Fatalf("%s is stopped, but has a process on %v", v.Name, hosts)
	}
}

// reset removes what a test has left, and returns the guest's host and another one.
func (l vmLab) reset(v *lab.VM) (host, other string, d lab.VMDisk) {
	l.t.Helper()
	_, err := l.Await(l.t.Context(), vmPatience, "all nodes are online", l.AllOnline)
	l.must(err)
	l.running(v)
	l.ha("resource cleanup " + v.Name)
	host, d = l.running(v)
	if other = "host2"; host == other {
		other = "host3"
	}
	return host, other, d
}

func (l vmLab) fencings() (n int) {
	for _, host := range l.Nodes() {
		s, err := l.HostStatus(host)
		l.must(err)
		n += s.Fenced
	}
	return n
}

const (
	stopLibvirt  = "systemctl stop 'libvirtd*.socket' libvirtd.service"
	startLibvirt = "systemctl reset-failed; systemctl start libvirtd; virsh list"
)

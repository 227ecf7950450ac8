package lab_test

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// begin runs a script on a host, and sends what it wrote once it has ended.
func begin(t *testing.T, l *lab.Lab, host, script string) chan string {
	ended := make(chan string, 1)
	go func() {
		stdout, stderr, _ := l.Output(t.Context(), host, "sh", "-c", script)
		ended <- stdout + stderr
	}()
	return ended
}

// hangsUntilHealed checks that the script does not end before Heal, and does end then.
func hangsUntilHealed(t *testing.T, l *lab.Lab, ended chan string) {
	t.Helper()
	labtest.Holds(t, 500*time.Millisecond, "it hangs", func() bool { return len(ended) == 0 })
	must(t, l.Heal(""))
	labtest.Eventually(t, patience, "it ends", func() bool { return len(ended) == 1 })
}

func TestDiskAndLogFaults(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, HostFaults: true})
	const syncState = "dd if=/dev/zero of=/var/lib/ha/file count=1 conv=fdatasync status=none"

	must(t, l.Inject("host1", lab.Fault{Kind: lab.SlowDisk, Time: 500 * time.Millisecond}))
	start := time.Now()
	if said := <-begin(t, l, "host1", syncState); said != "" || time.Since(start) < 500*time.Millisecond {
		t.Errorf("a sync of a slow disk took %v: %q", time.Since(start), said)
	}

	must(t, l.Inject("host1", lab.Fault{Kind: lab.FailedDisk}))
	must(t, l.Crash("host1"))
	must(t, l.Start("host1"))
	if said := <-begin(t, l, "host1", syncState); !strings.Contains(said, "Input/output error") {
		t.Errorf("a sync of a failed disk, after a reboot: %q", said)
	}
	labtest.Shell(t, l, "host1", "dd if=/dev/zero of=/tmp/other count=1 conv=fsync")
	labtest.Shell(t, l, "host2", syncState)

	must(t, l.Inject("host1", lab.Fault{Kind: lab.StalledDisk}))
	if faults := hostStatus(t, l, "host1").Faults; len(faults) != 1 || faults[0] != "stalled-disk" {
		t.Errorf("faults in the status: %q", faults)
	}
	hangsUntilHealed(t, l, begin(t, l, "host1", syncState))

	must(t, l.Inject("host1", lab.Fault{Kind: lab.BlockedLog}))
	labtest.Shell(t, l, "host1", "ls /missing || true") // Other programs still write.
	hangsUntilHealed(t, l, begin(t, l, "host1", "ha daemon --no-such-flag"))
}

func upForPressure(t *testing.T) *lab.Lab {
	l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, HostFaults: true})
	status, err := l.Status()
	must(t, err)
	if !status.Pressure {
		t.Skip("CPU and memory pressure need root and cgroup controllers")
	}
	return l
}

func TestBusyCPU(t *testing.T) {
	tier.Release(t)
	l := upForPressure(t)
	// The kernel counts how long a process has run, and how long it has waited for a CPU.
	const work = `i=0; while [ $i -lt 10000 ]; do i=$((i+1)); done; read ran waited _ </proc/$$/schedstat; echo $((waited / ran))`
	const tasks = 40
	cpus := labtest.Shell(t, l, "host1", "nproc")
	must(t, l.Inject("host1", lab.Fault{Kind: lab.BusyCPU, Number: tasks}))
	if ratio, err := strconv.Atoi(labtest.Shell(t, l, "host1", work)); err != nil || ratio < tasks/3 {
		t.Errorf("beside %d busy tasks a process waited %d times as long as it ran (%v)", tasks, ratio, err)
	}
	if got := labtest.Shell(t, l, "host2", "nproc"); got != cpus {
		t.Errorf("another host has %s of %s CPUs", got, cpus)
	}
	must(t, l.Heal("host1"))
	if got := labtest.Shell(t, l, "host1", "nproc"); got != cpus {
		t.Errorf("the healed host has %s of %s CPUs", got, cpus)
	}
	must(t, l.Inject("host1", lab.Fault{Kind: lab.BusyCPU, Number: tasks}))
	must(t, l.Crash("host1"))
	if faults := hostStatus(t, l, "host1").Faults; len(faults) > 0 {
		t.Errorf("after a crash: %q", faults)
	}
}

func TestMemoryLeak(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	l := upForPressure(t)
	resident := func(host string) (kib int) {
		_, err := fmt.Sscanf(labtest.Shell(t, l, host, "grep RssFile /proc/$(cat /tmp/pid)/status"), "RssFile: %d", &kib)
		must(t, err)
		return kib
	}
	for _, host := range l.Nodes() {
		labtest.Shell(t, l, host, "ha-lab-ledger 7000 /tmp >/dev/null 2>&1 & echo $! >/tmp/pid; until [ -d /tmp/owners ]; do sleep 0.01; done; sync /usr/sbin/ha")
	}
	before := resident("host1")
	must(t, l.Inject("host1", lab.Fault{Kind: lab.MemoryLeak}))
	labtest.Eventually(t, 2*patience, "the OOM killer ends the leak", func() bool {
		log, err := os.ReadFile(filepath.Join(l.Dir(), "log"))
		return err == nil && strings.Contains(string(log), "ha-lab-leak: signal: killed")
	})
	must(t, l.Heal(""))
	if here, there := resident("host1"), resident("host2"); here > before/2 || there <= before/2 {
		t.Errorf("of %d KiB of a program, %d are left in memory, and %d on another host", before, here, there)
	}
}

// countClients stands in for the API: it notes each request in /tmp/requests, and answers none.
func countClients() error {
	if err := os.MkdirAll(filepath.Dir(client.SocketPath("/")), 0o755); err != nil {
		return err
	}
	listener, err := net.Listen("unix", client.SocketPath("/"))
	if err != nil {
		return err
	}
	notes, err := os.Create("/tmp/requests")
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			defer conn.Close()
			line, _ := bufio.NewReader(conn).ReadString('\n')
			_, err = notes.WriteString(line)
		}
	}
	return err
}

func TestReaders(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})
	background(t, l, "host1", "crowd")
	must(t, l.Inject("host1", lab.Fault{Kind: lab.Readers, Number: 50}))
	labtest.Eventually(t, patience, "50 requests are open at once", func() bool {
		text, _ := os.ReadFile(l.HostDir("host1", "tmp", "requests"))
		return strings.Count(string(text), "GET /") == 50
	})
	if err := l.Inject("host1", lab.Fault{Kind: lab.StalledDisk}); err == nil || !strings.Contains(err.Error(), "--host-faults") {
		t.Errorf("a disk fault in a lab that is not prepared for it: %v", err)
	}
}

func TestNetworkFaults(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	labtest.NeedPrograms(t, "ping")
	l := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})
	target := serveTCP(t, l, "host1", 1)
	pings := func(size int) bool {
		const headers = 28
		_, _, err := l.Output(t.Context(), lab.Client, "ping", "-c1", "-W0.5", "-s", strconv.Itoa(size-headers), "host1")
		return err == nil
	}
	passes := func(what string, does func() bool) { t.Helper(); labtest.Eventually(t, patience, what, does) }
	connects := func() bool { return answers(t, l, target) }

	must(t, l.Inject("host1", lab.Fault{Kind: lab.MTUHole}))
	passes("1400 bytes pass", func() bool { return pings(1400) })
	if pings(1401) {
		t.Error("1401 bytes pass an MTU hole")
	}
	must(t, l.Heal(""))

	must(t, l.Inject("host1", lab.Fault{Kind: lab.BlockedTCP, Number: int(target.Port()), Direction: lab.Out}))
	must(t, l.Inject("host1", lab.Fault{Kind: lab.BlockedTCP, Direction: lab.In}))
	passes("TCP passes in the other direction and to other ports", connects)
	must(t, l.Inject("host1", lab.Fault{Kind: lab.BlockedTCP, Number: int(target.Port()), Direction: lab.In}))
	passes("other protocols pass", func() bool { return pings(1500) })
	if connects() {
		t.Error("blocked TCP passes")
	}
	must(t, l.Heal(""))

	const losses = "cat /sys/class/net/link1/carrier_down_count"
	before, start := labtest.Shell(t, l, "host1", losses), time.Now()
	must(t, l.Inject("host1", lab.Fault{Kind: lab.CarrierLoss, Time: 300 * time.Millisecond}))
	if took := time.Since(start); took < 300*time.Millisecond || labtest.Shell(t, l, "host1", losses) == before {
		t.Errorf("the host did not lose its carrier, or only for %v", took)
	}
	passes("the carrier is back", connects)
}

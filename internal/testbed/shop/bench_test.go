package shop_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/shop"
)

func reportMedian(b *testing.B, unit string, all []time.Duration) {
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(slices.Sorted(slices.Values(all))[len(all)/2].Milliseconds()), unit)
}

// timed returns how long a script takes on a host.
func timed(h shop.Hosts, host, script string) time.Duration {
	h.T.Helper()
	nanoseconds, err := strconv.Atoi(h.On(host, "began=$(date +%s%N); {\n"+script+"\n} >/dev/null 2>&1; echo $(($(date +%s%N) - began))"))
	h.Must(err)
	return time.Duration(nanoseconds)
}

// BenchmarkComposeFailover compares the downtime after a power cut with its parts: the dead time of 1 s, the
// mount, and the project's start by 'docker compose up -d'.
func BenchmarkComposeFailover(b *testing.B) {
	h := shop.Up(b, "normal")
	var mounts, starts, failovers []time.Duration
	for range 3 {
		h.On("host1", "docker compose down; umount /srv/disk")
		mounts = append(mounts, timed(h, "host1", "mount "+lab.SharedDevice+" /srv/disk"))
		starts = append(starts, timed(h, "host1", "docker compose up -d; until curl -sf --noproxy '*' 127.0.0.1:8080; do sleep 0.02; done"))
	}
	h.On("host1", shop.Protect)
	for b.Loop() {
		h.AwaitGreen()
		holder, _ := h.Roles()
		h.Must(h.Lab.Crash(holder))
		failovers = append(failovers, timed(h, lab.Client, "until curl -sf --noproxy '*' --connect-timeout 0.05 "+shop.Address+":8080; do sleep 0.02; done"))
	}
	reportMedian(b, "ms/failover", failovers)
	reportMedian(b, "ms/mount", mounts)
	reportMedian(b, "ms/compose-up", starts)
}

// BenchmarkComposeRestart compares the restart of a killed container with that by Docker's own policy.
func BenchmarkComposeRestart(b *testing.B) {
	h := shop.Up(b, "normal")
	kill := func() time.Duration {
		pid := h.On("host1", "pid proxy")
		return timed(h, "host1", fmt.Sprintf("kill -9 %s; while kill -0 %[1]s; do sleep 0.002; done\n"+
			"until curl -sf --noproxy '*' -m 1 127.0.0.1:8080; do sleep 0.01; done", pid))
	}
	var byDocker, byCluster []time.Duration
	for range 3 {
		time.Sleep(10 * time.Second) // Docker waits longer for a container that has run for less.
		byDocker = append(byDocker, kill())
	}
	h.On("host1", shop.Protect)
	for b.Loop() {
		h.Await("host1", "! ha status | grep 'shop-proxy-1.*failure'") // The third in a row would move the project.
		byCluster = append(byCluster, kill())
	}
	reportMedian(b, "ms/restart", byCluster)
	reportMedian(b, "ms/docker-policy", byDocker)
}

// BenchmarkComposeWatch reports the CPU time of the daemon and of dockerd with ten more containers, beyond
// that without the project in the cluster, and the programs that the daemon has started meanwhile.
func BenchmarkComposeWatch(b *testing.B) {
	const period = 30 * time.Second
	h := shop.Up(b, "normal")
	h.On("host1", `docker compose down
printf 'services:\n  idle:\n    image: ${REGISTRY}/shop-app:1\n    command: [sh, /serve]\n    deploy: {replicas: 10}\n' >compose.yaml
docker compose up -d`)
	// The fields are the time of the processes themselves, and the page faults of the daemon's ended children.
	const read = `ha=$(systemctl show -P MainPID ha)
awk '{ ticks += $14 + $15 } FNR == NR { faults = $11 } END { print ticks, faults }' /proc/$ha/stat /proc/$(pidof dockerd)/stat`
	measure := func() (percent float64, childFaults int) {
		var before, after [2]int
		_, err := fmt.Sscan(h.On("host1", read), &before[0], &before[1])
		h.Must(err)
		time.Sleep(period)
		_, err = fmt.Sscan(h.On("host1", read), &after[0], &after[1])
		h.Must(err)
		return float64(after[0]-before[0]) / period.Seconds(), after[1] - before[1] // A tick is a hundredth of a second.
	}
	idle, _ := measure()
	h.On("host1", "ha protect /srv/shop --address "+shop.Address+" --no-data --yes")
	h.Await("host1", "ha ready")
	var watching float64
	var faults int
	for b.Loop() {
		percent, childFaults := measure()
		watching, faults = watching+percent, faults+childFaults
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(watching/float64(b.N)-idle, "%core")
	b.ReportMetric(float64(faults), "page-faults-of-children")
}

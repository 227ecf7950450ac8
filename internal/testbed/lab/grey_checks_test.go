package lab_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// grey is one run of a greyCase: a cluster at rest, and a client that asks its service.
type grey struct {
	t   *testing.T
	lab *lab.Lab
	// The roles before the fault. The idle host leads only if there is no other.
	serving, leader, idle string
	server                string // identifies the service's process
	probe                 *lab.Probe
}

func newGrey(t *testing.T, spec lab.Spec, serveOnLeader bool) *grey {
	l := labtest.Up(t, spec)
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.ProcessServer)))
	g := &grey{t: t, lab: l, leader: awaitWhole(t, l).Leader}
	if g.serving = g.leader; !serveOnLeader {
		g.serving = otherThan(l, g.leader)
	}
	if g.idle = otherThan(l, g.serving, g.leader); g.idle == "" {
		g.idle = g.leader
	}
	moveTo(t, l, g.serving)
	labtest.Output(t, l, g.serving, "ha", "resource", "clear", "site")
	g.server = g.serverNow()
	var err error
	g.probe, err = l.StartProbe(t.Context(), lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	must(t, err)
	g.served()
	return g
}

// serverNow identifies the process that serves on the serving host, "" if there is none.
func (g *grey) serverNow() string {
	if h := hostStatus(g.t, g.lab, g.serving); h.State == "on" {
		if pid := serverPID(g.t, g.lab, g.serving); pid != "" {
			return h.BootID + " " + pid
		}
	}
	return ""
}

func (g *grey) unplug(host string) {
	must(g.t, g.lab.Cut(lab.Cut{Host: host, Direction: lab.Both, Unplug: true}))
}

// watch lets a fault last, or gives the cluster time to do what it must not.
func (g *grey) watch(long time.Duration) { time.Sleep(long) }

func fencingUnderWay(s *client.Status) bool { return len(s.Fencings) > 0 }

// served waits until the client gets answers.
func (g *grey) served() {
	g.t.Helper()
	const late = 40 // A probe reports up to half as many answers late.
	want := g.probe.Result().Succeeded + late
	labtest.Eventually(g.t, 2*patience, "the client is served", func() bool { return g.probe.Result().Succeeded > want })
}

// fencedAtMostOnce checks that no other host was fenced or has rebooted.
func (g *grey) fencedAtMostOnce(hosts ...string) {
	g.t.Helper()
	for _, host := range g.lab.Nodes() {
		h := hostStatus(g.t, g.lab, host)
		if allowed := slices.Contains(hosts, host); h.Fenced > 1 || !allowed && (h.Fenced > 0 || h.Boots > 1) {
			g.t.Errorf("%s was fenced %d times and has booted %d times (%s served, %s led)", host, h.Fenced, h.Boots, g.serving, g.leader)
		}
	}
}

// stays checks that the service was never stopped, and that only those hosts were fenced.
func (g *grey) stays(mayBeFenced ...string) {
	g.t.Helper()
	g.fencedAtMostOnce(mayBeFenced...)
	if g.serverNow() != g.server {
		g.t.Errorf("the service on %s was stopped", g.serving)
	}
}

// failsOver checks that the serving host, and no other, is fenced, and that the service recovers.
func (g *grey) failsOver(goal time.Duration) {
	g.t.Helper()
	labtest.Eventually(g.t, 2*patience, "a host is fenced", func() bool {
		return slices.ContainsFunc(g.lab.Nodes(), func(n string) bool { return hostStatus(g.t, g.lab, n).Fenced > 0 })
	})
	g.fencedAtMostOnce(g.serving)
	if g.t.Failed() {
		return
	}
	g.served()
	g.watch(3 * time.Second)
	g.fencedAtMostOnce(g.serving)
	g.downtime(goal)
}

// ridesOut checks that the disturbance costs no host and does not stop the service.
func (g *grey) ridesOut(d lab.Disturbance, host string) {
	g.t.Helper()
	status, err := g.lab.Status()
	must(g.t, err)
	if !d.Possible(status) {
		g.t.Skip("this needs root and cgroup controllers")
	}
	must(g.t, d.Run(g.t.Context(), g.lab, d.Hosts(g.lab, g.serving, host)))
	g.watch(3 * time.Second)
	awaitWhole(g.t, g.lab)
	g.served()
	g.stays()
}

// keepsBeating is ridesOut on the serving host, with the gaps of its heartbeats on the wire.
func (g *grey) keepsBeating(d lab.Disturbance) {
	g.t.Helper()
	background(g.t, g.lab, g.idle, "beats", hostStatus(g.t, g.lab, g.serving).Addresses[0])
	var longest time.Duration
	read := func() bool {
		text, _ := os.ReadFile(g.lab.HostDir(g.idle, "tmp", "gaps")) // It appears with the first gap.
		for _, word := range strings.Fields(string(text)) {
			longest, _ = time.ParseDuration(word)
		}
		return longest > 0
	}
	labtest.Eventually(g.t, patience, "heartbeats are seen", read)
	g.ridesOut(d, g.serving)
	read()
	g.figure("longest heartbeat gap", longest, 300*time.Millisecond)
	g.downtime(noGoal)
}

// brokenPath checks that the fault of one host is named, and stops nothing on the others.
func (g *grey) brokenPath(host string, f lab.Fault, cause string) {
	g.t.Helper()
	const lasts = 20 * time.Second
	named := g.lookFor(cause, lasts)
	must(g.t, g.lab.Inject(host, f))
	g.watch(lasts)
	named(10 * time.Second)
	if host == g.serving {
		g.served()
		g.fencedAtMostOnce(host)
	} else {
		g.stays(host)
	}
	g.downtime(noGoal)
}

// lookFor watches the status of every node for a warning or reason that matches. The
// function that it returns checks that one was seen.
func (g *grey) lookFor(pattern string, long time.Duration) func(goal time.Duration) {
	type sighting struct {
		text  string
		after time.Duration
	}
	ctx, cancel := context.WithTimeout(g.t.Context(), long)
	g.t.Cleanup(cancel)
	cause, begin, seen := regexp.MustCompile(pattern), time.Now(), make(chan sighting, g.lab.Spec.Nodes)
	for _, node := range g.lab.Nodes() {
		go func() {
			for ; ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
				texts := problems(ctx, g.lab, node)
				if i := slices.IndexFunc(texts, cause.MatchString); i >= 0 {
					seen <- sighting{node + ": " + texts[i], time.Since(begin)}
					cancel()
					return
				}
			}
		}()
	}
	return func(goal time.Duration) {
		g.t.Helper()
		<-ctx.Done()
		select {
		case s := <-seen:
			g.figure(fmt.Sprintf("named (%s) after", s.text), s.after, goal)
		default:
			g.t.Errorf("in %v no node's status matched %s", long, pattern)
		}
	}
}

// problems returns the warnings, the failures and the nodes' reasons in a node's status, if it answers.
func problems(ctx context.Context, l *lab.Lab, node string) (texts []string) {
	var s client.Status
	if text, _, _ := l.Output(ctx, node, "ha", "status", "--json"); json.Unmarshal([]byte(text), &s) != nil {
		return nil
	}
	for _, w := range s.Warnings {
		texts = append(texts, w.Text)
	}
	for _, f := range s.Failures { // a warning can end between two looks
		texts = append(texts, f.Reason)
	}
	for _, n := range s.Nodes {
		texts = append(texts, n.Reason)
	}
	return texts
}

const noGoal = time.Duration(-1)

func (g *grey) downtime(goal time.Duration) {
	g.t.Helper()
	g.figure("downtime", time.Duration(g.probe.Result().Downtime*float64(time.Second)), goal)
}

func (g *grey) figure(what string, got, goal time.Duration) {
	g.t.Helper()
	switch got = got.Round(10 * time.Millisecond); {
	case goal == noGoal:
		g.t.Logf("%s %v", what, got)
	case got > goal:
		g.t.Logf("%s %v, goal %v: MISSED", what, got, goal)
	default:
		g.t.Logf("%s %v, goal %v", what, got, goal)
	}
}

// watchHeartbeats appends each new longest gap between two UDP packets from the address to
// /tmp/gaps. It goes by the kernel's time of arrival, so its own delays do not count.
func watchHeartbeats(address string) error {
	from, err := netip.ParseAddr(address)
	if err != nil {
		return err
	}
	conn, err := net.ListenIP("ip4:udp", nil)
	if err != nil {
		return err
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	if failed := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1) }); failed != nil {
		return failed
	}
	if err != nil {
		return err
	}
	gaps, err := os.Create("/tmp/gaps")
	if err != nil {
		return err
	}
	var last, longest time.Duration
	for packet, control := make([]byte, 2048), make([]byte, 64); ; {
		_, n, _, sender, err := conn.ReadMsgIP(packet, control)
		if err != nil {
			return err
		}
		messages, err := unix.ParseSocketControlMessage(control[:n])
		if err != nil || len(messages) == 0 || !sender.IP.Equal(from.AsSlice()) {
			continue
		}
		now := time.Duration((*unix.Timespec)(unsafe.Pointer(&messages[0].Data[0])).Nano())
		if last > 0 && now-last > longest {
			longest = now - last
			fmt.Fprintln(gaps, longest)
		}
		last = now
	}
}

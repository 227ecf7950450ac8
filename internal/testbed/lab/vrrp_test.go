package lab_test

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

var front4, front6 = lab.ServiceTarget.Addr(), lab.ServiceAddress6

// front is a cluster without a fence device whose addresses move by VRRP.
type front struct {
	*testing.T
	lab     *lab.Lab
	holders map[netip.Addr]*lab.Holders
}

// upFront forms a cluster of the first hosts of a lab, on one link. The test fails if two hosts
// ever answer the same request for one of the addresses.
func upFront(t *testing.T, spec lab.Spec, members, link int, addresses ...netip.Addr) *front {
	if os.Getuid() != 0 {
		t.Skip("BPF needs root")
	}
	f := &front{T: t, lab: labtest.Up(t, spec), holders: map[netip.Addr]*lab.Holders{}}
	first := lab.Address(1, link).String()
	f.sh("host1", "ha init --daemon --name front --link "+first)
	for n := 2; n <= members; n++ {
		token := regexp.MustCompile(`--token \S+`).FindString(f.sh("host1", "ha token"))
		f.sh(lab.NodeName(n), fmt.Sprintf("ha join %s %s --daemon --link %v", first, token, lab.Address(n, link)))
	}
	for _, addr := range addresses {
		h, err := f.lab.WatchHolders(t.Context(), addr)
		must(t, err)
		f.holders[addr] = h
		t.Cleanup(func() {
			if h.Stop(); !t.Failed() {
				f.neverShared(addr)
			}
		})
	}
	return f
}

func (f *front) neverShared(addr netip.Addr) {
	f.Helper()
	if shared := f.holders[addr].Shared(); shared != nil {
		f.Errorf("several hosts answered for %v: %v", addr, shared)
	}
}

func (f *front) sh(host, script string) string {
	f.Helper()
	return labtest.Shell(f.T, f.lab, host, script)
}

func (f *front) apply(text string) {
	f.Helper()
	must(f.T, f.lab.Apply(f.Context(), "cluster \"front\" { fencing = false }\n"+text))
}

// heldBy waits until one of the hosts alone answers for all addresses and serves the client.
func (f *front) heldBy(hosts ...string) (holder string) {
	f.Helper()
	labtest.Eventually(f.T, 20*time.Second, fmt.Sprint("one of ", hosts, " holds the addresses and serves"), func() bool {
		holder = ""
		for _, h := range f.holders {
			now := h.Current()
			if !slices.Contains(hosts, now) || holder != "" && now != holder {
				return false
			}
			holder = now
		}
		for addr := range f.holders {
			if f.lab.AskServer(f.Context(), addr) != holder {
				return false
			}
		}
		return true
	})
	return holder
}

// logs waits until the last line of a host's log that matches a pattern contains a text.
func (f *front) logs(host, pattern, want string) {
	f.Helper()
	labtest.Eventually(f.T, 20*time.Second, fmt.Sprintf("%s logs %q", host, want), func() bool {
		return strings.Contains(f.sh(host, fmt.Sprintf("grep -E '%s' /var/log/ha.log | tail -n 1", pattern)), want)
	})
}

// ready waits until a host's speakers are healthy backups.
func (f *front) ready(host string, resources ...string) {
	f.Helper()
	for _, id := range append(resources, lab.FrontAddress) {
		f.logs(host, "VRRP state.*="+id+" ", "BACKUP")
		f.logs(host, "holds? the virtual IP.*="+id+" ", "can hold")
	}
}

// leftovers returns the virtual IPs and the gates that a host has.
func (f *front) leftovers(host string) string {
	return f.sh(host, `ip -o address show scope global | grep -E '[.:]10[0-9]/' || true; tc filter show dev link1 egress`)
}

const restartDaemon = "ha daemon >>/var/log/ha.log 2>&1 </dev/null &"

func otherOf(host string) string { return map[string]string{"host1": "host2", "host2": "host1"}[host] }

// With nothing but address, serves and takeover, also for IPv6 in a cluster with IPv4 links.
func TestVRRP(t *testing.T) {
	tier.Quick(t)
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 2, 1, front4, front6)
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, "") + lab.VRRPConfig("six", front6, ""))
	f.sh("host1", "ha wait --timeout 30s; ha node standby host2")
	f.heldBy("host1")
	if left := f.leftovers("host2"); left != "" {
		t.Errorf("a node in standby has %s", left)
	}
	f.sh("host1", "ha node online host2")
	f.ready("host2", "six")

	t.Log("a frozen daemon stops answering, and resumes as a backup")
	f.sh("host1", lab.SignalDaemon("STOP"))
	f.heldBy("host2")
	f.sh("host1", lab.SignalDaemon("CONT"))
	f.ready("host1", "six")
	f.heldBy("host2")

	t.Log("a killed daemon stops answering, and its successor removes the addresses")
	f.sh("host2", lab.SignalDaemon("KILL"))
	f.heldBy("host1")
	f.sh("host2", restartDaemon)
	f.ready("host2", "six")
	if left := f.leftovers("host2"); strings.Contains(left, "inet") {
		t.Errorf("a backup has %s", left)
	}

	t.Log("a daemon resigns before it restarts")
	f.sh("host1", lab.SignalDaemon("HUP"))
	f.heldBy("host2")
	f.ready("host1", "six")

	t.Log("a crash needs neither quorum nor fencing")
	must(t, f.lab.Crash("host2"))
	f.heldBy("host1")

	t.Log("without a peer the addresses stay through a restart")
	p, err := f.lab.StartProbe(t.Context(), lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	must(t, err)
	defer p.Stop()
	f.sh("host1", "echo restarting >>/var/log/ha.log; "+lab.SignalDaemon("HUP"))
	f.logs("host1", "^restarting|no peer took over", "no peer took over")
	f.logs("host1", "no peer took over|can hold", "can hold")
	f.heldBy("host1")
	f.logs("host1", "^restarting|VRRP state", "restarting")
}

// The bystander's speaker must neither win the election nor stay stopped.
func TestVRRPMove(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	f := upFront(t, lab.Spec{Nodes: 3, Links: 1}, 3, 1, front4, front6)
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, "") + lab.VRRPConfig("six", front6, ""))
	haveBackups := func() {
		_, err := f.lab.Await(t.Context(), 20*time.Second, "both addresses have two backups", func(s *client.Status) bool {
			lacksBackup := func(r client.Resource) bool { return r.Takeover != "" && len(r.Backups) != 2 }
			return len(s.Resources) > 0 && len(s.Moves)+len(s.Moved) == 0 && !slices.ContainsFunc(s.Resources, lacksBackup)
		})
		must(t, err)
	}
	f.sh("host1", "ha wait --timeout 30s")
	for _, host := range []string{"host2", "host3", "host1", "host3"} {
		haveBackups()
		f.sh("host1", "ha resource move "+lab.FrontClone+" "+host)
		f.heldBy(host)
	}
	haveBackups()
	f.sh("host1", "ha resource move "+lab.FrontAddress)
	labtest.Eventually(t, 20*time.Second, "the address leaves host3", func() bool {
		return slices.Contains([]string{"host1", "host2"}, f.lab.AskServer(t.Context(), front4))
	})
	haveBackups()
	if server := f.lab.AskServer(t.Context(), front6); server != "host3" {
		t.Errorf("after the move of the other address, %q answers at %v", server, front6)
	}
}

// A peer may have announced the address during the stall.
func TestAStalledHolderAnnouncesAgain(t *testing.T) {
	tier.Release(t)
	f := upFront(t, lab.Spec{Nodes: 1, Links: 1}, 1, 1)
	f.apply(lab.FrontConfig(lab.CheckedServer, front4, ""))
	served := func() bool { return f.lab.AskServer(t.Context(), front4) == "host1" }
	labtest.Eventually(t, 20*time.Second, "host1 serves", served)
	misled := fmt.Sprintf("ip neighbor replace %v dev link1 lladdr 02:00:00:00:00:99 nud reachable", front4)
	labtest.Eventually(t, 20*time.Second, "the first announcements are over", func() bool {
		return strings.Contains(f.sh(lab.Client, misled+"; sleep 6; ip neighbor"), "00:99")
	})
	f.sh(lab.Client, misled)
	f.sh("host1", lab.SignalDaemon("STOP")+"; sleep 0.5; "+lab.SignalDaemon("CONT"))
	labtest.Eventually(t, 5*time.Second, "the client reaches host1 again", served)
}

func TestVRRPServiceFaults(t *testing.T) {
	tier.Release(t)
	for _, addr := range []netip.Addr{front4, front6} {
		t.Run(addr.String(), func(t *testing.T) {
			f := upFront(t, lab.Spec{Nodes: 2, Links: 2, Gateway: true}, 2, 2, addr) // the cluster's link is in another network
			server := strings.Replace(lab.CheckedServer, `command = "`, `shell = true, command = "test ! -e /run/broken && exec `, 1)
			f.apply(lab.FrontConfig(server, addr, ""))
			holder := f.heldBy("host1", "host2")
			breakServer := func(signal string) { // its restart fails, or the address might have no reason to move
				f.sh(holder, "touch /run/broken; kill -"+signal+" $(pgrep -f '^[^ ]*"+lab.ServerProgram+"')")
				f.heldBy(otherOf(holder))
				f.sh(holder, "rm /run/broken; ha resource cleanup "+lab.FrontServer)
			}
			faults := map[string]func(){
				"killed server": func() { breakServer("KILL") },
				"hung server":   func() { breakServer("STOP") },
				"no carrier":    func() { must(t, f.lab.Cut(lab.Cut{Host: holder, Link: 1, Direction: lab.Both, Unplug: true})) },
				"standby":       func() { f.sh(holder, "ha node standby "+holder+"; ha node online "+holder) },
			}
			if addr.Is4() {
				faults["no gateway"] = func() { must(t, f.lab.Cut(lab.Cut{Host: holder, Peer: lab.Gateway, Direction: lab.Both})) }
			}
			for name, fault := range faults {
				f.ready(otherOf(holder))
				t.Log(name, "on", holder)
				fault()
				if holder = f.heldBy(otherOf(holder)); name == "no carrier" {
					labtest.Eventually(t, 10*time.Second, "the former holder is no backup", func() bool {
						status := f.sh(holder, "ha status")
						return strings.Contains(status, "vrrp; unfit: "+otherOf(holder)) && strings.Contains(status, otherOf(holder)+" cannot take over")
					})
				}
				must(t, f.lab.Heal(""))
			}
			f.ready(otherOf(holder))

			t.Log("an address that another program removes is restored")
			f.sh(holder, fmt.Sprintf("ip address del %v/%d dev link1", addr, map[bool]int{true: 24, false: 64}[addr.Is4()]))
			f.heldBy(holder)

			t.Log("both hold while they are partitioned, and only one afterwards")
			f.neverShared(addr)
			must(t, f.lab.Cut(lab.Cut{Host: "host1", Peer: "host2", Link: 1, Direction: lab.Both}))
			labtest.Eventually(t, 10*time.Second, "both answer", func() bool { return f.holders[addr].Current() == "host1 host2" })
			must(t, f.lab.Heal(""))
			f.heldBy("host1")
			f.holders[addr].Shared()
		})
	}
}

func TestVRRPGroupsAndNotifications(t *testing.T) {
	tier.Release(t)
	more := front4.Next()
	f := upFront(t, lab.Spec{Nodes: 3, Links: 2}, 3, 1, front4, more, front6)
	for _, host := range f.lab.Nodes() {
		must(t, f.lab.WriteFile(t.Context(), host, "/srv/notify", `echo "$(id -un) $*" >>/tmp/notified`))
	}
	config := func(priorities string) string {
		common := "vrrp_group = \"all\"\nvrrp_preempt = true\nvrrp_priority = \"" + priorities + "\"\n"
		return lab.FrontConfig(lab.CheckedServer, front4, common+fmt.Sprintf(`vrrp_addresses = "%v@link1:web"
			vrrp_notify = "/bin/sh /srv/notify"
			vrrp_notify_master = "/bin/sh /srv/notify master"
			vrrp_notify_user = "nobody"
			vrrp_name = "VI_1"`, more)) + lab.VRRPConfig("six", front6, common+`vrrp_track_links = "link2"`)
	}
	notified := func(host, want string) {
		t.Helper()
		labtest.Eventually(t, 10*time.Second, host+" is notified of "+want, func() bool { return strings.HasSuffix(f.sh(host, "cat /tmp/notified"), want) })
	}
	f.apply(config("50 host2=200 host3=150"))
	f.heldBy("host2")
	notified("host2", "nobody master\nnobody INSTANCE VI_1 MASTER 200")
	f.ready("host3", "six")

	t.Log("the fault of one router moves the group")
	must(t, f.lab.Cut(lab.Cut{Host: "host2", Link: 2, Direction: lab.Both, Unplug: true}))
	f.heldBy("host3")
	notified("host2", "INSTANCE VI_1 FAULT 200")
	must(t, f.lab.Heal(""))
	f.heldBy("host2")
	notified("host3", "INSTANCE VI_1 BACKUP 150")

	t.Log("new priorities need no restart")
	f.apply(config("50 host1=200"))
	f.heldBy("host1")
	if all := f.sh("host1", "cat /tmp/notified"); strings.Contains(all, "STOP") {
		t.Errorf("the speaker was restarted:\n%s", all)
	}
	f.apply("")
	notified("host1", "INSTANCE VI_1 STOP 200")
	labtest.Eventually(t, 10*time.Second, "addresses and gates are removed", func() bool { return f.leftovers("host1") == "" })
}

// host1 runs ha, and host2 keepalived.
func TestVRRPWithKeepalived(t *testing.T) {
	tier.CI(t)
	const peers = "/opt/ha-lab-peers"
	labtest.NeedPrograms(t, peers+"/usr/sbin/keepalived")
	for i, c := range []struct {
		version int
		addr    netip.Addr
		unicast []string // of host1 and host2
	}{
		{3, front4, nil}, {3, front4, []string{"10.77.1.1", "10.77.1.2"}},
		{2, front4, nil}, {2, front4, []string{"10.77.1.1", "10.77.1.2"}},
		{3, front6, nil}, {3, front6, []string{"fd00:77:0:1::1", "fd00:77:0:1::2"}},
	} {
		t.Run(fmt.Sprint("version ", c.version, " ", c.addr, " ", c.unicast), func(t *testing.T) {
			if i > 0 {
				tier.Release(t)
			}
			t.Parallel()
			f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 1, 1, c.addr)
			interval, theirs, ours := 200*time.Millisecond, "", "multicast"
			if c.unicast != nil {
				theirs, ours = fmt.Sprintf("unicast_src_ip %s\nunicast_peer {\n%s\n}\n", c.unicast[1], c.unicast[0]), strings.Join(c.unicast, " ")
			}
			ours = fmt.Sprintf("vrrp_peers = %q\nvrrp_id = 51\nvrrp_version = %d\nvrrp_addresses = \"%v\"\n", ours, c.version, c.addr.Next())
			if c.version == 2 {
				interval, theirs, ours = time.Second, theirs+"authentication {\nauth_type PASS\nauth_pass secret\n}\n", ours+"vrrp_password = \"secret\"\n"
			}
			ours += fmt.Sprintf("vrrp_interval = %q\n", interval)
			must(t, f.lab.WriteFile(t.Context(), "host2", "/etc/keepalived.conf", fmt.Sprintf(
				"vrrp_instance site {\nversion %d\ninterface link1\nvirtual_router_id 51\npriority 100\nadvert_int %g\n%svirtual_ipaddress {\n%v\n%v\n}\n}\n",
				c.version, interval.Seconds(), theirs, c.addr, c.addr.Next())))
			labtest.Eventually(t, 20*time.Second, "keepalived has a link-local address to advertise from", func() bool {
				return c.addr.Is4() || strings.Contains(f.sh("host2", "ip -6 address show dev link1 scope link -tentative"), "fe80")
			})
			labtest.Serve(t, f.lab, "host2", lab.ServerProgram, "80")
			labtest.Serve(t, f.lab, "host2", "sh", "-c", "LD_LIBRARY_PATH=$(echo "+peers+"/lib/*-linux-* "+peers+"/usr/lib/*-linux-* | tr ' ' :) exec "+
				peers+"/usr/sbin/keepalived --use-file /etc/keepalived.conf --vrrp --dont-fork --log-console --no-syslog")
			stays := func(host string) {
				t.Helper()
				f.heldBy(host)
				labtest.Holds(t, 5*interval, host+" alone answers", func() bool { return f.holders[c.addr].Current() == host })
			}
			f.heldBy("host2")

			t.Log("ha joins as a backup, and then preempts")
			f.apply(lab.FrontConfig(lab.CheckedServer, c.addr, ours+"vrrp_priority = 150"))
			f.ready("host1")
			stays("host2")
			f.neverShared(c.addr)
			labtest.Eventually(t, 20*time.Second, "the status names the outside holder", func() bool {
				return strings.Contains(f.sh("host1", "ha status"), "backup: host1; held outside the cluster")
			})
			f.apply(lab.FrontConfig(lab.CheckedServer, c.addr, ours+"vrrp_priority = 150\nvrrp_preempt = true"))
			stays("host1")
			f.holders[c.addr].Shared() // keepalived may be slow to yield

			t.Log("keepalived takes over from a frozen daemon, and from a stopped speaker")
			f.sh("host1", lab.SignalDaemon("STOP"))
			f.heldBy("host2")
			f.neverShared(c.addr)
			f.sh("host1", lab.SignalDaemon("CONT"))
			f.heldBy("host1")
			f.holders[c.addr].Shared()
			f.sh("host1", "ha resource stop "+lab.FrontAddress)
			f.heldBy("host2")

			t.Log("ha takes over from a crashed keepalived")
			f.apply(lab.FrontConfig(lab.CheckedServer, c.addr, ours+"vrrp_priority = 50"))
			f.sh("host1", "ha resource start "+lab.FrontAddress)
			f.ready("host1")
			must(t, f.lab.Crash("host2"))
			f.heldBy("host1")
		})
	}
}

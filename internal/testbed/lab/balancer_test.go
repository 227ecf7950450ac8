package lab_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

var allThree = []string{"host1", "host2", "host3"}

// site is nginx on three hosts behind a balanced address.
type site struct {
	*front
	addr netip.Addr
}

func upSite(t *testing.T, addr netip.Addr) site {
	labtest.NeedPrograms(t, lab.NginxProgram, lab.NftProgram, lab.WrkProgram)
	t.Parallel()
	s := site{upFront(t, lab.Spec{Nodes: 3, Links: 2}, 3, 2, addr), addr} // heartbeats avoid the clients' network
	must(t, s.lab.ConfigureNginx(t.Context()))
	return s
}

func (s site) configure(takeover, params string) {
	s.Helper()
	server := fmt.Sprintf("agent = \"ha:process\"\nparams = { command = %q, ready_tcp = 80 }\n", lab.NginxCommand) +
		"check {\nhttp = \"/\"\non_fail = \"withdraw\"\ninterval = \"200ms\"\n}\nop \"start\" { timeout = \"5s\" }\n"
	s.apply(strings.Replace(lab.FrontConfig(server, s.addr, params), `"vrrp"`, `"`+takeover+`"`, 1))
}

func (s site) servedBy(hosts ...string) {
	s.Helper()
	labtest.Eventually(s.T, 30*time.Second, fmt.Sprint("exactly ", hosts, " serve"), func() bool {
		return slices.Equal(s.lab.AskServers(s.Context(), s.addr), hosts)
	})
}

func (s site) holder() (holder string) {
	s.Helper()
	labtest.Eventually(s.T, 20*time.Second, "one host holds the address", func() bool { holder = s.holders[s.addr].Current(); return len(holder) == len("host1") })
	return holder
}

func (s site) shows(text string) {
	s.Helper()
	labtest.Eventually(s.T, 20*time.Second, "the status shows "+text, func() bool { return strings.Contains(s.sh("host1", "ha status || true"), text) })
}

func (s site) losesNothing(what string, work func()) {
	s.Helper()
	traffic, err := s.lab.UnderTraffic(s.Context(), s.addr, true, func() error { work(); return nil })
	must(s.T, err)
	if s.Logf("%s: %d of %d requests failed", what, traffic.Failed, traffic.Requests); traffic.Failed > 0 || traffic.Requests == 0 {
		s.Errorf("%s:\n%s", what, traffic.Report)
	}
}

// remains returns what a balancer has changed on a host.
func (s site) remains(host string) string {
	return strings.TrimSpace(s.sh(host, `nft list tables; ip -o address show dev lo | grep -F 100/ || true; cd /proc/sys/net/ipv4/conf/all; grep -v 0 arp_ignore arp_announce || true`))
}

func without(host string) []string {
	return slices.DeleteFunc(slices.Clone(allThree), func(h string) bool { return h == host })
}

func (s site) standbyOfHolder() {
	s.losesNothing("standby of the holder", func() {
		holder := s.holder()
		s.sh("host1", "ha node standby "+holder)
		s.servedBy(without(holder)...)
		s.sh("host1", "ha node online "+holder)
		s.servedBy(allThree...)
	})
}

func (s site) plannedChanges(takeover string) {
	s.configure(takeover, lab.BalanceParams)
	s.servedBy(allThree...)
	s.standbyOfHolder()
	if takeover == "fence" {
		s.losesNothing("move", func() {
			s.sh("host1", "ha resource move front-ip "+without(s.holder())[0]+"; ha resource clear front-ip")
		})
	}
	pids := func() (pids []string) {
		for _, host := range allThree {
			pids = append(pids, host+s.sh(host, "cat /run/site.pid"))
		}
		return pids
	}
	before := pids()
	s.losesNothing("rolling restart", func() { s.sh("host1", "ha resource restart front") })
	if after := pids(); slices.ContainsFunc(after, func(pid string) bool { return slices.Contains(before, pid) }) {
		s.Errorf("the servers were %q, and are %q", before, after)
	}
}

func TestBalancer(t *testing.T) {
	tier.Quick(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	s.standbyOfHolder()

	t.Log("the table returns after a flush")
	s.sh(s.holder(), "nft flush ruleset")
	s.servedBy(allThree...)

	t.Log("nothing remains of a removed balancer")
	s.apply("")
	for _, host := range allThree {
		labtest.Eventually(t, 10*time.Second, host+" is clean", func() bool { return s.remains(host) == "" })
	}
}

func TestBalancerVariants(t *testing.T) {
	tier.Release(t)
	t.Run("vrrp", func(t *testing.T) { upSite(t, front4).plannedChanges("vrrp") })
	t.Run("fence", func(t *testing.T) { upSite(t, front4).plannedChanges("fence") })
	t.Run("fence, IPv6", func(t *testing.T) { upSite(t, front6).plannedChanges("fence") })
	t.Run("vrrp, IPv6", func(t *testing.T) { upSite(t, front6).plannedChanges("vrrp") })
}

func TestBalancerSkipsANodeWithoutAPath(t *testing.T) {
	tier.Release(t)
	for _, addr := range []netip.Addr{front4, front6} {
		t.Run(addr.String(), func(t *testing.T) {
			s := upSite(t, addr)
			s.configure("fence", lab.BalanceParams)
			s.servedBy(allThree...)
			for _, host := range []string{without(s.holder())[0], s.holder()} {
				must(t, s.lab.Cut(lab.Cut{Host: host, Link: 1, Direction: lab.Both}))
				s.shows(host + " unreachable")
				s.shows("do not reach each other")
				s.servedBy(without(host)...)
				must(t, s.lab.Heal(host))
				s.servedBy(allThree...)
			}

			t.Log("a firewall that drops pings changes nothing")
			s.losesNothing("no pings", func() {
				s.sh("host2", `nft 'add table inet f; add chain inet f in { type filter hook input priority 0; }
					add rule inet f in icmp type echo-request drop; add rule inet f in icmpv6 type echo-request drop'; sleep 3`)
				s.servedBy(allThree...)
			})
		})
	}
}

func TestBalancerKeepsARetransmittedSYN(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	const clients = 40
	client := s.sh(lab.Client, fmt.Sprintf(`ip route get %v | grep -oP 'src \K\S+'`, s.addr)) // the nodes' probes send SYNs too
	halfOpen := func() (count int) {
		for _, host := range allThree {
			count += strings.Count(s.sh(host, "ss -Htn state syn-recv sport :80 dst "+client), ":80")
		}
		return count
	}
	s.sh(lab.Client, fmt.Sprintf(`nft 'add table ip f; add chain ip f in { type filter hook input priority 0; }; add rule ip f in tcp sport 80 drop
		add chain ip f out { type filter hook output priority 0; }; add rule ip f out tcp dport 80 counter'
		for i in $(seq %d); do bash -c 'exec 3<>/dev/tcp/%v/80' >/dev/null 2>&1 </dev/null & done`, clients, s.addr))
	labtest.Eventually(t, 10*time.Second, "all SYNs have arrived", func() bool { return halfOpen() == clients })
	s.sh("host1", "ha node standby host2 --wait 0")
	s.shows("host2 draining (")
	s.sh(lab.Client, fmt.Sprintf(`sent() { nft list chain ip f out | grep -oP 'packets \K\d+'; }; want=$(($(sent) + %d)); until [ $(sent) -ge $want ]; do sleep 0.1; done`, clients))
	if count := halfOpen(); count != clients {
		t.Errorf("the servers have %[2]d half-open sockets for %[1]d connections", clients, count)
	}
}

func TestBalancerNamesAClosedPort(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", `balance = "80 443"`)
	s.shows("no server listens: port 443 on host1, host2, host3")
	for _, host := range allThree {
		s.sh(host, "sed -i 's/listen 80;/& listen 443;/' /etc/site.conf; kill -HUP $(cat /run/site.pid)")
	}
	labtest.Eventually(t, 10*time.Second, "the problem has ended", func() bool { return !strings.Contains(s.sh("host1", "ha status"), "port 443") })
	s.servedBy(allThree...)
}

// A table that skips a peer takes effect on the holder only when that peer serves again.
func TestBalancerRestartsBehindASlowHolder(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("fence", lab.BalanceParams)
	s.servedBy(allThree...)
	must(t, s.lab.WriteFile(t.Context(), s.holder(), "/usr/sbin/nft.slow", `#!/bin/bash
rules=$(cat) delay=1
[[ $rules = flush* || $rules = *'goto visit0'* && $rules = *'goto visit1'* ]] && delay=0
sleep $delay; /usr/sbin/nft.real "$@" <<<"$rules" && sleep $delay
`))
	s.sh(s.holder(), fmt.Sprintf("cp %s /usr/sbin/nft.real; chmod +x /usr/sbin/nft.slow; mount --bind /usr/sbin/nft.slow %[1]s", lab.NftProgram))
	s.losesNothing("rolling restarts", func() { s.sh("host1", "ha resource restart front; ha resource restart front") })
}

func TestBalancerWithoutNft(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	holder := s.holder()
	s.sh(holder, "mount --bind /bin/false "+lab.NftProgram)
	s.sh(holder, "ha node standby "+without(holder)[0])
	s.shows(holder + " broken")
	s.servedBy(holder)
	s.sh(holder, "umount "+lab.NftProgram+"; ha node online "+without(holder)[0])
	s.servedBy(allThree...)
}

func TestAnotherProgramAddsAVRRPAddress(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	backup := without(s.holder())[0]
	s.sh(backup, fmt.Sprintf("ip address add %v/24 dev %s", s.addr, lab.LinkInterface(1)))
	s.shows("another program has added")
	s.holder()
	s.holders[s.addr].Shared() // two hosts have answered meanwhile
}

func TestBalancerAndDaemons(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	s.losesNothing("daemon restarts", func() {
		for _, host := range allThree {
			s.sh(host, "echo restarting >>/var/log/ha.log; "+lab.SignalDaemon("HUP"))
			s.logs(host, "^restarting|can hold", "can hold")
			s.sh(host, "ha wait --timeout 30s")
		}
	})
	holder := s.holder()
	s.losesNothing("shutdown of the holder", func() {
		s.sh(holder, lab.SignalDaemon("TERM"))
		labtest.Eventually(t, 40*time.Second, holder+" is clean", func() bool { return s.remains(holder) == "" })
	})
	s.servedBy(without(holder)...)

	t.Log("without quorum the survivor serves all")
	holder, left := s.holder(), holder
	must(t, s.lab.Crash(holder))
	s.servedBy(slices.DeleteFunc(without(holder), func(h string) bool { return h == left })...)
}

func TestBalancerDrainsAndHalts(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams+"\ndrain = \"100s\"")
	s.servedBy(allThree...)

	t.Log("a drain outlasts the stop's timeout, and idle connections survive it")
	s.sh(lab.Client, fmt.Sprintf(`bash -c 'for fd in $(seq 10 39); do eval "exec $fd<>/dev/tcp/%v/80"; done; touch /run/open
		until [ -e /run/go ]; do sleep 0.1; done
		for fd in $(seq 10 39); do printf "GET / HTTP/1.0\r\n\r\n" >&$fd; tail -n 1 <&$fd; done; echo end' >/run/answers 2>&1 </dev/null &
		until [ -e /run/open ]; do sleep 0.1; done`, s.addr))
	s.sh("host1", "ha node standby host2 --wait 0")
	s.shows("host2 draining (")
	s.servedBy("host1", "host3")
	time.Sleep(85 * time.Second) // the leader sends an order again after its timeout and a minute
	s.shows("host2 draining (")
	answers := s.sh(lab.Client, "touch /run/go; until grep -q end /run/answers; do sleep 0.1; done; cat /run/answers")
	if strings.Count(answers, "host") != 30 || !strings.Contains(answers, "host2") {
		t.Errorf("the idle connections got:\n%s", answers)
	}
	s.sh("host1", "ha wait --timeout 10s; ha node online host2; ha wait --timeout 30s; ha "+labtest.Check)
	s.servedBy(allThree...)

	t.Log("an unhealthy instance gets no connections, and halts a rolling restart")
	s.sh("host2", "touch /run/broken")
	s.shows("host2 unhealthy")
	s.servedBy("host1", "host3")
	before := s.sh("host1", "cat /run/site.pid")
	if out := s.sh("host1", "! ha resource restart front --wait 20s 2>&1"); !strings.Contains(out, "host2 is unhealthy") || s.sh("host1", "cat /run/site.pid") != before {
		t.Errorf("the restart did not halt:\n%s", out)
	}
}

func TestBalancerSkipsAServerStoppedInMaintenance(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	s.sh("host2", "ha node maintenance host2; ha wait; kill $(cat /run/site.pid)")
	s.shows("host2 unhealthy")
	s.servedBy("host1", "host3")
	s.losesNothing("with the server stopped", func() { s.sh("host1", "ha wait") })
	s.sh("host2", lab.NginxCommand+" >/dev/null 2>&1 </dev/null &")
	s.servedBy(allThree...)

	s.sh("host3", "nft list ruleset >/etc/nftables.conf")
	if out := s.sh("host1", "ha config show >/run/c.hcl; ha plan /run/c.hcl 2>&1"); !strings.Contains(out, "/etc/nftables.conf contains") {
		t.Errorf("no warning of the saved table:\n%s", out)
	}
}

func TestBalancerAllowsASafeStandby(t *testing.T) {
	tier.Release(t)
	s := upSite(t, front4)
	s.configure("vrrp", lab.BalanceParams)
	s.servedBy(allThree...)
	holder := s.holder()
	for range 2 {
		s.sh("host1", "ha wait; ha node standby --if-safe "+holder)
	}
	s.servedBy(without(holder)...)
}

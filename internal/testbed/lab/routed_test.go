package lab_test

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// floating is in none of the hosts' networks.
var floating = netip.MustParseAddr("10.78.0.100")

const claimAndVerify = `claim = "ha-lab-cloud claim 10.78.0.100"
verify = "ha-lab-cloud verify 10.78.0.100"
verify_interval = "1s"`

// cloud is a cluster on the routed network.
type cloud struct{ *front }

func upCloud(t *testing.T, members int) cloud {
	t.Parallel()
	return cloud{upFront(t, lab.Spec{Nodes: 2, Links: 1, Routed: true}, members, 1)}
}

func (c cloud) servedBy(hosts string) (host string) {
	c.Helper()
	labtest.Eventually(c.T, patience, "the client reaches "+hosts, func() bool {
		host = c.lab.AskServer(c.Context(), floating)
		return host != "" && strings.Contains(hosts, host)
	})
	return host
}

// prints waits until the output of a command matches a pattern.
func (c cloud) prints(host, command, pattern string) {
	c.Helper()
	var out string
	defer func() { c.Logf("%s: %s\n%s", host, command, out) }()
	labtest.Eventually(c.T, patience, command+" prints "+pattern, func() bool {
		out = c.sh(host, command+" 2>&1 || true")
		return regexp.MustCompile("(?s)" + pattern).MatchString(out)
	})
}

func (c cloud) settled() (holder, spare string) {
	c.Helper()
	c.sh("host1", "ha wait --timeout 60s || true")
	c.prints("host1", "ha check", "HA OK")
	holder = c.servedBy("host1 host2")
	return holder, otherOf(holder)
}

func (c cloud) fault(kind lab.FaultKind, d time.Duration, hosts ...string) {
	for _, host := range hosts {
		must(c.T, c.lab.Inject(host, lab.Fault{Kind: kind, Time: d}))
	}
}

func (c cloud) claims(host string) int {
	return strings.Count(c.sh(host, "cat /var/log/ha.log"), "claimed the virtual IP")
}

func TestClaimWithVRRP(t *testing.T) {
	tier.CI(t)
	c := upCloud(t, 2)
	c.apply(lab.FrontConfig(lab.CheckedServer, floating, claimAndVerify+"\nvrrp_interval = \"300ms\""))
	holder, spare := c.settled()
	c.ready(spare)

	t.Log("a crash costs one claim")
	before := c.claims(spare)
	c.fault(lab.SlowClaim, time.Second, spare)
	must(t, c.lab.Crash(holder))
	crashed := time.Now()
	c.servedBy(spare)
	t.Log("served after", time.Since(crashed))
	labtest.Eventually(t, patience, "one claim is logged", func() bool { return c.claims(spare) == before+1 })

	t.Log("without quorum, an outage of the provider is only reported, and a stray claim is corrected")
	c.fault(lab.FailedClaim, 0, spare)
	c.prints(spare, "ha status", "cannot (tell where|claim)")
	c.servedBy(spare)
	c.sh(lab.Client, fmt.Sprint("ha-lab-cloud claim ", floating))
	if got := c.lab.AskServer(t.Context(), floating); got != "" {
		t.Fatalf("the network delivers the address to %s without a claim", got)
	}
	must(t, c.lab.Heal(""))
	c.servedBy(spare)
}

func TestClaimFailures(t *testing.T) {
	tier.Release(t)
	withVRRP := lab.FrontConfig(lab.CheckedServer, floating, claimAndVerify)
	placed := strings.Replace(withVRRP, `"vrrp"`, `"fence"`, 1)
	omitAddress := strings.NewReplacer(`address  = "10.78.0.100"`, "").Replace
	for name, text := range map[string]string{"vrrp": withVRRP, "fence": placed, "vrrp-alone": omitAddress(withVRRP), "fence-alone": omitAddress(placed)} {
		t.Run(name, func(t *testing.T) {
			c := upCloud(t, 2)
			for _, host := range c.lab.Nodes() {
				if strings.HasSuffix(name, "alone") {
					c.sh(host, "ip address add 10.78.0.100/32 dev lo")
				}
			}
			must(t, c.lab.Apply(t.Context(), strings.Replace(c.lab.BaseConfig("patient"), c.lab.Spec.Name, "front", 1)+text))
			holder, spare := c.settled()

			t.Log("a node whose claim fails gives way, also in an outage of the provider")
			c.fault(lab.FailedClaim, 0, holder, spare)
			c.sh(holder, "ha resource ban front-ip "+holder+" --force || true")
			c.prints(holder, "ha check", "CRITICAL.*"+spare+" cannot claim")
			c.sh(holder, "ha resource clear front-ip")
			c.prints(holder, "ha status", holder+" cannot claim.*"+spare+" could not claim")
			c.servedBy(holder)
			labtest.Holds(t, 5*time.Second, "the last holder keeps it", func() bool { return strings.Contains(c.sh(holder, "ha check || true"), holder+" cannot claim") })
			must(t, c.lab.Heal(""))
			c.prints(holder, "ha check", "WARNING")
			c.prints(holder, "ha ready", "unfit .*could not claim")
			c.sh(holder, "ha resource cleanup front-ip")
			c.settled()

			t.Log("a restarted daemon continues")
			c.sh(holder, lab.SignalDaemon("HUP"))
			c.logs(holder, "incarnation=2", "incarnation")
			holder, spare = c.settled()

			t.Log("a drill fails with the claim, and the address returns")
			c.sh(spare, `rm /usr/sbin/ha-lab-cloud; printf '#!/bin/sh\nexit 10\n' >/usr/sbin/ha-lab-cloud; chmod +x /usr/sbin/ha-lab-cloud`)
			c.prints(holder, "ha drill front-ip --yes", "[Ff]ailed.*could not claim")
			c.prints(holder, "ha check", "WARNING")
			c.servedBy(holder)
		})
	}
}

func TestALateClaimOfTheFormerHolder(t *testing.T) {
	tier.Release(t)
	for name, params := range map[string]string{"verify": claimAndVerify, "repeat": "claim = \"ha-lab-cloud claim\"\nclaim_timeout = \"12s\""} {
		t.Run(name, func(t *testing.T) {
			c := upCloud(t, 2)
			c.apply(lab.FrontConfig(lab.CheckedServer, floating, params))
			holder, spare := c.settled()
			before := c.claims(spare)
			c.fault(lab.LateClaim, 8*time.Second, spare)
			c.sh(holder, "ha resource ban front-ip "+holder+"; ha resource clear front-ip")
			c.ready(holder)
			labtest.Eventually(t, patience, "the claim is under way", func() bool { return c.claims(spare) > before })
			before = c.claims(holder)
			must(t, c.lab.Crash(spare))
			labtest.Eventually(t, patience, "it is claimed again", func() bool { return c.claims(holder) >= before+2 })
			c.servedBy(holder)
		})
	}
}

func TestClaimAfterAPartition(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "nft")
	c := upCloud(t, 2)
	c.apply(lab.FrontConfig(lab.CheckedServer, floating, "claim = \"ha-lab-cloud claim\"\nclaim_timeout = \"10m\"\nvrrp_preempt = true"))
	c.settled()
	c.servedBy("host1")
	c.sh("host2", `nft 'add table ip cut; add chain ip cut i { type filter hook input priority 0; }; add chain ip cut o { type filter hook output priority 0; }
		add rule ip cut i ip protocol 112 drop; add rule ip cut o ip protocol 112 drop'`)
	c.servedBy("host2")
	c.sh("host2", "nft delete table ip cut")
	c.servedBy("host1")
}

// The file has no address, and real keepalived stays on the other host.
func TestKeepalivedWithOnlyANotifyScript(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, unpackedPeers+"/usr/sbin/keepalived")
	c := upCloud(t, 1)
	for n, host := range c.lab.Nodes() {
		c.sh(host, "cp -rs --remove-destination "+unpackedPeers+"/usr /; ldconfig -X; mkdir -p /etc/keepalived; ip address add 10.78.0.100/32 dev lo")
		labtest.Serve(t, c.lab, host, lab.ServerProgram, fmt.Sprint(lab.ServiceTarget.Port()))
		must(t, c.lab.WriteFile(t.Context(), host, "/etc/keepalived/keepalived.conf", fmt.Sprintf(`vrrp_instance front {
state MASTER
interface link1
virtual_router_id 42
priority %d
unicast_src_ip %v
unicast_peer {
%v
}
notify_master "/usr/bin/env ha-lab-cloud claim 10.78.0.100"
}
`, 120-n, lab.Address(1+n, 1), lab.Address(2-n, 1))))
	}
	migration{t: t, lab: c.lab}.startKeepalived("host2")
	c.servedBy("host2")
	t.Log(c.sh("host1", "ha import --name front /etc/keepalived/keepalived.conf 2>&1 >/root/c.hcl; ha apply --yes /root/c.hcl"))
	c.servedBy("host1")
	c.prints("host2", "grep Entering /var/log/keepalived.log | tail -n 1", "BACKUP")
	c.sh("host1", "ha resource stop front")
	c.servedBy("host2")

	c.fault(lab.FailedClaim, 0, "host1")
	c.sh("host1", "ha resource start front")
	c.prints("host1", "ha check", "CRITICAL.*vrrp_notify_master exited with 1")
	c.sh("host1", "ha resource cleanup front")
	c.prints("host1", "ha check", "HA (OK|WARNING)")

	t.Log("it also gives way to keepalived")
	c.sh("host1", "sed -i s/host1=120/host1=50/ /root/c.hcl; ha apply --yes /root/c.hcl")
	c.logs("host1", "VRRP state", "BACKUP")
}

package acceptance

import (
	"errors"
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// shopConfig is a stateless clone behind a VRRP address, on two hosts without fencing.
const shopConfig = `cluster "web" {
  fencing   = false
  detection = "patient"
}
resource "shop" {
  agent  = %q
  params = { %s }
  check { http = "/" }
}
clone "site" {
  resource = "shop"
  meta     = { stateless = true }
}
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.77.1.100", serves = "site", takeover = "vrrp" }
}
`

// startDelay is in seconds. It makes the restart of the last instance much longer than any handover.
const startDelay = 4

// shop is a site whose page names its version.
type shop struct {
	rebooter
	agent string
}

func newShop(t *testing.T, agent string) shop {
	Need(t, "busybox-static", "curl", "nftables")
	l, ctx := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1}), t.Context()
	s := shop{newRebooter(&admin{trial{t: t, lab: l}}), agent}
	if agent == "ha:container" {
		labtest.NeedPrograms(t, lab.ContainerPrograms...)
		err := errors.Join(l.ConfigurePodman(ctx), l.StartRegistry(ctx, ""), l.PushImage(ctx, "shop:one", "one"), l.PushImage(ctx, "shop:two", "two"))
		if err != nil {
			t.Fatal(err)
		}
	}
	const pages = "for v in one two; do mkdir -p /srv/$v; echo $v >/srv/$v/index.html; done; "
	s.types("host1", pages+"ha init --name web --link 10.77.1.1 --detection patient")
	s.types("host2", withToken(t, l, pages+"ha join 10.77.1.1 --token TOKEN"))
	s.deploy("host1", "one")
	s.runs("one")
	s.until("host1", "ha ready | grep ' passed:.*ports'")
	return s
}

func (s shop) deploy(host, version string, want ...string) {
	params := fmt.Sprintf(`command = "/bin/sh -c 'sleep %d; exec busybox httpd -f -h /srv/%s'"`, startDelay, version)
	if s.agent == "ha:container" {
		params = fmt.Sprintf(`image = "%s/shop:%s", options = "--init", command = "sh -c 'busybox sleep %d && exec httpd -f -h /www'"`,
			lab.Registry, version, startDelay)
	}
	s.types(host, "cat >/root/shop.hcl <<'END'\n"+fmt.Sprintf(shopConfig, s.agent, params)+"END")
	s.prints(host, "ha apply --yes /root/shop.hcl", want...)
}

// runs waits until the cluster is at rest, and expects a version on both hosts.
func (s shop) runs(version string) {
	s.until("host1", "ha wait --timeout 5s")
	for _, host := range s.lab.Nodes() {
		s.prints(host, "curl -fs http://127.0.0.1/", version)
	}
}

// staysUp runs steps while a client requests the page.
func (s shop) staysUp(steps func()) {
	s.until(lab.Client, askSite)
	client, err := s.lab.StartProbe(s.t.Context(), lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	defer client.Stop()
	steps()
	seen, err := client.Stop()
	s.t.Logf("%d of %d requests were answered; the longest gap was %.2f s", seen.Succeeded, seen.Sent, seen.LongestGap)
	if err != nil || seen.Succeeded == 0 || seen.LongestGap >= startDelay {
		s.t.Errorf("the client had to wait for a start (%v)", err)
	}
}

func TestAChangedParameterRollsOnHosts(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newShop(t, "ha:process")
	s.staysUp(func() {
		s.deploy("host1", "two", "one instance at a time")
		s.runs("two")
		s.prints("host1", "ha resource restart front", "restarting front on host2", "front restarted")
	})
}

func TestContainerKeepsItsOnlyReachableInstance(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	s := newShop(t, "ha:container")
	behindFirewall := func(begin func(), version string) {
		s.types("host1", `nft 'add table inet f; add chain inet f i { type filter hook input priority 0; }; add rule inet f i iif != lo tcp dport 80 drop'`)
		s.until("host2", "ha status | grep 'does not answer'")
		s.staysUp(func() {
			begin()
			s.until("host2", "ha status | grep 'waits: shop works only on host2'")
			s.prints("host2", "ha status; curl -fs http://127.0.0.1/", "one")
			s.types("host1", "nft delete table inet f")
			s.runs(version)
		})
	}
	behindFirewall(func() { s.types("host2", "ha resource restart site --wait 0") }, "one")
	s.types("host2", "ha resource ban front host1; ha wait; ha resource clear front; ha wait") // probes move it only once
	behindFirewall(func() { s.deploy("host2", "two") }, "two")
}

func TestContainerUpdateWaitsForARollingReboot(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	s := newShop(t, "ha:container")
	s.hook("until [ -e /root/go-on ]; do sleep 0.2; done")
	s.staysUp(func() {
		s.types("host1", "ha cluster reboot --update --yes --wait 0")
		s.until("host1", "ha status | grep 'rolling reboot: updating'")
		s.prints("host1", "{ ha ready; ha check; }", "(1 of 2) [reboot] |")
		s.prints("host1", "ha resource restart site", "a rolling reboot is under way", "exit 1")
		s.deploy("host1", "two")
		s.until("host1", "ha status | grep 'the update of shop waits'")
		for _, host := range s.lab.Nodes() {
			s.types(host, "touch /root/go-on")
		}
		s.completes("host1", "2 of 2")
		s.runs("two")
	})
	s.rebooted("host1", "host2")
}

func TestASafeStandbyIsWithdrawn(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	t.Run("claim", func(t *testing.T) {
		const claim = `--claim "sh -c '[ ! -e /etc/broken ] && ha-lab-cloud claim'"`
		r, holder, spare := rebootPairOn(t, lab.Spec{Nodes: 2, Links: 1, Routed: true}, claim)
		r.types(holder, "ha node standby "+spare+" --if-safe; ha node online "+spare+"; ha wait")
		r.prints(holder, "ha ready", "last claim: ")
		r.types(spare, "touch /etc/broken")
		r.prints(holder, "ha node standby "+holder+" --if-safe", "cannot claim", "was withdrawn", "exit 1")
		r.until(lab.Client, askSite)
	})
	t.Run("not during an election", func(t *testing.T) {
		r, holder, _ := rebootPairOn(t, lab.Spec{Nodes: 2, Links: 1}, "")
		r.types(holder, `ha config show | sed 's/takeover *= "vrrp"/&\nvrrp_interval = "4s"\nvrrp_priority = "10"/' >/root/c.hcl
			ha apply --yes /root/c.hcl; ha wait`)
		r.until(lab.Client, askSite)
		for _, node := range r.lab.Nodes() { // one of them is the holder, whose backup waits for nearly 4 s
			r.prints(node, "ha node standby "+node+" --if-safe", node+" is in standby")
			r.types(node, "ha node online "+node+"; ha wait")
		}
	})
	t.Run("start", func(t *testing.T) {
		l := labtest.Up(t, lab.Spec{Nodes: 2, Links: 1})
		r := rebooter{admin: &admin{trial{t: t, lab: l}}}
		const app = `resource "app" {
  agent  = "ha:process"
  params = { command = "/bin/sleep infinity" }
  op "start" { timeout = "3s" }
  check { command = "/bin/sh -c '[ ! -e /etc/broken ]'" }
}`
		if err := errors.Join(l.Form(t.Context(), "patient"), l.WriteFile(t.Context(), "host1", "/root/app.hcl", l.BaseConfig("patient")+app)); err != nil {
			t.Fatal(err)
		}
		r.types("host1", "ha apply --yes /root/app.hcl; ha wait; ha resource move app host1; ha resource clear app")
		r.types("host2", "touch /etc/broken")
		r.prints("host1", "ha node standby host1 --if-safe --wait 10s", "was withdrawn", "exit 3")
		r.until("host1", "pgrep -x sleep")
		r.types("host1", "ha wait; ha resource cleanup; ha wait")
		r.prints("host1", "ha resource move app host2 --wait 10s", "exit 1")
		r.until("host1", `pgrep -x sleep && ! ha status --json | grep '"moves"'`)
	})
}

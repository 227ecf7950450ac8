package lab_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// secondSite is a check that fails on a host while that has the file /run/broken.
const secondSite = "check {\ncommand = \"test ! -e /run/broken\"\non_fail = \"withdraw\"\n}\n"

func (c cloud) staysOn(host string, d time.Duration) {
	c.Helper()
	moves := func() string { return c.sh(otherOf(host), "grep -cE 'state=MASTER|claim' /var/log/ha.log || true") }
	before := moves()
	labtest.Holds(c.T, d, "the address stays on "+host, func() bool { return moves() == before })
	c.servedBy(host)
}

func TestAFailedClaimReturnsTheAddress(t *testing.T) {
	tier.Release(t)
	withVRRP := lab.FrontConfig(lab.CheckedServer+secondSite, floating, `claim = "ha-lab-cloud claim 10.78.0.100"`)
	for name, text := range map[string]string{
		"vrrp":  strings.Replace(withVRRP, `"vrrp"`, "\"vrrp\"\nvrrp_interval = \"1s\"", 1),
		"fence": strings.Replace(withVRRP, `"vrrp"`, `"fence"`, 1),
	} {
		t.Run(name, func(t *testing.T) {
			c := upCloud(t, 2)
			must(t, c.lab.Apply(t.Context(), strings.Replace(c.lab.BaseConfig("patient"), c.lab.Spec.Name, "front", 1)+text))
			holder, spare := c.settled()
			c.fault(lab.FailedClaim, 0, spare)
			c.sh(holder, "touch /run/broken")
			c.prints(holder, "ha status", spare+" could not claim")
			c.servedBy(holder)
			c.staysOn(holder, 10*time.Second)

			t.Log("the repaired spare is the better node")
			must(t, c.lab.Heal(""))
			c.sh(holder, "ha resource cleanup front-ip || true")
			c.servedBy(spare)
		})
	}
}

func TestAReloadKeepsAClaimedAddress(t *testing.T) {
	tier.Release(t)
	c := upCloud(t, 2)
	c.apply(lab.FrontConfig(lab.CheckedServer+secondSite, floating, claimAndVerify+"\nvrrp_interval = \"500ms\""))
	holder, spare := c.settled()
	c.ready(spare)
	before := c.claims(spare)
	reload := func(host string, incarnation int) {
		c.sh(host, lab.SignalDaemon("HUP"))
		c.logs(host, fmt.Sprint("incarnation=", incarnation), "incarnation")
		c.staysOn(holder, 12*time.Second)
		if c.claims(spare) != before {
			t.Fatalf("%s has claimed the address", spare)
		}
	}
	reload(holder, 2)

	t.Log("also while a check fails everywhere")
	c.sh(spare, "touch /run/broken")
	c.sh(holder, "touch /run/broken")
	c.prints(holder, "ha status", "on all nodes")
	reload(holder, 3)
	reload(spare, 2)

	t.Log("the spare still takes over")
	must(t, c.lab.Crash(holder))
	c.servedBy(spare)
}

// The check that fails everywhere is the one that a start waits for.
func TestOnlyANewFailureHaltsARollingRestart(t *testing.T) {
	tier.Release(t)
	c := upCloud(t, 2)
	const firstSite = "check { command = \"test ! -e /run/shared\" }\n"
	server := strings.Replace(lab.ProcessServer+"check { http = \"/\" }\n", `command = "`, `shell = true, command = "mv /run/next /run/broken; exec `, 1)
	c.apply(lab.FrontConfig(server+firstSite+secondSite, floating, claimAndVerify+"\nvrrp_interval = \"500ms\""))
	holder, spare := c.settled()
	c.sh(spare, "touch /run/shared")
	c.sh(holder, "touch /run/shared")
	c.prints(holder, "ha events", "fails on "+holder)
	c.prints(holder, "ha events", "fails on "+spare)
	c.sh(holder, "ha wait --timeout 60s || true")
	t.Log(c.sh(holder, "ha resource restart front --wait 60s"))

	c.sh(holder, "touch /run/next")
	c.sh(spare, "touch /run/next")
	t.Log(c.sh(holder, "! ha resource restart front --wait 60s 2>&1"))
	const isBroken = "ls /run/broken || true"
	if c.sh(holder, isBroken) == c.sh(spare, isBroken) {
		t.Error("the restart has not halted at the first node")
	}
}

package vms

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	siteAddress = "10.77.1.100"
	// The limit is below three VRRP intervals, so a missing handover fails.
	getPage = "curl -fsS --max-time 5 http://" + siteAddress
)

// protectSite runs the README's command. Each guest's page is its name.
func (c *cluster) protectSite() {
	c.t.Helper()
	c.onGuests("hostname >/var/www/html/index.html; systemctl enable --now nginx")
	c.protect("nginx", "--address "+siteAddress+" --takeover vrrp")
	// An emulated guest stalls for longer than the default allows.
	c.run(witness, "ha config set --yes resource.nginx-ip.params.vrrp_interval=2s && ha wait")
	c.until(lab.Client, getPage)
}

// protect requires that the unit keeps its process.
func (c *cluster) protect(unit, flags string) {
	c.t.Helper()
	showPID := "systemctl show --property MainPID " + unit
	before := c.run("vm1", showPID)
	c.run("vm1", "ha protect "+unit+" "+flags+" --yes")
	if c.run("vm1", showPID) != before {
		c.t.Fatalf("%s was restarted", unit)
	}
}

func (c *cluster) awaitPageOf(guest string) {
	c.t.Helper()
	c.until(lab.Client, getPage+" | grep -x "+guest)
}

func TestSiteOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{reboots: true})
	c.protectSite()
	c.awaitGreen()
	holder := c.holderOf(siteAddress)
	c.cutPower(holder)
	c.awaitPageOf(peerOf(holder))
	c.powerOn(holder)
	c.awaitGreen()

	c.onGuests("touch /run/before-reboot")
	labtest.Serve(t, c.lab, lab.Client, "bash", "-c", "while sleep 0.25; do "+getPage+" || date -u; done >/tmp/pages 2>&1")
	c.run("vm1", "ha cluster reboot --yes --wait 0")
	for _, guest := range guests {
		c.until(witness, "ha events --last 1000 --node "+guest+" | grep 'rolling reboot.*verif'")
	}
	c.until(witness, "ha events | grep 'rolling reboot.*complete'")
	c.awaitGreen()
	for _, guest := range guests {
		c.until(guest, "test ! -e /run/before-reboot")
	}
	if c.run(lab.Client, "sort -u /tmp/pages") != "vm1\nvm2" {
		t.Fatal("want pages of both guests during the rolling reboot, and no failed request")
	}
}

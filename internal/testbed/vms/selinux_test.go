package vms

import (
	"testing"

	"linuxha/internal/testbed/tier"
)

// confined requires that the servers run in their usual domains, and that PostgreSQL can log.
const confined = `getenforce | grep -x Enforcing
ps -o label= -p $(pgrep -ox nginx) | grep :httpd_t:
ps -o label= -p $(pgrep -ox postgres) | grep :postgresql_t:
grep 'ready to accept' /run/ha/postgres-server/db-server.log`

func TestSELinuxOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{kernelOptions: "security=selinux enforcing=1"})
	t.Cleanup(func() {
		for guest := range c.power {
			c.show(guest, "journalctl --output cat --grep 'avc: +denied' --lines 60")
		}
	})
	w := c.createDatabase()
	c.protectSite()
	c.onGuests(confined)

	// One power cut must hit both services.
	holder := w.victim(siteAddress)
	if c.holderOf(databaseAddress) != holder {
		c.run(witness, "ha postgres switchover db")
		holder = w.victim(databaseAddress)
	}
	c.awaitPageOf(holder)
	c.cutPower(holder)
	c.awaitPageOf(peerOf(holder))
	w.verify()

	c.powerOn(holder)
	c.awaitGreen()
	c.onGuests(confined)
}

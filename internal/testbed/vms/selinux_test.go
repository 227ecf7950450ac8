package vms

import (
	"testing"

	"linuxha/internal/testbed/tier"
)

// confined requires that the servers run in their usual domains, that PostgreSQL can log, and that
// no denial concerns them or the daemon, whose domain is initrc_t.
const confined = `getenforce | grep -x Enforcing
ps -o label= -p $(pgrep -ox nginx) | grep :httpd_t:
ps -o label= -p $(pgrep -ox postgres) | grep :postgresql_t:
grep 'ready to accept' /run/ha/postgres-server/db-server.log
if journalctl --output cat | grep -E 'denied.*:(initrc|postgresql|httpd)_'; then exit 1; fi`

func TestSELinuxOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{kernelOptions: "security=selinux enforcing=1"})
	c.createDatabase()
	c.protectSite()
	w := c.startWriter(postgres)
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

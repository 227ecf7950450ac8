package vms

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

func TestVolumeOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{})
	c.apply(slowSoftdog)
	c.onGuests(redisSettings)
	c.run("vm1", "systemctl start redis-server; redis-cli -a APP-PASSWORD set early data")
	c.run("vm1", "ha protect redis-server --address "+applicationAddress+" --data /var/lib/redis --disk "+blankDisk+" --yes")
	w := c.startWriter(redis)

	holder := w.victim(applicationAddress)
	c.cutPower(holder)
	w.verify()
	c.run(lab.Client, redis.client+" get early | grep -x data")

	c.powerOn(holder)
	c.awaitGreen()
	c.run(witness, "ha volume verify redis-server-data")
}

package vms

import (
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/shop"
	"linuxha/internal/testbed/tier"
)

// proxiedRedis needs NAT: the proxy finds the database by its name, and Docker's userland proxy is off.
const proxiedRedis = `mkdir -p /srv/shop; cd /srv/shop
echo PASSWORD=APP-PASSWORD >.env
cat >compose.yaml <<'END'
services:
  proxy:
    image: shop:1
    command: [busybox, nc, -ll, -p, "6379", -e, busybox, nc, db, "6379"]
    init: true
    restart: always
    ports: ["6379:6379"]
    depends_on: [db]
  db:
    image: shop:1
    command: [redis-server, --dir, /data, --appendonly, "yes", --appendfsync, always, --requirepass, "${PASSWORD}"]
    restart: always
    volumes: ["rows:/data"]
volumes:
  rows:
END
docker compose up -d`

// slowOperations allows for one emulated CPU that runs Compose beside an encrypted resync.
const slowOperations = `
defaults {
  operation = { timeout = "120s" }
}`

const buildImage = `mkdir -p /tmp/image/bin; cd /tmp/image; cp -L /usr/bin/redis-server $(command -v busybox) bin
cp -L --parents $(ldd bin/redis-server | grep -o '/[^ ]*') .
tar -c . | ssh vm1 docker import - shop:1
ssh vm1 docker save shop:1 | ssh vm2 docker load`

func TestComposeOnRealKernels(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "busybox", "redis-server", shop.Compose)
	c := newCluster(t, setup{})
	c.apply(slowSoftdog + slowOperations)
	for _, guest := range guests {
		c.run(lab.Client, fmt.Sprintf("ssh %s install -D /dev/stdin /usr/local/lib/docker/cli-plugins/docker-compose <%s", guest, shop.Compose))
	}
	c.onGuests(`mkdir -p /etc/docker; echo '{"userland-proxy": false}' >/etc/docker/daemon.json; systemctl enable --now docker`)
	c.run(lab.Client, buildImage)
	c.run("vm1", proxiedRedis)
	c.until(lab.Client, "REDISCLI_AUTH=APP-PASSWORD redis-cli -h 10.77.1.11 set early data | grep OK")
	c.run("vm1", "ha protect /srv/shop --address "+applicationAddress+" --disk "+blankDisk+" --yes")
	c.onGuests("sync")
	w := c.startWriter(redis)

	holder := w.victim(applicationAddress)
	c.cutPower(holder)
	w.verify()
	c.run(lab.Client, redis.client+" get early | grep -x data")

	c.powerOn(holder)
	c.awaitGreen()
	c.run(holder, `test -z "$(docker ps -aq)"`)
	c.run(witness, "ha volume verify shop-data")
}

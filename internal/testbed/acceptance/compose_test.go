package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	project "linuxha/internal/testbed/shop"
	"linuxha/internal/testbed/tier"
)

// withoutNAT suits the lab's kernel, whose published ports work only through docker-proxy.
const withoutNAT = `mkdir -p /etc/docker; echo '{"storage-driver": "vfs", "iptables": false, "ip-masq": false}' >/etc/docker/daemon.json
`

// redisImage stands in for the registry's.
const redisImage = `mkdir -p /root/image/bin; cd /root/image; cp -L /usr/bin/redis-server bin
cp -L --parents $(ldd bin/redis-server | grep -o '/[^ ]*') .
tar -c . | docker import - redis:7; docker save -o ` + lab.SharedDisk + `/redis.tar redis:7; sync`

const loadRedisImage = "docker load -i " + lab.SharedDisk + "/redis.tar; sync"

const hasFirstOrder = "REDISCLI_AUTH=APP-PASSWORD redis-cli smembers orders | grep first"

func TestQuickStartWithComposeOnASharedDisk(t *testing.T) {
	tier.Release(t)
	Need(t, "drbd-utils")
	project.Need(t)
	h := project.Hosts{T: t, Lab: labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1, DataDisk: 128})}
	follow := func(sections ...string) {
		t.Helper()
		FollowQuickStart(t, h.Lab, "start/compose.md", sections...)
	}
	h.On("host1", project.StartDocker+project.MountDisk+redisImage)
	h.On("host2", project.StartDocker+loadRedisImage)
	follow("1. Packages and ports", "2. The project", "3. The cluster")
	h.On("host1", project.AddFenceDevice)
	follow("With a shared disk instead", "5. Test a failover")

	h.Await("host2", "ha is host1 online; ha ready")
	follow("Updating")
	h.On("host1", `grep 'restart: always' compose.yaml; test -z "$(docker ps -aq)"`)

	follow("Leaving")
	h.Await("host2", hasFirstOrder)
}

func TestVolumeQuickStartWithCompose(t *testing.T) {
	tier.Release(t)
	project.Need(t)
	v := newBareHosts(t, lab.Spec{Nodes: 3, Links: 1})
	follow := func(sections ...string) {
		t.Helper()
		FollowQuickStart(t, v.lab, "start/compose.md", sections...)
	}
	v.on("host1", withoutNAT+project.StartDocker+redisImage)
	v.on("host2", withoutNAT+project.StartDocker+loadRedisImage)

	follow("1. Packages and ports", "2. The project", "3. The cluster", "4. Protect it", "5. Test a failover")

	v.on("host2", "cd /srv/shop; docker compose down -v || true; ls /var/lib/docker/volumes/shop_orders/_data/* >/dev/null")
	v.eventually("host2", hasFirstOrder)

	v.eventually("host2", "ha is host1 online; ha ready")
	follow("Updating")
	v.on("host1", `grep 'restart: always' /srv/shop/compose.yaml; test -z "$(docker ps -aq)"`)

	follow("Leaving")
	v.eventually("host2", hasFirstOrder)
	v.on("host2", "test ! -L /var/lib/docker/volumes/shop_orders/_data")
	v.expect("host2", "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop-db-1", "always")
}

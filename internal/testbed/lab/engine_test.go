package lab_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// dockerUnit starts a container by a script, so that only its listener shows the engine.
const dockerUnit = `mkdir -p /etc/docker /root/image/bin; echo '{"storage-driver": "vfs"}' >/etc/docker/daemon.json
systemctl start docker
cp "$(command -v busybox)" /root/image/bin; echo shop >/root/image/index.html
tar -C /root/image -c . | /usr/bin/docker import - shop:1
echo '-p 8080:8080' >/root/network
echo '/usr/bin/docker run -d --name shop $(cat /root/network) shop:1 busybox httpd -f -p 8080 -h /' >/root/up
echo '/usr/bin/docker rm -f shop' >/root/down
printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh /root/up\nExecStop=/bin/sh /root/down\n' >/etc/systemd/system/shop.service
systemctl daemon-reload`

func TestAUnitWhoseServiceDockerRuns(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "dockerd", "busybox")
	u := newUnitLab(t)
	for _, host := range u.lab.Nodes() {
		u.on(host, dockerUnit)
	}
	u.apply("")
	const protect = "ha protect shop --address 10.77.1.100 --check http://127.0.0.1:8080/ --yes"
	const answers = "curl -sf --noproxy '*' -m 2 http://127.0.0.1:8080/"
	for _, network := range []string{"--network=host", "-p 8080:8080"} {
		u.on("host1", "echo '"+network+"' >/root/network; systemctl restart shop")
		u.await("host1", answers)
		if out := u.on("host1", "! "+protect+" 2>&1"); !strings.Contains(out, "Docker runs the containers of shop") {
			t.Errorf("with %s:\n%s", network, out)
		}
	}

	t.Log("a configured unit keeps running")
	u.apply("resource \"shop\" {\n agent = \"systemd:shop\"\n check { tcp = 8080 }\n}\n")
	u.await("host1", "ha status --json | grep container-engine")
	u.await("host1", "ha ready | grep 'the data of shop (it is unknown, because Docker'")
	t.Log(u.on("host1", "ha status; ha ready || true; ha protect shop --no-data --yes; ha wait"))
	u.await("host1", "test -z \"$(ha status --json | grep container-engine)\"; "+answers)

	t.Log("a failed stop blocks it until the administrator has ended the container")
	u.on("host1", "echo false >/root/down; ha node standby host1 --wait 0")
	u.await("host2", "ha events | grep 'the stop command of shop.service has failed'")
	t.Log(u.on("host1", "ha resource cleanup shop || true; ha wait --timeout 20s || true; ha status"))
	u.on("host2", "! systemctl is-active shop")
	u.on("host1", answers+"; /usr/bin/docker rm -f shop; systemctl reset-failed shop; ha resource cleanup shop")
	u.await("host2", answers)
}

func TestAScriptThatSucceedsWithoutStartingItsService(t *testing.T) {
	tier.Release(t)
	u := newUnitLab(t)
	const unit = `printf '[Service]\nType=oneshot\nRemainAfterExit=yes
ExecStart=-/bin/sh -c "test ! -e /run/typo && touch /run/part"\nExecStop=/bin/rm -f /run/part
' >/etc/systemd/system/shop.service; systemctl daemon-reload`
	for _, host := range u.lab.Nodes() {
		u.on(host, unit)
	}
	u.on("host2", "ha node standby host2")
	u.apply("resource \"shop\" {\n agent = \"systemd:shop\"\n check { command = \"test -e /run/part\" }\n}\n")
	u.on("host1", "ha wait shop started; ha node online host2; ha wait")
	u.on("host1", "touch /run/typo; ha resource restart shop --wait 0")
	labtest.Eventually(t, 4*time.Minute, "host2 takes over", func() bool {
		return strings.Contains(u.on("host2", "ls /run"), "part")
	})
}

func TestAUnitThatStartsHalfway(t *testing.T) {
	tier.Release(t)
	u := newUnitLab(t)
	// The file /run/container stands for what the first start command leaves outside the cgroup.
	const unit = `printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/container
ExecStart=/bin/test ! -e /run/typo\nExecStop=/bin/test ! -e /run/typo\nExecStop=/bin/rm /run/container
' >/etc/systemd/system/shop.service; systemctl daemon-reload`
	for _, host := range u.lab.Nodes() {
		u.on(host, unit)
	}
	u.on("host2", "ha node standby host2")
	u.apply("resource \"shop\" {\n agent = \"systemd:shop\"\n}\n")
	u.await("host1", "systemctl is-active shop")
	u.on("host2", "ha node online host2; touch /run/typo; ha resource move shop host2 --wait 0")

	const isBlocked = "ha status | tr -s ' \n' ' ' | grep 'shop is blocked.*repair the stop command'"
	u.await("host1", isBlocked)
	t.Log(u.on("host1", "ha status || true; ha resource cleanup shop || true"))
	u.await("host1", isBlocked)
	u.on("host1", "test ! -e /run/container")
	u.on("host2", "test -e /run/container; rm /run/typo; ha resource cleanup shop") // A reset would have emptied /run.
	u.await("host2", "systemctl is-active shop")
}

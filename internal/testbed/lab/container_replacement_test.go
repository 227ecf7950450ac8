package lab_test

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestContainerReplacesAResource(t *testing.T) {
	tier.Release(t)
	const group = `
resource "base" {
  agent  = "ha:process"
  params = { command = "/bin/sleep 9999" }
}
group "site" { members = ["base", "shop"] }
location "home" {
  resource = "site"
  node     = "host1"
  score    = 100
}
`
	const server = `
resource "shop" {
  agent  = "ha:process"
  params = { command = "/bin/busybox httpd -f -h /srv/former" }
}
`
	c := newContainerLab(t, labtest.Up)
	c.on("host1", "mkdir -p /srv/former; echo former >/srv/former/index.html")
	c.write(group + server)
	c.apply()
	c.serve("former - -")

	c.must(c.BuildImage(t.Context(), "host2", "localhost/shop:1", "one"))
	c.write(group + shop(`image = "localhost/shop:1"`))
	c.apply()
	c.await("host1", "ha status", "shop keeps running until")
	c.shows("ha resource probe site; ha wait; ha status", "shop keeps running until")
	c.serve("former - -")

	c.on("host2", "podman save -o "+lab.SharedDisk+"/shop.tar localhost/shop:1")
	c.on("host1", "podman load -i "+lab.SharedDisk+"/shop.tar")
	c.await("host1", askShop, "one")
}

package cluster_test

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/statetest"
)

func TestNamedServices(t *testing.T) {
	const (
		process = `{;agent = "ha:process";params = { command = "true" };};`
		address = `{;agent = "ha:ip";params = { address = "10.0.0.9/24" };};`
	)
	volume := func(name string) string {
		return `volume "` + name + `" {;disks = { a = "/dev/` + name + `", b = "/dev/` + name + `" };};`
	}
	colocate := func(resource, with string) string {
		return `colocation "` + resource + `-with-` + with + `" {;resource = "` + resource + `";with = "` + with + `";score = infinity;};`
	}
	for name, c := range map[string]struct{ config, want string }{
		"a generated clone with its address": {
			`clone "web-clone" { resource = "web" };resource "web" ` + process + `resource "web-ip" {;agent = "ha:ip";params = { address = "10.0.0.9/24", serves = "web-clone" };};`,
			"web: web-clone web-ip",
		},
		"a generated group":       {`group "web-group2" { members = ["web", "ip"] };resource "web" ` + process + `resource "ip" ` + address, "web: web-group2"},
		"a name of the user":      {`clone "site-clone" { resource = "web" };resource "web" ` + process, "site-clone: site-clone"},
		"a database":              {`postgres "db" {;address = "10.0.0.9/24";read_address = "10.0.0.8/24";};`, "db: db db-address db-read-address"},
		"a colocated address":     {`resource "ip" ` + address + `resource "web" ` + process + colocate("web", "ip"), "web: web ip"},
		"an address without more": {`resource "ip" ` + address, "ip: ip"},
		"an unused volume":        {volume("data"), "data: data-mounts data-clone"},
		"a service on two volumes": {
			volume("data") + volume("logs") + `resource "web" ` + process + colocate("web", "data-mounts") + colocate("web", "logs-mounts"),
			"web: web data-clone data-mounts logs-clone logs-mounts",
		},
		"an address that follows the volume": {
			volume("data") + `resource "web" ` + process + `resource "ip" ` + address + colocate("web", "data-mounts") + colocate("ip", "data-mounts"),
			"web: web ip data-clone data-mounts",
		},
		"a shared volume": {
			volume("data") + `resource "web" ` + process + `resource "mail" ` + process + colocate("web", "data-mounts") + colocate("mail", "data-mounts"),
			"data: data-mounts data-clone, web: web, mail: mail",
		},
		"a shared address": {
			`resource "ip" ` + address + `resource "web" ` + process + `resource "mail" ` + process + colocate("web", "ip") + colocate("mail", "ip"),
			"ip: ip, web: web, mail: mail",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := statetest.Web(t, c.config, "")
			var services []string
			for _, n := range cluster.NamedServices(s) {
				text := n.Name + ":"
				for _, v := range n.Resources() {
					text += " " + v.ID
					if got := cluster.ServiceName(s, v.Parts[0]); got != n.Name {
						t.Errorf("%s belongs to %s, want %s", v.Parts[0], got, n.Name)
					}
				}
				services = append(services, text)
			}
			if got := strings.Join(services, ", "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

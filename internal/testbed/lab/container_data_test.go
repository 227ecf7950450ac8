package lab_test

import (
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestContainerKeepsData(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "podman", "crun", "busybox")
	c := containerLab{t, labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})}
	c.must(c.ConfigurePodman(t.Context()))
	c.must(c.Form(t.Context(), "patient"))
	c.on("host1", `mkdir -p /srv/db /root/image; cd /root/image; mkdir -p bin etc db/data db/conf spool; echo default >db/conf/settings; chown 70 db/data spool db/conf/settings
echo app:x:70:71::/:/bin/sh >etc/passwd
cp "$(command -v busybox)" bin; for program in sh sleep cat stat; do ln -s busybox bin/$program; done
cat >serve <<'END'
trap exit TERM
echo row >>/db/data/rows; echo job >>/spool/jobs
echo seeded: $(cat /db/conf/settings; stat -c %u:%g /db/conf /db/conf/settings /db/absent).
echo process $$, data: $(cat /db/data/rows), spool: $(cat /spool/jobs).
sleep 9999 & wait
END
tar -c . | podman import -q -c 'VOLUME /db/data' -c 'VOLUME /spool' -c 'VOLUME /db/conf' -c 'VOLUME /db/absent' -c 'USER app' - localhost/app:1`)
	const resource = "resource %q {\n agent = \"ha:container\"\n params = { image = \"localhost/app:1\", command = \"/bin/sh /serve\", %s }\n}\n"
	// The option gives "old" anonymous volumes, as version 0.5 did for every container.
	c.write(fmt.Sprintf(resource, "store", `volumes = "/srv/db:/db"`) + fmt.Sprintf(resource, "old", `options = "--image-volume=bind"`))
	c.apply()
	c.await("host1", "ha resource logs store", "data: row,")
	c.await("host1", "ha resource logs old", "data: row,")
	c.shows("ha resource restart store")
	c.await("host1", "ha resource logs store | grep -c data:", "2")

	run := func(name string, test func(containerLab)) {
		t.Run(name, func(t *testing.T) { test(containerLab{t, c.Lab}) })
	}
	run("a VOLUME inside a configured volume is stored there", func(c containerLab) {
		c.shows("cat /srv/db/data/rows", "row\nrow")
	})
	run("it begins with the files and the owner that podman gives a volume", func(c containerLab) {
		for _, id := range []string{"old", "store"} {
			c.shows("ha resource logs "+id, "seeded: default 0:0 70:0 70:71.")
		}
	})
	run("any other VOLUME is kept on the node", func(c containerLab) {
		c.shows("ha resource logs store", "spool: job job.")
		c.shows("sed 's,/srv/db:/db,&:rw,' "+containerConfig+" >/root/next.hcl; ha plan /root/next.hcl", "VOLUME /spool", "does not follow a failover")
		c.await("host1", "ha status", "store writes files in /srv/db and /var/lib/containers/storage/volumes/ha-store-")
	})
	run("the image's command is process 1", func(c containerLab) {
		c.shows("ha resource logs store", "process 1,")
	})
	run("an anonymous volume outlasts its container", func(c containerLab) {
		data := c.on("host1", `podman inspect ha-old --format '{{range .Mounts}}{{if eq .Destination "/db/data"}}{{.Source}}{{end}}{{end}}'`)
		c.shows("ha resource stop old; ha wait; podman volume prune -f; echo kept: $(cat "+data+"/rows)", "kept: row")
		c.await("host1", "ha check", data)
		if tier.IsRelease() {
			c.on("host1", `$(ha status | grep -o 'podman rm --volumes ha-old-saved-[0-9a-f]*' | head -1); test ! -e `+data)
			c.await("host1", "ha check | grep -q anonymous || echo ended", "ended")
		}
	})
}

// TestAContainerDoesNotLeaveItsData gives a container a directory that each host has on its own disk.
func TestAContainerDoesNotLeaveItsData(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, lab.ContainerPrograms...)
	c := containerLab{t, labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 64})}
	c.must(c.ConfigurePodman(t.Context()))
	c.must(c.Form(t.Context(), "patient"))
	c.must(c.StartRegistry(t.Context(), ""))
	c.must(c.PushImage(t.Context(), "shop:1", "one"))
	c.on("host1", "mkdir /srv/rows; echo row >/srv/rows/table; touch /etc/shop.env")
	c.on("host2", "mkdir /srv/rows; touch /etc/shop.env")
	c.shows("ha node standby host2") // Otherwise the first start could be on either host.
	container := shop(`image = "`+shopImage+`", volumes = "/srv/rows:/data /var/log:/log", options = "--env-file /etc/shop.env"`) + shopOnHost1
	c.write(container)
	c.apply()
	c.await("host1", askShop, "one")
	c.shows("ha node online host2")
	c.await("host1", "ha status", "shop writes files in /srv/rows on host1")
	c.await("host1", "ha ready", "the local disk of host2, not the local disk of host1")
	c.shows("ha node standby host1 --if-safe", "nothing was changed")
	c.shows("ha resource restart shop; ha wait")
	c.serve("one -")

	t.Log("not even the last resort serves an empty directory")
	c.shows("ha node standby host1 --wait 0")
	c.await("host1", "ha events", "start of shop failed on host2")
	c.serve("- -")
	c.shows("ha node online host1")
	c.await("host1", askShop, "one")

	t.Log("on a shared disk, the data follows")
	c.shows("ha resource stop shop; ha wait; ha resource cleanup shop")
	labtest.MoveToSharedDisk(t, c.Lab, "host1", "/srv/rows")
	c.on("host1", "umount /srv/rows; rm /srv/rows/table")
	c.write(container + `resource "disk" {
  agent  = "ha:mount"
  params = { device = "` + lab.SharedDevice + `", directory = "/srv/rows", fstype = "ext4" }
}
group "store" { members = ["disk", "shop"] }
`)
	c.apply()
	c.shows("ha resource start shop; ha wait")
	c.await("host1", "ha ready && echo spare-ok", "spare-ok")
	c.on("host2", "mv /etc/shop.env /root")
	c.await("host1", "ha ready", `"/etc/shop.env" does not exist`)
	c.on("host2", "mv /root/shop.env /etc")
	c.await("host1", "ha ready && echo spare-ok", "spare-ok")
	c.shows("ha node standby host1 --if-safe; ha wait")
	c.await("host2", "podman exec ha-shop sh -c 'read row </data/table; echo $row.'", "row.")
}

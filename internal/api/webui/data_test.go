package webui_test

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	project "linuxha/internal/testbed/shop"
	"linuxha/internal/testbed/tier"
)

func TestComposeInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	h := project.Up(t, "patient")
	h.On("host1", project.Protect)
	v := visit{newBrowser(t, h.Lab), h.Lab}
	v.signIn("host2")
	v.press("shop")
	v.sees("aside", "shop-app-1 running .*shop-db-1 healthy .*shop-migrate-1 finished")
	h.On("host1", "docker pause shop-app-1")
	v.sees("aside", "shop-app-1 paused")
	v.sees("h1", "the cluster is recovering it: the container shop-app-1 is paused")
	v.sees("aside", "shop-app-1 running.*1 failure")
}

const notesUnit = `[Service]
ExecStartPre=test ! -e /etc/broken
ExecStart=sleep infinity
`

const notesOnAVolume = `
volume "data" {
  directories = ["/srv/notes"]
  disks       = { host1 = "` + lab.DataDisk + `", host2 = "` + lab.DataDisk + `" }
}
resource "notes" {
  agent = "systemd:notes"
  meta  = { data = "/srv/notes" }
}
colocation "notes-with-data" {
  resource = "notes"
  with     = "data-mounts"
  score    = infinity
}
order "data-then-notes" {
  first = "data-mounts"
  then  = "notes"
}
`

func TestARehearsalInABrowser(t *testing.T) {
	tier.Release(t)
	chromium(t)
	labtest.NeedPrograms(t, "drbdadm", "dmsetup", "udevadm")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1, Witness: true, Kernel: labtest.Kernel(t)})
	must(t, l.Form(t.Context(), "patient"))
	for _, node := range []string{"host1", "host2"} {
		labtest.Shell(t, l, node, "mkdir /srv/notes; printf '"+notesUnit+"' >/etc/systemd/system/notes.service; systemctl daemon-reload")
	}
	must(t, l.Apply(t.Context(), l.BaseConfig("patient")+notesOnAVolume))
	v := visit{newBrowser(t, l), l}
	v.ha("host1", "volume", "create", "data", "--yes", "--wait", "4m")
	v.signIn("host3")
	v.press("notes")
	v.sees("aside", `Not rehearsed on host\d`)

	v.ha("host3", "drill", "notes", "--rehearse")
	v.sees("aside", `The rehearsal on host\d passed .* ago, with a start of \d`)

	labtest.Shell(t, l, "host1", "touch /etc/broken")
	labtest.Shell(t, l, "host2", "touch /etc/broken")
	labtest.Shell(t, l, "host3", "! ha drill notes --rehearse")
	v.sees("aside", `The rehearsal on host\d failed .* ago: .*notes`)

	v.ha("host3", "resource", "stop", "notes")
	labtest.Shell(t, l, "host3", "ha drill notes --rehearse 2>&1 | grep 'notes is stopped'")
}

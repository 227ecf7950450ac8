package upgrade

import (
	"path/filepath"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestTheCheckReadsTheImageOfAContainer(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "podman", "crun", "busybox")
	isLast := func(r release) bool { return r.format == cluster.FormatContainerData-1 }
	last := releases[slices.IndexFunc(releases, isLast)]
	s := site{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 1, Links: 1})}
	if err := s.lab.ConfigurePodman(t.Context()); err != nil {
		t.Fatal(err)
	}
	labtest.Share(t, s.lab, filepath.Join(last.build(t), "old"))
	s.sh("host1", "cp "+labtest.Share(t, s.lab, labtest.Binary(t))+" new; "+put("old"))
	s.sh("host1", `mkdir -p /root/image/bin; cp "$(command -v busybox)" /root/image/bin
tar -C /root/image -c . | podman import -q -c 'VOLUME /spool' - localhost/app:1
ha init --name shop --link 10.77.1.1 --detection patient
ha config show >c.hcl; cat >>c.hcl <<'END'
resource "app" {
  agent  = "ha:container"
  params = { image = "localhost/app:1", command = "/bin/busybox sleep 9999" }
  meta   = { target_role = "stopped" }
}
END
ha apply --yes c.hcl`)
	s.until("host1", "./new upgrade check | grep 'blocker: app keeps a VOLUME of its image'")
	s.sh("host1", `sed -i 's|image = |options = "--tmpfs=/spool", &|' c.hcl; ha apply --yes c.hcl`)
	s.until("host1", "./new upgrade check")
}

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

// The first release with files blocks knew neither ACLs nor agreed versions.
func TestPushesDuringAnUpgrade(t *testing.T) {
	tier.Release(t)
	first := releases[slices.IndexFunc(releases, func(r release) bool { return r.format == cluster.FormatFiles })]
	labtest.NeedPrograms(t, "setfacl")
	old := filepath.Join(first.build(t), "old")
	s := site{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})}
	labtest.Share(t, s.lab, old)
	s.sh("host1", "cp "+labtest.Share(t, s.lab, labtest.Binary(t))+" new")
	for _, host := range s.lab.Nodes() {
		s.sh(host, put("old")+"mkdir /etc/shop; echo 0 >/etc/shop/page")
	}
	s.sh("host1", "ha init --name shop --link 10.77.1.1 --detection patient")
	s.sh("host2", s.sh("host1", "ha token | grep -o 'ha join [^ ]* --token [^ ]*'"))
	s.sh("host1", `{ ha config show; echo 'files "shop" { paths = ["/etc/shop"] }'; } >c.hcl; ha apply --yes c.hcl`)
	s.until("host1", "ha files diff")
	upgrade := func(host string) {
		s.until(host, "./new upgrade check")
		s.sh(host, put("new")+"systemctl reload ha")
		s.until(host, "ha upgrade wait && ha files diff")
	}
	const push, rollback = "ha files push shop --yes; ", "ha files rollback shop --yes; "
	bothHave := func(text string) {
		t.Helper()
		for _, host := range s.lab.Nodes() {
			s.sh(host, "grep -x "+text+" /etc/shop/page")
		}
	}

	s.sh("host1", "echo 1 >/etc/shop/page; "+push)
	upgrade("host1")
	s.sh("host1", rollback)
	bothHave("0")
	for _, sender := range s.lab.Nodes() {
		for _, undoer := range s.lab.Nodes() {
			s.sh(sender, "echo 2 >/etc/shop/page; "+push)
			bothHave("2")
			s.sh(undoer, rollback)
			bothHave("0")
		}
	}

	for _, host := range s.lab.Nodes() {
		s.sh(host, "chmod 600 /etc/shop/page; setfacl -m u:nobody:r /etc/shop/page")
	}
	s.sh("host1", "echo 3 >/etc/shop/page; ! ha files push shop --yes --force", "would erase the ACL")
	s.sh("host2", "ha files push shop --yes --force; echo 4 >/etc/shop/page; "+push)
	upgrade("host2")
	s.sh("host2", rollback)
	bothHave("0")
	for _, host := range s.lab.Nodes() {
		s.sh(host, "getfacl /etc/shop/page", "user:nobody:r--", "group::---")
	}
}

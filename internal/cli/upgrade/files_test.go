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

const push, rollback = "ha files push shop --yes; ", "ha files rollback shop --yes; "

// filesSite returns two nodes of the release with that format, which have a files block.
func filesSite(t *testing.T, format int) site {
	r := releases[slices.IndexFunc(releases, func(r release) bool { return r.format == format })]
	old := filepath.Join(r.build(t), "old")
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
	return s
}

func (s site) allHavePage(text string) {
	s.Helper()
	for _, host := range s.lab.Nodes() {
		s.sh(host, "grep -x "+text+" /etc/shop/page")
	}
}

func (s site) givePageAnACL() {
	for _, host := range s.lab.Nodes() {
		s.sh(host, "chmod 600 /etc/shop/page; setfacl -m u:nobody:r /etc/shop/page")
	}
}

func (s site) allHaveTheACL() {
	s.Helper()
	for _, host := range s.lab.Nodes() {
		s.sh(host, "getfacl /etc/shop/page", "user:nobody:r--", "group::---")
	}
}

func TestPushesDuringAnUpgrade(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "setfacl")
	s := filesSite(t, oldestRollingFormat)
	s.givePageAnACL()
	s.sh("host1", "ha files push shop --yes --force; echo 1 >/etc/shop/page; "+push)
	s.until("host1", "./new upgrade check")
	s.sh("host1", put("new")+"systemctl reload ha")
	s.until("host1", "ha upgrade wait && ha files diff")
	s.sh("host1", rollback)
	s.allHavePage("0")
	for _, sender := range s.lab.Nodes() {
		for _, undoer := range s.lab.Nodes() {
			s.sh(sender, "echo 2 >/etc/shop/page; "+push)
			s.allHavePage("2")
			s.sh(undoer, rollback)
			s.allHavePage("0")
		}
	}
	s.allHaveTheACL()
}

// The first release with files blocks has stored its versions without ACLs.
func TestRollbackOfAPushWithoutACLs(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "setfacl")
	s := filesSite(t, cluster.FormatFiles)
	s.givePageAnACL()
	s.sh("host2", "ha files push shop --yes --force; echo 1 >/etc/shop/page; "+push)
	s.allHavePage("1")
	// That release erases the ACL of each file that it replaces, so the administrator sets it again.
	s.sh("host1", "! getfacl /etc/shop/page | grep nobody")
	s.givePageAnACL()
	s.upgradeStopped(cluster.FormatFiles, put("new"))
	s.until("host2", "ha files diff")
	s.sh("host2", rollback)
	s.allHavePage("0")
	s.allHaveTheACL()
}

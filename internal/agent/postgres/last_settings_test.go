package postgres

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func (n *node) addLines(file, lines string) {
	dir := n.configured().Dir
	text, _ := dir.Read(dir.Path + "/" + file)
	n.f.must(dir.Write(dir.Path+"/"+file, append(text, lines...)))
}

// Debian's backups from before an adoption have no postgresql.conf.
func TestARestoreKeepsTheLastSettings(t *testing.T) {
	tier.CI(t)
	f, a := newSingleServer(t)
	a.addLines(conf.ServerFile, "statement_timeout = '30s'\nwork_mem = '9MB'\n")
	a.run("monitor", cluster.CodePromoted)
	for _, n := range []*node{f.b, f.c} {
		db := n.configured()
		f.must(db.Dir.MakeDirectory(db.Dir.Path, 0o700))
		_, err := db.output(t.Context(), "pg_basebackup", "-D", db.Dir.Path, "-h", a.params["data"]+".ha", "-p", a.params["port"], "--checkpoint=fast", "--no-sync")
		f.must(err)
		f.must(os.Remove(db.Dir.Path + "/" + conf.ServerFile))
		f.must(os.Remove(db.Dir.Path + "/ha_copy.json"))
		n.run("stop", cluster.CodeOK)
	}
	a.run("stop", cluster.CodeOK)
	f.system = ""
	preview := func(n *node) []cluster.AgentProblem {
		return n.agent.Prepare(t.Context(), n.op(plugin.PrepareAdoption))
	}

	// This node has never run the database.
	if got := preview(f.c); len(got) == 0 || !got[0].Unsafe || !strings.Contains(got[0].Text, "has no postgresql.conf") {
		t.Errorf("without any settings: %+v", got)
	}

	f.must(os.RemoveAll(a.params["data"]))
	f.must(os.Rename(f.b.params["data"], a.params["data"]))
	a.addLines(conf.AutoFile, "work_mem = '5MB'\n")
	if got := fmt.Sprint(preview(a)); !strings.Contains(got, "changes work_mem from 9MB to 5MB") || strings.Contains(got, "statement_timeout") {
		t.Errorf("the adoption lists %s", got)
	}
	a.run("start", cluster.CodeOK)
	a.job(replication.Order{Kind: replication.Label, Timeline: 2})
	a.seal()
	a.wantSettings("statement_timeout=30s", "work_mem=5MB")
}

func TestSettingsOfAlterSystemReturn(t *testing.T) {
	tier.CI(t)
	f := newHosts(t)
	a := f.a
	a.run("start", cluster.CodeOK)
	a.job(replication.Order{Kind: replication.Create})
	a.addLines(conf.AutoFile, "work_mem = '12MB'\nmax_connections = '150'\narchive_command = 'true'\nsynchronous_standby_names = 'old'\n")
	f.system = a.seal().System
	a.promote(2, 0)

	without := a.params["settings"]
	a.configure("work_mem = 20MB")
	a.awaitValue("show work_mem", "20MB")
	a.params["settings"] = without
	a.configure()
	f.until("the setting has ended", func() bool { return a.sql("show work_mem") != "20MB" })
	a.wantSettings("work_mem=12MB")

	a.run("stop", cluster.CodeOK)
	a.daemon.Configure(cluster.Config{}) // without the block
	db := a.configured()
	db.releaseIfRemoved(db.Dir)
	auto, err := db.Dir.Read(db.Dir.Path + "/" + conf.AutoFile)
	f.must(err)
	if got := fmt.Sprint(conf.Values(string(auto))); got != "map[archive_command:true max_connections:150 work_mem:12MB]" {
		t.Errorf("after the removal, %s has %s", conf.AutoFile, got)
	}
}

func TestAnUpgradeIsComparedWithTheLastSettings(t *testing.T) {
	tier.Quick(t)
	a := newHosts(t).a
	a.put("var/lib/postgresql/15/main.ha/name", "db")
	a.put("var/lib/postgresql/15/main.ha/last-settings/postgresql.conf", "work_mem = '9MB'\n")
	db := a.configured()
	db.Version = 18
	var r remarks
	db.previewReplacedSettings(&r, former{})
	if got := fmt.Sprint(r); !strings.Contains(got, "changes work_mem from 9MB") {
		t.Errorf("the adoption lists %s", got)
	}
}

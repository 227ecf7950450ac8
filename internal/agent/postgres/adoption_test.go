package postgres

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestAdoptionNeedsConsentForUnloggedTables(t *testing.T) {
	tier.CI(t)
	f := newHosts(t)
	a := f.a
	a.params["adopt"] = a.name
	db, err := a.agent.instance(resource).database(t.Context(), a.op("start"))
	f.must(err)
	unclustered := func(input, program string, args ...string) string {
		cmd := exec.Command(db.Program(program), append(args, "-D", db.Dir.Path)...)
		cmd.Dir, cmd.Stdin, cmd.SysProcAttr = "/", strings.NewReader(input+"\n"), &syscall.SysProcAttr{Credential: db.account.Credential}
		if program == "postgres" {
			cmd.Args = append(cmd.Args, "postgres")
		}
		out, err := cmd.CombinedOutput()
		if err != nil || strings.Contains(string(out), "ERROR") {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
		return string(out)
	}
	sql := func(query string) string { return unclustered(query, "postgres", "--single") }
	wantRefused := func(want bool) {
		t.Helper()
		got := a.agent.Prepare(t.Context(), a.op("prepare"))
		if len(got) == 0 || got[0].Unsafe != want || strings.Contains(got[0].Hint, "discard_unlogged") != want {
			t.Fatalf("got %+v, want a refusal: %t", got, want)
		}
	}
	f.must(db.Dir.MakeDirectory(db.Dir.Path, 0o700))
	f.must(db.Dir.MakeDirectory(a.dir+"/space", 0o700))
	unclustered("", "initdb", "--no-sync")
	wantRefused(false)
	sql("create unlogged table cache as select 4711 as n")
	wantRefused(true)
	sql("create tablespace space location '" + a.dir + "/space'\nalter table cache set tablespace space")
	wantRefused(true)

	// The plan cannot ask a node that is offline.
	a.run("start", cluster.CodeOK)
	label := replication.Order{Kind: replication.Label}
	if err := a.try(label); err == nil || !strings.Contains(a.report().Problem, "discard_unlogged") {
		t.Fatalf("the adoption returns %v, and reports %+v", err, a.report())
	}
	a.run("stop", cluster.CodeOK)
	if out := sql("table cache"); !strings.Contains(out, "4711") {
		t.Fatalf("the refused adoption has emptied the table:\n%s", out)
	}

	// Debian's configuration replaces the one in the data directory.
	a.put("etc/postgresql/15/main/postgresql.conf", "data_directory = '"+db.Dir.Path+"'\n")
	a.put("etc/postgresql/15/main/start.conf", "manual\n")
	a.params["discard_unlogged"] = "true"
	wantRefused(false)
	a.run("start", cluster.CodeOK)
	f.must(a.try(label))
	if kept, err := os.ReadFile(db.Dir.Path + "/postgresql.conf.before-ha"); !strings.Contains(string(kept), "shared_buffers") {
		t.Errorf("the replaced postgresql.conf was not kept: %v", err)
	}
	delete(a.params, "discard_unlogged")
	if report := a.seal(); report.Problem != "" {
		t.Errorf("after the adoption: %s", report.Problem)
	}
	a.run("stop", cluster.CodeOK)
	if got := a.agent.Prepare(t.Context(), a.op("prepare")); got != nil {
		t.Errorf("consent is needed again: %+v", got)
	}
}

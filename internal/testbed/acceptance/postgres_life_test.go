package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

var threeHosts = lab.Spec{Nodes: 3, Links: 2}

// refused fails the test unless commands fail, and print all of the texts.
func (d *database) refused(host, commands string, texts ...string) {
	d.t.Helper()
	err := d.run(host, commands)
	for _, text := range texts {
		if err == nil || !strings.Contains(err.Error(), text) {
			d.t.Errorf("%s: got %v, want a refusal with %q", commands, err, text)
		}
	}
}

func (d *database) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// A primary that has committed alone is waited for, unless an administrator gives its commits up.
func TestBuiltinPostgresWithoutTheLastPrimary(t *testing.T) {
	tier.CI(t)
	d := newDatabase(t, lab.Spec{Nodes: 3, Links: 2, Witness: true}, "")
	block := func() (primary, replica string) {
		primary = d.settle()
		replica = d.replicaOf(primary)
		d.types(primary, "ha node standby "+replica)
		d.sees("ha status", "serving without a synchronous replica")
		d.awaitWrites()
		d.refused(primary, "ha resource move db "+replica, "nothing was changed")
		d.must(d.lab.Blackout(primary))
		d.await("the fencing is confirmed", func() error { return d.run(replica, "ha fence confirm --yes "+primary) })
		d.types(replica, "ha node online "+replica)
		d.await("the status names the host and the way out", func() error {
			return d.run(replica, "ha status | grep -A1 'db has no primary: waiting for "+primary+"' | grep 'ha postgres promote db "+replica+" --accept-loss'")
		})
		return primary, replica
	}

	primary, _ := block()
	d.must(d.lab.Start(primary))
	d.settle()
	d.checkCopies()

	primary, replica := block()
	d.refused(replica, "ha postgres promote db "+replica, "--accept-loss")
	d.types(replica, "ha postgres promote db "+replica+" --dry-run | tee /tmp/said | grep 'after WAL position'; ! grep down /tmp/said")
	d.writes.forget()
	d.t.Log(d.types(replica, "ha postgres promote db "+replica+" --accept-loss --yes"))
	d.awaitWrites()
	d.must(d.lab.Start(primary))
	if now := d.settle(); now != replica {
		t.Errorf("the primary is on %s, want %s", now, replica)
	}
	d.checkIntegrity()
}

func TestBuiltinPostgresSettings(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, threeHosts, "")
	allShow := func(setting, want string) {
		for _, node := range d.copies {
			d.sees(postgresBin+"psql -Atc 'show "+setting+"' 'host="+addressOf(node)+" "+login+"'", want)
		}
	}
	d.survive(mishap{name: "a reload", inject: func(d *database, primary, _ string) error {
		d.configure(`settings = { work_mem = "7MB" }`)
		allShow("work_mem", "7MB")
		d.sees("ha events", "reloaded on "+primary)
		return nil
	}})
	d.survive(mishap{name: "a rolling restart", moves: true, inject: func(d *database, primary, _ string) error {
		d.configure("settings = { max_connections = 150 }")
		d.sees("ha status", "needs a restart")
		return d.run(primary, "ha resource restart db")
	}})
	allShow("max_connections", "150")

	// A replica may not have less than its primary, so the lower limit begins with a promotion.
	d.configure("settings = { max_connections = 120 }")
	for range 2 {
		d.survive(mishap{name: "a rolling restart to a lower limit", moves: true, inject: func(d *database, primary, _ string) error {
			d.sees("ha status", "needs a restart")
			return d.run(primary, "ha resource restart db")
		}})
	}
	allShow("max_connections", "120")
}

func TestBuiltinPostgresReplicasComeAndGo(t *testing.T) {
	tier.Release(t)
	const readAddress, lines = "10.77.1.101", "read_address = \"10.77.1.101/24\"\n"
	d := newDatabase(t, threeHosts, lines+`nodes = ["host1", "host2"]`)
	d.copies = d.copies[:2]
	readsFromAReplica := func() {
		d.sees(postgresBin+"psql -Atc 'select pg_is_in_recovery()::text' 'host="+readAddress+" connect_timeout=2 "+login+"' 2>/dev/null", "true")
	}
	d.survive(switchover)
	readsFromAReplica()
	d.types("host3", "test ! -e "+dataDirectory)

	d.configure(lines + `never_primary = ["host3"]`)
	d.copies, d.neverPrimary = d.lab.Nodes(), "host3"
	d.settle()
	d.checkCopies()
	d.refused("host1", "ha resource move db host3", "does not allow host3")

	d.configure(lines + `nodes = ["host2", "host3"]`)
	d.copies, d.neverPrimary = d.copies[1:], ""
	d.survive(primaryCrashes)
	readsFromAReplica()
	d.types("host1", "! pidof postgres; test -e "+dataDirectory+"/PG_VERSION")

	// Removing the block deletes nothing, and adding it again resumes the database.
	d.must(d.lab.Apply(t.Context(), d.lab.BaseConfig("normal")))
	for _, node := range d.copies {
		d.await("the server has ended on "+node, func() error { return d.run(node, "! pidof postgres") })
	}
	d.configure(`nodes = ["host2", "host3"]`)
	d.settle()
	d.checkIntegrity()
}

// The hosts are as Debian's package leaves them, and main has data on one of them.
func TestBuiltinPostgresAdoptsDebiansCluster(t *testing.T) {
	tier.Release(t)
	d := databaseOn(t, twoHosts)
	d.form()
	d.must(d.lab.WriteFile(t.Context(), "host1", "/tmp/db.hcl", d.lab.BaseConfig("normal")+`postgres "db" {}`))
	d.refused("host1", "ha plan /tmp/db.hcl", "adopt", "port", "pg_dropcluster")

	d.types("host1", "version="+labtest.PostgresVersion+`; pg_dropcluster $version main; pg_createcluster --start $version main; cd /
		runuser -u postgres -- psql -c "create user app password 'APP-PASSWORD'" -c "create database app owner app" -c "create table old as select 4711 as n"
		pg_ctlcluster $version main stop; echo manual >/etc/postgresql/$version/main/start.conf`)
	d.types("host2", dropMainCluster)
	d.configure(`adopt = "host1"`)
	d.use()
	d.await("Debian's tools see the server", func() error { return d.run("host1", "pg_lsclusters | grep online") })
	d.refused("host1", dropMainCluster, "still running")
	d.refused("host1", "pg_ctlcluster "+labtest.PostgresVersion+" main restart", "disabled")
	d.sees("ha postgres reload db", "host2: reloaded and in force")
	d.survive(switchover)
	d.sees("ha postgres psql db -- -c 'table old'", "4711")
	d.survive(primaryCrashes)
	d.checkIntegrity()
}

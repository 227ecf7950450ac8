package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

func (d *database) planSays(text string, phrases ...string) {
	d.t.Helper()
	d.must(d.lab.WriteFile(d.t.Context(), "host1", "/tmp/db.hcl", d.base+text))
	said := d.types("host1", "ha plan /tmp/db.hcl 2>&1 || true")
	d.t.Log(said)
	for _, phrase := range phrases {
		if !strings.Contains(said, phrase) {
			d.t.Errorf("the plan lacks %q", phrase)
		}
	}
}

func TestBuiltinPostgresKeepsItsPromises(t *testing.T) {
	tier.Release(t)
	const currentReads = "synchronous = 2\nsettings = { synchronous_commit = \"remote_apply\" }\n"
	d := unfencedOn(t, threePlainHosts, "sealing")
	d.create("synchronous_min = 1")
	primary := d.settle()
	d.planSays("postgres \"db\" {\n"+currentReads+"}", "commits alone", "unlike Patroni's, /sync")

	d.sql("create unlogged table cache ()")
	for _, command := range []string{"resource restart db", "resource stop db", "node standby " + primary} {
		d.sees("ha "+command+" --dry-run 2>&1", `unlogged tables or sequences in database "app"`)
	}
	d.types(primary, "! ha node standby --dry-run "+d.replicaOf(primary)+" 2>&1 | grep unlogged")

	d.configure(currentReads + "synchronous_min = 1")
	d.sees("ha status", "2 replicas confirm")
	replay := func(verb string) func(*database, string, string) error {
		return func(d *database, _, replica string) error {
			_, err := d.query(addressOf(replica), "select pg_wal_replay_"+verb+"()")
			return err
		}
	}
	d.survive(mishap{name: "commits wait for a paused replay", inject: replay("pause"), repair: replay("resume")})

	d.survive(mishap{name: "the primary's port is closed to new clients", moves: true,
		inject: func(d *database, primary, _ string) error {
			d.types(primary, lab.NftProgram+` 'add table inet shut; add chain inet shut in { type filter hook input priority 0; }; add rule inet shut in tcp dport 5432 tcp flags == syn drop'`)
			d.awaitSuccessor(primary)
			t.Log(d.types(primary, "ha status; ha events | tail -15"))
			return nil
		},
		repair: func(d *database, primary, _ string) error {
			return d.run(primary, lab.NftProgram+" delete table inet shut")
		},
	})
}

// With synchronous_min = 1, a primary that loses its replicas and then its host loses no commit. Only its
// sequences can repeat a value.
func TestBuiltinPostgresNeverCommitsAlone(t *testing.T) {
	tier.Release(t)
	d := unfencedOn(t, threePlainHosts, "sealing")
	d.create("synchronous_min = 1")
	primary := d.settle()
	d.sql("create sequence tickets")
	d.types(primary, lab.NftProgram+` 'add table inet cut; add chain inet cut out { type filter hook output priority 0; }; add rule inet cut out ip daddr { `+strings.Join(d.addresses(), ", ")+`, 10.77.2.0/24 } tcp sport 5432 tcp flags & syn == 0 drop'`)
	d.awaitStatus(primary, "^database db: waiting")
	drawn := d.sql("begin; select nextval('tickets'); rollback")
	d.must(d.lab.Crash(primary))
	d.lose(primary)
	d.checkCopies()
	if again := d.sql("select nextval('tickets')"); again != drawn {
		t.Errorf("the manual says that %s can be drawn again, but the successor gives %s", drawn, again)
	}
}

func TestBuiltinPostgresKeepsWorkByHandInStandby(t *testing.T) {
	tier.Release(t)
	const asPostgres = "cd /; runuser -u postgres -- "
	pgCtl := asPostgres + postgresBin + "pg_ctl -D " + dataDirectory + " -l /tmp/by-hand.log "
	const commit = "; " + asPostgres + "psql -c 'set synchronous_commit = local' -c 'create table by_hand ()'; "
	d := newUnfenced(t, threePlainHosts, "sealing")
	for _, work := range []string{
		pgCtl + "start" + commit + pgCtl + "stop",
		pgCtl + "restart" + commit + pgCtl + "stop", // it reuses the cluster's options
		asPostgres + postgresBin + "postgres --single -D " + dataDirectory + " postgres <<END\ncreate table by_hand ()\nEND",
	} {
		former := d.settle()
		d.types(former, "ha node standby "+former+"; ha wait; rm -f "+dataDirectory+"/standby.signal")
		d.types(former, work)
		d.types(former, "timeout 10 ha node online "+former+" || true")
		d.awaitStatus(former, "has changes that the primary lacks")
		d.awaitStatus(former, "read-only server, then run: ha postgres rebuild db "+former)
		t.Log(d.types(former, asPostgres+"psql -c 'table by_hand'; ha status"))
		d.types(former, "ha postgres rebuild db --yes "+former)
	}
	d.settle()
	d.checkCopies()
}

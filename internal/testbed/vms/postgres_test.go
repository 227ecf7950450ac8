package vms

import (
	"testing"

	"linuxha/internal/testbed/tier"
)

const databaseAddress = "10.77.1.101"

var postgres = store{
	client: "psql -qAtX -v ON_ERROR_STOP=1 'host=" + databaseAddress + " user=app password=APP-PASSWORD dbname=postgres connect_timeout=10'",
	write:  "insert into numbers values ($n) returning n;",
	read:   "select n from numbers;",
}

// createDatabase applies the README's block. It omits synchronous_min, with which the survivor of
// two copies would confirm no commit.
func (c *cluster) createDatabase() writer {
	c.t.Helper()
	c.apply(`postgres "db" {
  address       = "` + databaseAddress + `/24"
  clients       = ["10.77.1.0/24"]
  promote_after = "sealing"
}`)
	c.awaitGreen()
	c.run(c.holderOf(databaseAddress), `ha postgres psql db -- -c "create user app password 'APP-PASSWORD';
		create table numbers (n bigint primary key); grant all on numbers to app"`)
	return c.startWriter(postgres)
}

// oomScores prints those of the postmaster and of one of its children.
const oomScores = "cat /proc/$(pgrep -ox postgres)/oom_score_adj /proc/$(pgrep -u postgres -f checkpointer)/oom_score_adj"

func TestPostgresOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{})
	w := c.createDatabase()
	for _, guest := range guests {
		if c.run(guest, oomScores) != "-900\n0" {
			t.Error("want the OOM scores of Debian's unit, -900 and 0")
		}
	}
	for range 2 {
		primary := w.victim(databaseAddress)
		c.cutPower(primary)
		w.verify()
		c.powerOn(primary)
	}

	w.victim(databaseAddress)
	c.blackout()
	w.verify()
	c.awaitGreen()
}

package vms

import (
	"testing"

	"linuxha/internal/testbed/lab"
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
func (c *cluster) createDatabase() {
	c.t.Helper()
	c.apply(`postgres "db" {
  address       = "` + databaseAddress + `/24"
  clients       = ["10.77.1.0/24"]
  promote_after = "sealing"
}`)
	c.awaitGreen()
	c.run(c.holderOf(databaseAddress), `ha postgres psql db -- -c "create user app password 'APP-PASSWORD';
		create table numbers (n bigint primary key); grant all on numbers to app"`)
}

// oomScores prints those of the postmaster and of one of its children.
const oomScores = "cat /proc/$(pgrep -ox postgres)/oom_score_adj /proc/$(pgrep -u postgres -f checkpointer)/oom_score_adj"

// isolateGuests returns a command that stops or resumes the traffic between the guests only.
func isolateGuests(state string) string {
	return "for guest in vm1 vm2; do bridge link set dev $guest isolated " + state + "; done"
}

func TestPostgresOnRealKernels(t *testing.T) {
	tier.Release(t)
	c := newCluster(t, setup{})
	c.createDatabase()
	w := c.startWriter(postgres)
	for _, guest := range guests {
		if c.run(guest, oomScores) != "-900\n0" {
			t.Error("want the OOM scores of Debian's unit, -900 and 0")
		}
	}
	for _, isolation := range []string{"0", "1s"} {
		primary := w.victim(databaseAddress)
		// An asynchronous primary would confirm commits meanwhile that its replica never gets.
		c.run(lab.Client, isolateGuests("on")+"; sleep "+isolation)
		c.cutPower(primary)
		c.run(lab.Client, isolateGuests("off"))
		w.verify()
		c.powerOn(primary)
	}

	w.surviveBlackout()
}

package acceptance

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// database is a built-in PostgreSQL under test.
type database struct {
	admin
	copies         []string // the nodes that are to have one
	incomplete     bool     // some node is to stay away
	neverPrimary   string
	base           string   // the configuration without the database
	writeTo        []string // the addresses that clients try
	random         *rand.Rand
	virtualIP      netip.Prefix
	promoteAfter   string // "" leaves the option out
	writesDirectly bool   // clients also write to each host's own address
	direct         writes // their commits, which end no gap
	// healthy returns the primary's host if all copies work. Only the benchmark's Patroni replaces it.
	healthy func() (string, error)
}

var (
	postgresBin     = labtest.PostgresPrograms + "/bin/"
	dropMainCluster = "pg_dropcluster " + labtest.PostgresVersion + " main"
)

const (
	seedVariable   = "HA_ACCEPTANCE_SEED"   // repeats the choice of faults, though not their timing
	faultsVariable = "HA_ACCEPTANCE_FAULTS" // the number of random faults
)

func databaseOn(t *testing.T, spec lab.Spec) *database {
	Need(t, labtest.PostgresPackage)
	d := &database{admin: admin{trial{t: t, lab: labtest.Up(t, spec)}}}
	if d.copies = d.lab.Nodes(); spec.Witness {
		d.copies = d.copies[:len(d.copies)-1]
	}
	d.base, d.writeTo, d.healthy = d.lab.BaseConfig("normal"), []string{writeAddress}, d.agreesOnHealth
	d.virtualIP = netip.MustParsePrefix(writeAddress + "/24")
	seed := setting(t, seedVariable, 1+rand.N(1_000_000))
	d.random = rand.New(rand.NewPCG(uint64(seed), 0))
	t.Logf("%s=%d", seedVariable, seed)
	t.Cleanup(d.explain)
	return d
}

// selectVersion makes the server in HA_POSTGRES_BIN, if that is set, the only one on the nodes.
func (d *database) selectVersion() {
	bin := os.Getenv("HA_POSTGRES_BIN")
	if bin == "" {
		return
	}
	for _, node := range d.copies {
		_, err := shell(d.t.Context(), d.lab, node, `version=$("$1/postgres" --version | grep -oP '[)] \K\d+')
			find /usr/lib/postgresql/*/bin/postgres ! -samefile "$1/postgres" -delete
			mkdir /usr/pgsql-$version
			ln -s "$1" /usr/pgsql-$version/bin`, bin)
		d.must(err)
	}
}

// newDatabase creates a database with further lines in its block, and has a client write to it.
func newDatabase(t *testing.T, spec lab.Spec, lines string) *database {
	d := databaseOn(t, spec)
	d.dropDebiansCluster()
	d.create(lines)
	return d
}

func (d *database) dropDebiansCluster() {
	for _, node := range d.lab.Nodes() {
		d.types(node, dropMainCluster)
	}
}

func (d *database) create(lines string) {
	d.form()
	d.configure(lines)
	d.sees(`ha postgres psql db -- -c "create user app password 'APP-PASSWORD'" -c "create database app owner app"`, "CREATE DATABASE")
	d.use()
}

func (d *database) form() {
	if err := d.lab.Form(d.t.Context(), "normal"); err != nil {
		d.t.Fatal(err)
	}
}

func (d *database) configure(lines string) {
	d.t.Helper()
	if d.promoteAfter != "" {
		lines += fmt.Sprintf("\npromote_after = %q", d.promoteAfter)
	}
	clients := `"10.77.1.0/24"`
	if d.virtualIP.Addr().Is6() {
		clients += fmt.Sprintf(", %q", d.virtualIP.Masked())
	}
	block := fmt.Sprintf("postgres \"db\" {\n  address = %q\n  clients = [%s]\n%s\n}\n", d.virtualIP, clients, lines)
	if err := d.lab.Apply(d.t.Context(), d.base+block); err != nil {
		d.t.Fatal(err)
	}
}

// use starts the client. Its user may inspect the servers, so that checks need not trust the cluster.
func (d *database) use() {
	d.sees(`ha postgres psql db -- -d app -c "alter user app superuser" -c "create table numbers (n bigint primary key)"`, "CREATE TABLE")
	d.startClient()
}

func (d *database) query(address, sql string) (string, error) {
	limit := "timeout 30 "
	if d.lab.Spec.Kernel != "" { // emulated hosts
		limit = "timeout 300 "
	}
	said, err := shell(d.t.Context(), d.lab, lab.Client, limit+postgresBin+`psql -XqtA "$1" -c "$2"`, "host="+address+" connect_timeout=2 "+login, sql)
	return strings.TrimSpace(said), err
}

// settle waits until the database is healthy, and returns the primary's host.
func (d *database) settle() (primary string) {
	d.t.Helper()
	d.await("a primary, and replicas that stream", func() (err error) {
		primary, err = d.healthy()
		return err
	})
	return primary
}

// agreesOnHealth succeeds if the cluster reports a healthy database with all copies, and the primary agrees.
func (d *database) agreesOnHealth() (primary string, err error) {
	s, err := d.lab.ClusterStatus(d.t.Context())
	if err != nil {
		return "", err
	}
	if !d.incomplete && !d.lab.AllOnline(s) || len(s.Databases) != 1 || len(s.Moves)+len(s.Restarts) > 0 {
		return "", errors.New(lab.Describe(s))
	}
	db := s.Databases[0]
	working := slices.DeleteFunc(slices.Clone(db.Copies), func(c client.Copy) bool {
		return c.State != client.CopyStreaming || !c.Confirms && c.Node != d.neverPrimary
	})
	if db.State != client.DatabaseServing || !db.Protected || len(working) != len(d.copies)-1 {
		return "", fmt.Errorf("the status is %+v", db)
	}
	got, err := d.query(d.virtualIP.Addr().String(), "select count(*) from pg_stat_replication where state = 'streaming' and usename <> 'app'") // not a subscriber
	if err == nil && got != strconv.Itoa(len(working)) {
		return "", fmt.Errorf("the status shows %d replicas, and the primary %s", len(working), got)
	}
	return db.Primary, err
}

// checkCopies fails the test unless every copy gets all rows that have been acknowledged so far.
func (d *database) checkCopies() {
	d.t.Helper()
	d.awaitWrites()
	confirmed := append(d.writes.confirmed(), d.direct.confirmed()...)
	for _, node := range d.copies {
		var stored string
		// A copy that has the newest row has replayed everything before it.
		newest := slices.MaxFunc(confirmed, func(a, b write) int { return a.begin.Compare(b.begin) })
		older := slices.DeleteFunc(slices.Clone(confirmed), func(w write) bool { return w.end.After(newest.begin) })
		d.await(node+" has the newest row", func() (err error) {
			if stored, err = d.query(addressOf(node), "select n from numbers"); err == nil && missing([]write{newest}, stored) != nil {
				return fmt.Errorf("it lacks %d", newest.number)
			}
			return err
		})
		if lost := missing(older, stored); len(lost) > 0 {
			d.t.Fatalf("%s lacks %d of %d acknowledged rows: %v", node, len(lost), len(older), lost)
		}
	}
}

// checkIntegrity runs pg_amcheck on every copy.
func (d *database) checkIntegrity() {
	d.t.Helper()
	if _, err := d.query(d.virtualIP.Addr().String(), "create extension if not exists amcheck"); err != nil {
		d.t.Fatal(err)
	}
	d.checkCopies() // then all have the extension
	for _, node := range d.copies {
		d.types(lab.Client, "PGPASSWORD=APP-PASSWORD "+postgresBin+"pg_amcheck --heapallindexed -U app -d app -h "+addressOf(node))
	}
}

// mishap is a fault of a database. Its repair restores only power and cables.
type mishap struct {
	name   string
	inject func(d *database, primary, replica string) error
	repair func(d *database, primary, replica string) error // may be nil
	moves  bool                                             // the primary must end up on another host
}

// survive takes a healthy database through a fault until it is healthy again, and returns the
// longest gap between two acknowledged commits.
func (d *database) survive(m mishap) time.Duration {
	d.t.Helper()
	primary := d.settle()
	replica := d.replicaOf(primary)
	d.awaitWrites()
	begin := time.Now()
	if err := m.inject(d, primary, replica); err != nil {
		d.t.Fatalf("%s: %v", m.name, err)
	}
	d.awaitWrites()
	recovered := time.Now()
	if m.repair != nil {
		if err := m.repair(d, primary, replica); err != nil {
			d.t.Fatalf("after %s: %v", m.name, err)
		}
	}
	after := d.settle()
	took := time.Since(begin)
	if m.moves && after == primary {
		d.t.Errorf("%s: the primary is still on %s", m.name, primary)
	}
	d.checkCopies()
	gap := d.writes.longestGap(begin).length()
	d.t.Logf("%s %s: primary %s, then %s; longest gap %.2f s, and %.2f s during the repair; healthy after %.1f s, the repair took %.1f s",
		begin.Format(time.TimeOnly), m.name, primary, after, gap.Seconds(), d.writes.longestGap(recovered).length().Seconds(), took.Seconds(), begin.Add(took).Sub(recovered).Seconds())
	return gap
}

// explain logs what the hosts know when the test has failed.
func (d *database) explain() {
	if !d.t.Failed() {
		return
	}
	for _, node := range d.lab.Nodes() {
		said, err := shell(context.Background(), d.lab, node, `set +e; exec 2>&1; timeout 5 ha status; tail -n 40 /dev/null /run/ha/postgres*/db-server.log $(ls /var/log/patroni.log 2>/dev/null); true`)
		d.t.Logf("%s (%v):\n%s", node, err, said)
	}
}

func (d *database) replicaOf(primary string) string {
	return d.copies[(slices.Index(d.copies, primary)+1)%len(d.copies)]
}

// forget gives up the writes so far.
func (w *writes) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = nil
}

package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

const resource = "db-server"

// fixture is a database on three nodes, which have an agent and a loopback address each. The test
// plays the cluster's part.
type fixture struct {
	*testing.T
	a, b, c  *node
	system   string
	epoch    uint64
	serial   uint64
	reserved net.Listener // keeps others from the servers' port number

	mu      sync.Mutex
	secrets [][32]byte
	reports map[string]event.Replica // the last one that the test has asked each node for
}

type node struct {
	f       *fixture
	name    string
	id      replication.CopyID
	address netip.Addr
	dir     string
	host    plugin.Host
	daemon  *plugintest.Node
	agent   *Agent
	params  map[string]string
	notices chan event.ResourceNotice
}

// programs returns the directory of the PostgreSQL to test. HA_POSTGRES_BIN selects another version.
func programs(t *testing.T) string {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if bin := os.Getenv("HA_POSTGRES_BIN"); bin != "" {
		return bin
	} else if len(found) == 0 {
		t.Skip("PostgreSQL is not installed")
	}
	return filepath.Dir(found[len(found)-1])
}

func serverUser(t *testing.T) string {
	if os.Geteuid() == 0 {
		return "postgres"
	}
	u, err := user.Current()
	if err != nil {
		t.Skip(err)
	}
	return u.Username
}

// sharedTempDir returns a directory that the server's user can enter, with a path that fits a socket's.
func sharedTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "ha-pg-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// newFixture starts the instances, which have no data yet.
func newFixture(t *testing.T) *fixture {
	f := newHosts(t)
	for _, n := range []*node{f.a, f.b, f.c} {
		n.run("start", cluster.CodeOK)
	}
	return f
}

func newHosts(t *testing.T) *fixture {
	bin, root := programs(t), sharedTempDir(t)
	f := &fixture{T: t, secrets: [][32]byte{{1}}, reports: map[string]event.Replica{}}
	boot, err := spawn.BootID()
	f.must(err)
	f.reserved, err = net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	port := f.reserved.Addr().(*net.TCPAddr).Port
	t.Cleanup(func() { f.reserved.Close() })
	for i, n := range []**node{&f.a, &f.b, &f.c} {
		name, address := string(rune('a'+i)), netip.AddrFrom4([4]byte{127, 0, 0, byte(11 + i)})
		dir := filepath.Join(root, name)
		self := &node{f: f, name: name, id: replication.CopyID(i + 1), address: address, dir: dir, notices: make(chan event.ResourceNotice, 100)}
		self.params = map[string]string{
			"bin": bin, "data": dir + "/data", "port": strconv.Itoa(port), "user": serverUser(t), "clients": "127.0.0.0/8",
			"settings": fmt.Sprintf("unix_socket_directories = %s/data.ha\nshared_buffers = 8MB\nmax_connections = 20\n", dir),
		}
		self.daemon = newDaemon(name, self.notices)
		self.host = plugin.Host{WhileServing: func(_ string, work func()) { work() }, Node: name, Run: dir + "/run", Boot: boot, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
			Daemon: withReplicas{self.daemon, func() []event.Replica {
				f.mu.Lock()
				defer f.mu.Unlock()
				return slices.Collect(maps.Values(f.reports))
			}},
			Secrets: func(string) [][32]byte {
				f.mu.Lock()
				defer f.mu.Unlock()
				return f.secrets
			},
		}
		*n = self
		self.open()
		t.Cleanup(self.close)
	}
	return f
}

// withReplicas is a daemon that knows the newest reports of all nodes.
type withReplicas struct {
	plugin.Node
	replicas func() []event.Replica
}

func (d withReplicas) State() (*cluster.State, *event.Local) {
	state, local := d.Node.State()
	current := *local
	current.Replicas = d.replicas()
	return state, &current
}

// newDaemon returns a member of the cluster of a, b and c.
func newDaemon(name string, notices chan<- event.ResourceNotice) *plugintest.Node {
	daemon := plugintest.New(name)
	daemon.Change(func(state *cluster.State, _ *event.Local) {
		state.Members = []cluster.Member{
			{Name: "a", Links: []string{"127.0.0.11"}}, {Name: "b", Links: []string{"127.0.0.12"}}, {Name: "c", Links: []string{"127.0.0.13"}},
		}
		for i := range state.Members {
			state.Members[i].Format = cluster.Format
		}
	})
	daemon.Notified = func(n event.Notice) {
		if notice, ok := n.(event.ResourceNotice); ok {
			notices <- notice
		}
	}
	return daemon
}

// newCluster returns a primary a, whose commits b or c confirms.
func newCluster(t *testing.T) *fixture { return newFixture(t).found() }

func (f *fixture) found() *fixture {
	f.a.job(replication.Order{Kind: replication.Create})
	f.system = f.a.seal().System
	f.a.promote(2, 0)
	f.a.sql("create table t (id int primary key, v text)")
	for _, n := range []*node{f.b, f.c} {
		n.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
		n.follow(f.a)
	}
	f.a.require(1, f.b, f.c)
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) until(what string, done func() bool) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
	defer cancel()
	if cadence.Poll(ctx, func() (bool, error) { return done(), nil }) != nil {
		f.Fatalf("timed out waiting until %s", what)
	}
}

func (f *fixture) set(k int, members []*node) replication.Set {
	f.serial++
	set := replication.Set{Serial: f.serial, K: k}
	for _, n := range members {
		set.Members = append(set.Members, replication.Member{Node: n.name, Copy: n.id})
	}
	return set
}

func (n *node) open() {
	agent, err := Open(n.host)
	n.f.must(err)
	n.agent = agent.(*Agent)
	n.agent.layout.Root, n.agent.listen = n.dir, n.address.String()
}

func (n *node) close() {
	if n.f.Failed() {
		log, _ := os.ReadFile(filepath.Join(n.host.Run, serverDirectory, resource+".log"))
		fmt.Fprintf(n.f.Output(), "log of %s:\n%s", n.name, log[max(0, len(log)-2500):])
	}
	op := n.op("stop")
	op.Timeout = time.Second
	if result := n.agent.Run(context.Background(), op); result.Code != cluster.CodeOK {
		n.f.Errorf("stop %s: %+v", n.name, result)
	}
	n.agent.Close()
}

func (n *node) op(action string) event.Operation {
	op := event.Operation{Name: resource, Resource: resource, Agent: builtin.Postgres.Agent, Action: action, Timeout: time.Minute}
	for name, value := range n.params {
		op.Params = append(op.Params, cluster.NVPair{Name: name, Value: value})
	}
	if action == "monitor" {
		op.Interval = time.Second
	}
	return op
}

func (n *node) run(action string, want int) {
	n.f.Helper()
	if result := n.agent.Run(n.f.Context(), n.op(action)); result.Code != want {
		n.f.Fatalf("%s on %s: %+v, want code %d", action, n.name, result, want)
	}
}

func (n *node) try(order replication.Order) error {
	ctx, cancel := context.WithTimeout(n.f.Context(), time.Minute)
	defer cancel()
	order.System, order.Epoch, order.Copy = n.f.system, n.f.epoch, n.id
	return n.agent.Execute(ctx, n.op("start"), order)
}

func (n *node) report() replication.Report {
	n.f.Helper()
	report, err := n.agent.Inspect(n.f.Context(), n.op("start"))
	n.f.must(err)
	n.f.mu.Lock()
	defer n.f.mu.Unlock()
	shared := report
	shared.History = nil // as in a cluster
	n.f.reports[n.name] = event.Replica{Node: n.name, Resource: resource, Report: shared}
	return report
}

func (n *node) job(order replication.Order) replication.Report {
	n.f.Helper()
	n.f.must(n.try(order))
	n.f.until("the job has ended", func() bool { return n.report().Job == nil })
	report := n.report()
	if report.Data != replication.Present || report.Copy != n.id || report.Problem != "" {
		n.f.Fatalf("after the job %s on %s: %+v", order.Kind, n.name, report)
	}
	return report
}

func (n *node) seal() (report replication.Report) {
	n.f.Helper()
	n.f.until(n.name+" is sealed", func() bool {
		n.f.must(n.try(replication.Order{Kind: replication.Seal}))
		report = n.report()
		return report.Sealed
	})
	return report
}

func (n *node) promote(timeline uint32, k int, members ...*node) {
	n.f.Helper()
	n.f.epoch++
	op := n.op("promote")
	op.Promotion = &replication.Order{Kind: replication.Promote, System: n.f.system, Epoch: n.f.epoch, Copy: n.id, Timeline: timeline, Set: n.f.set(k, members)}
	for range 2 { // it is idempotent
		if result := n.agent.Run(n.f.Context(), op); result.Code != cluster.CodeOK {
			n.f.Fatalf("promote %s: %+v", n.name, result)
		}
	}
	if r := n.report(); r.Role != replication.Primary || r.Position.Timeline != timeline || r.History.Timeline() != timeline || r.Enforced != n.f.serial {
		n.f.Fatalf("after its promotion onto timeline %d, %s reports %+v", timeline, n.name, r)
	}
}

func (n *node) require(k int, members ...*node) {
	n.f.Helper()
	order := replication.Order{Kind: replication.Require, Set: n.f.set(k, members)}
	n.f.until("the set is in force", func() bool {
		n.f.must(n.try(order))
		r := n.report()
		return r.Enforced == order.Set.Serial && r.EnforcedAt != 0
	})
}

func (n *node) point(primary *node) {
	n.f.Helper()
	n.f.must(n.try(replication.Order{Kind: replication.Follow, Source: primary.name, Name: replication.Member{Copy: n.id}.Name(n.f.epoch)}))
}

func (n *node) follow(primary *node) {
	n.f.Helper()
	n.point(primary)
	n.catchUp(primary)
}

func (n *node) catchUp(source *node) {
	n.f.Helper()
	goal := source.report().Position
	n.f.until(n.name+" has caught up with "+source.name, func() bool {
		at := n.report().Position
		return at.Timeline == goal.Timeline && at.Offset >= goal.Offset
	})
}

func (n *node) connect() *session.Session {
	n.f.Helper()
	s, err := n.agent.instance(resource).connect(n.f.Context())
	n.f.must(err)
	return s
}

// sql returns the first value of a query's result. Its commit waits for no replica.
func (n *node) sql(query string) string {
	n.f.Helper()
	s := n.connect()
	defer s.Close()
	rows, err := s.Rows(n.f.Context(), "set search_path = public; "+query)
	if n.f.must(err); len(rows) == 0 {
		return ""
	}
	return rows[0][0]
}

// send runs statements as a client does, and delivers their outcome.
func (n *node) send(query string) <-chan error {
	s, outcome := n.connect(), make(chan error, 1)
	go func() {
		defer s.Close()
		outcome <- s.Exec(n.f.Context(), "set search_path = public; set synchronous_commit = on; "+query)
	}()
	return outcome
}

func (n *node) insert(id int) <-chan error {
	return n.send(fmt.Sprintf("insert into t values (%d)", id))
}

func (f *fixture) outcome(sent <-chan error) error {
	f.Helper()
	f.until("the client has an answer", func() bool { return len(sent) > 0 })
	return <-sent
}

// stall inserts a row whose commit must wait for a replica.
func (n *node) stall(id int) <-chan error {
	n.f.Helper()
	sent := n.insert(id)
	n.f.until("the commit waits", func() bool {
		if len(sent) > 0 {
			n.f.Fatalf("the commit of row %d did not wait: %v", id, <-sent)
		}
		return n.sql("select count(*) from pg_stat_activity where wait_event = 'SyncRep'") != "0"
	})
	return sent
}

func (n *node) wantRows(want string) {
	n.f.Helper()
	if got := n.sql("select string_agg(id::text, ' ' order by id) from t where id < 100"); got != want {
		n.f.Fatalf("%s has the rows %q, want %q", n.name, got, want)
	}
}

// fill writes some megabytes of rows that wantRows ignores.
func (n *node) fill(megabytes int) {
	n.sql(fmt.Sprintf("insert into t select (select greatest(max(id), 100) from t) + i, repeat('x', 1000) from generate_series(1, %d) i", megabytes*1000))
}

func (n *node) postmaster() int { return n.agent.instance(resource).state().Dir.Postmaster().PID }

// freeze suspends a process of the server, and returns the function that resumes it.
func (n *node) freeze(kind string) (thaw func()) {
	pid, err := strconv.Atoi(n.sql("select pid from pg_stat_activity where backend_type = " + session.Literal(kind)))
	n.f.must(err)
	n.f.must(syscall.Kill(pid, syscall.SIGSTOP))
	return func() { syscall.Kill(pid, syscall.SIGCONT) }
}

// crash kills the postmaster, and recovers the instance as the cluster would.
func (n *node) crash(want int) {
	n.f.Helper()
	n.f.must(syscall.Kill(n.postmaster(), syscall.SIGKILL))
	n.f.until("the end is noticed", func() bool { return len(n.notices) > 0 })
	<-n.notices
	n.run("monitor", want)
	n.run("demote", cluster.CodeOK)
	n.run("stop", cluster.CodeOK)
	n.run("monitor", cluster.CodeNotRunning)
	n.run("start", cluster.CodeOK)
}

func (n *node) configure(settings ...string) {
	n.f.Helper()
	n.params["settings"] += strings.Join(settings, "\n") + "\n"
	n.run("reload-agent", cluster.CodeOK)
}

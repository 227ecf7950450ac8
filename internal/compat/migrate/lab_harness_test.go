package migrate

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// workload is a service as shell scripts.
type workload struct {
	cib       string
	links     int    // of Corosync, if more than one; ha gets the first
	customize string // on each host, before Pacemaker starts
	prepare   func(*site)
	processes string // prints a host's process IDs
	request   string // of the client, with its number in $n
	redundant string // succeeds once a failover can work
	rejoin    string // on a host that was fenced
	count     string // prints how many of the requests up to $n are stored
}

// site is Debian's Pacemaker with a workload, beside an empty ha cluster.
type site struct {
	*testing.T
	workload
	lab      *lab.Lab
	began    time.Time
	requests string // the number of the client's last one
}

const installPacemaker = `cp -rs --remove-destination /opt/ha-lab-peers/usr /
	cp --remove-destination /opt/ha-lab-peers/lib/systemd/system/corosync.service /opt/ha-lab-peers/lib/systemd/system/pacemaker.service /lib/systemd/system
	getent group haclient || groupadd --system haclient
	getent passwd hacluster || useradd --system --gid haclient hacluster
	rm -rf /var/lib/pacemaker /var/lib/corosync
	install -d /var/lib/corosync /etc/corosync
	install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine
	install -o hacluster -g haclient -m 600 /tmp/cib.xml /var/lib/pacemaker/cib
	cp /tmp/corosync.conf /etc/corosync
	systemctl enable corosync pacemaker`

const corosyncConf = `totem {
  version: 2
  cluster_name: old
  token: 5000
}
system {
  move_to_root_cgroup: no
}
quorum {
  provider: corosync_votequorum
  two_node: %d
}
nodelist {
%s}
`

func newSite(t *testing.T, nodes int, w workload) *site {
	if _, err := os.Stat("/opt/ha-lab-peers/versions"); err != nil {
		t.Skip("scripts/lab-peers fetches Pacemaker")
	}
	t.Parallel()
	links := cmp.Or(w.links, 1)
	s := &site{T: t, workload: w, began: time.Now(), requests: "0", lab: labtest.UpWithSystemd(t, lab.Spec{Nodes: nodes, Links: links})}
	s.everywhere("systemctl is-system-running --wait || true") // the boot empties /tmp
	var list string
	for i, node := range s.lab.Nodes() {
		list += fmt.Sprintf("  node {\n    name: %s\n    nodeid: %d\n", node, i+1)
		for link := range links {
			list += fmt.Sprintf("    ring%d_addr: %s\n", link, lab.Address(i+1, link+1))
		}
		list += "  }\n"
	}
	for _, node := range s.lab.Nodes() {
		s.must(s.lab.WriteFile(t.Context(), node, "/tmp/corosync.conf", fmt.Sprintf(corosyncConf, 3-nodes, list)))
		s.upload(node, "base.xml")
	}
	s.everywhere(installPacemaker)
	s.everywhere(w.customize)
	s.everywhere("systemctl start corosync")
	s.everywhere("systemctl start pacemaker")
	w.prepare(s)
	s.sh("host1", "ha init --name web --detection patient --link 10.77.1.1")
	for _, node := range s.lab.Nodes()[1:] {
		s.sh(node, regexp.MustCompile(`ha join \S+ --token \S+`).FindString(s.sh("host1", "ha token")))
	}
	s.await("host1", fmt.Sprintf(`[ $(cibadmin --query | grep -c 'join="member"') = %d ]`, nodes))
	s.upload("host1", w.cib)
	s.sh("host1", "cibadmin --modify --xml-file /tmp/cib.xml; crm_ticket --ticket west --grant --force")
	s.awaitService()
	return s
}

func (s *site) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *site) upload(node, name string) {
	text, err := os.ReadFile("testdata/" + name)
	s.must(err)
	document := strings.ReplaceAll(string(text), "NODES", strings.Join(s.lab.Nodes(), " "))
	s.must(s.lab.WriteFile(s.Context(), node, "/tmp/cib.xml", labtest.AdaptPostgresVersion(document)))
}

func (s *site) try(node, script string) (string, error) {
	out, _, err := s.lab.Output(s.Context(), node, "bash", "-ec", "exec 2>&1\n"+script)
	return strings.TrimSpace(out), err
}

func (s *site) sh(node, script string) string {
	s.Helper()
	out, err := s.try(node, script)
	if err != nil {
		s.fail(node, script, out)
	}
	return out
}

func (s *site) fail(node, script, out string) {
	s.Helper()
	status, _ := s.try("host1", "set +e; ha status; ha events | tail -n 20; crm_mon -1Arfc; crm_simulate -LR; tail /var/log/postgresql/ha.log; "+
		"grep -E 'notice:|warning:|error:' /var/log/pacemaker/pacemaker.log | tail -n 80")
	s.Fatalf("%s: %s\n%s\n\n%s", node, script, out, status)
}

func (s *site) everywhere(script string) (out []string) {
	s.Helper()
	for _, node := range s.lab.Nodes() {
		out = append(out, s.sh(node, script))
	}
	return out
}

func (s *site) await(node, script string) {
	s.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
		if out, err := s.try(node, script); err == nil {
			return
		} else if time.Now().After(deadline) {
			s.fail(node, script, out)
		}
	}
}

// expect runs a command on host1, and checks its exit code and output.
func (s *site) expect(command string, code int, words ...string) {
	s.Helper()
	out := s.sh("host1", "set +e; "+command+`; echo "exit $?."`)
	s.Logf("%.0f s: %s\n%s", time.Since(s.began).Seconds(), command, out)
	for _, word := range append(words, fmt.Sprintf("exit %d.", code)) {
		if !strings.Contains(out, word) {
			s.fail("host1", command, "its output lacks: "+word)
		}
	}
}

func (s *site) awaitService() {
	s.Helper()
	s.await(lab.Client, "n=0; "+s.request)
	s.await("host1", "systemctl -q is-active pacemaker || PATH=/run/ha/sbin:$PATH; "+s.redundant)
}

// holder returns the one host with the virtual IP.
func (s *site) holder() string {
	s.Helper()
	holders := strings.Fields(strings.Join(s.everywhere(`if ip address | grep -q 10.77.1.100/; then hostname; fi`), " "))
	if len(holders) != 1 {
		s.fail("all", "ip address", fmt.Sprint("the holders are ", holders))
	}
	return holders[0]
}

// undisturbed fails if a request fails, or a process of the service changes, during the work.
func (s *site) undisturbed(work func()) {
	s.Helper()
	before := fmt.Sprint(s.holder(), s.everywhere(s.processes))
	result := make(chan string, 1)
	go func() {
		out, _ := s.try(lab.Client, "n="+s.requests+`; until [ -e /tmp/stop ]; do n=$((n+1)); `+s.request+` || echo failed; sleep 0.2; done; rm /tmp/stop; echo $n`)
		result <- out
	}()
	work()
	s.sh(lab.Client, "touch /tmp/stop")
	last := <-result
	if !regexp.MustCompile(`^\d+$`).MatchString(last) || last == s.requests {
		s.Fatalf("the client says: %.500s", last)
	}
	s.requests = last
	if after := fmt.Sprint(s.holder(), s.everywhere(s.processes)); after != before {
		s.Fatalf("the holder and the processes were %s, and are %s", before, after)
	}
	s.Logf("%s requests so far, none failed; unchanged: %s", last, before)
}

// failOver cuts the holder's power. Only a fencing turns it on again.
func (s *site) failOver() {
	s.Helper()
	old := s.holder()
	s.must(s.lab.Crash(old))
	s.await(lab.Client, "n=0; "+s.request)
	s.await(old, s.rejoin)
	if s.count != "" {
		if stored := s.sh(lab.Client, "n="+s.requests+"; "+s.count); stored != s.requests {
			s.Fatalf("%s of %s commits are left", stored, s.requests)
		}
	}
	s.Logf("%.0f s: failed over from %s to %s", time.Since(s.began).Seconds(), old, s.holder())
}

var nginx = workload{
	cib: "nginx.xml", processes: "systemctl show --value --property MainPID nginx", redundant: "true", rejoin: "true",
	request: "curl -fsS -m 10 -o /dev/null http://10.77.1.100/",
	prepare: func(s *site) { labtest.NeedPrograms(s, "nginx", "curl") },
}

var (
	pgEnvironment = "export PATH=" + labtest.PostgresPrograms + "/bin:$PATH PGDATA=/var/lib/postgresql/ha/data; cd /; pg() { runuser -u postgres -- \"$@\"; }\n"
	psql          = "timeout 20 " + labtest.PostgresPrograms + "/bin/psql -qAt 'host=10.77.1.100 user=postgres connect_timeout=10' -c "
)

var pgsql = workload{
	cib: "pgsql.xml", processes: "head -n 1 /var/lib/postgresql/ha/data/postmaster.pid",
	request:   psql + `"insert into numbers values ($n)"`,
	count:     psql + `"select count(*) from numbers where n between 1 and $n"`,
	redundant: `cibadmin --query >/tmp/now.xml; grep -q HS:sync /tmp/now.xml; grep -q 'name="master-pg" value="100"' /tmp/now.xml; [ $(grep -c 'value="STREAMING' /tmp/now.xml) = $(($(grep -c '<node_state' /tmp/now.xml) - 1)) ]`,
	rejoin: pgEnvironment + `rm -rf $PGDATA.new; pg pg_basebackup --no-sync -h 10.77.1.100 -c fast -D $PGDATA.new
		rm -rf $PGDATA; mv $PGDATA.new $PGDATA; rm $PGDATA/../agent/PGSQL.lock`,
	prepare: func(s *site) {
		labtest.NeedPrograms(s, labtest.PostgresPrograms+"/bin/initdb")
		// Pacemaker 2.1.5 misreads "-p -v -INFINITY" from resource-agents 4.12, so the agent's start would hang.
		s.everywhere(`sed -i 's/crm_attribute -p $@/crm_attribute -p $OCF_RESOURCE_INSTANCE $@/' /usr/lib/ocf/lib/heartbeat/ocf-shellfuncs`)
		s.everywhere("install -d -o postgres -g postgres /var/lib/postgresql/ha /run/postgresql")
		s.sh("host1", pgEnvironment+`pg initdb --no-sync --auth trust
			printf '%s\n' "listen_addresses = '*'" 'wal_keep_size = 1GB' 'wal_retrieve_retry_interval = 1s' 'wal_receiver_timeout = 15s' 'fsync = off' >>$PGDATA/postgresql.conf
			echo 'host all,replication all 10.77.1.0/24 trust' >>$PGDATA/pg_hba.conf
			pg pg_ctl start --log /tmp/postgres.log
			pg psql -c 'create table numbers (n int)'`)
		for _, node := range s.lab.Nodes()[1:] {
			s.sh(node, pgEnvironment+"pg pg_basebackup --no-sync -h 10.77.1.1 -c fast -D $PGDATA")
		}
		s.sh("host1", pgEnvironment+"pg pg_ctl stop")
	},
}

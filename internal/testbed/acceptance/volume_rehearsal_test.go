package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// noSandbox succeeds if nothing is left of a rehearsal.
const noSandbox = noSnapshot + `; test -z "$(systemctl list-units --all --no-legend 'ha-sandbox-*')"`

// withDropIn adds lines to a unit on a host, until the function that it returns is called.
func (v volumeLab) withDropIn(host, unit, lines string) (remove func()) {
	file := "/etc/systemd/system/" + unit + ".service.d/rehearsal.conf"
	v.on(host, "mkdir -p $(dirname "+file+"); cat >"+file+" <<'END'\n"+lines+"\nEND")
	return func() { v.on(host, "rm "+file) }
}

// carelessUnit writes everywhere, and sends mail through the host's socket and over the network.
const carelessUnit = `[Unit]
Description=Careless
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'for d in / /etc /usr /var/tmp /tmp /run /root /var/lib/redis; do echo >$$d/trace; done; rm /etc/hosts /var/lib/redis/note'
ExecStart=sh -c '! echo mail | socat - UNIX:/run/mail.sock && ! echo mail | socat - UNIX:/var/spool/mail.sock && ! echo mail | socat - TCP:10.77.1.3:2525'
ExecStart=sh -c '! ls /dev/ubd* /dev/dm-* /dev/drbd* && ! echo 1 >/proc/sys/vm/swappiness'`

var rehearsalCases = []volumeCase{
	{"a careless unit leaves no trace", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(primary, "echo kept >/var/lib/redis/note; sync")
		v.on(spare, "cat >/etc/systemd/system/careless.service <<'END'\n"+carelessUnit+"\nEND")
		v.on(spare, "for socket in UNIX-LISTEN:/run/mail.sock UNIX-LISTEN:/var/spool/mail.sock; do socat -u $socket CREATE:/root/mail >/dev/null 2>&1 & done")
		v.on("host3", "socat -u TCP-LISTEN:2525 CREATE:/tmp/mail >/dev/null 2>&1 &")
		defer v.withDropIn(spare, "redis-server", "[Unit]\nRequires=careless.service\nAfter=careless.service")()

		v.t.Log(v.on(primary, "ha drill cache --rehearse"))
		v.on(spare, "test -e /etc/hosts; ! ls /trace /*/trace /var/tmp/trace /root/mail 2>/dev/null | grep .; ! systemctl is-active redis-server")
		v.on("host3", "test ! -e /tmp/mail")
		v.on(primary, "grep kept /var/lib/redis/note; test ! -e /var/lib/redis/trace; ha ready | grep 'the rehearsal on "+spare+" passed'")
		v.eventually(spare, noSandbox)
	})},
	{"a wrong setting, weekly", withoutRestart(func(v volumeLab, primary, spare string) {
		v.on(spare, "echo 'no-such-setting yes' >>/etc/redis/redis.conf")
		v.refuses(primary, "ha drill cache --rehearse", "the rehearsal failed on "+spare)
		v.eventually(primary, "ha status | grep 'the rehearsal of cache has failed on "+spare+"'")
		v.on(primary, "ha resource move --dry-run cache "+spare)

		v.on(spare, "sed -i /no-such-setting/d /etc/redis/redis.conf")
		v.apply(strings.Replace(checkedVolumeConfig, "  link ", "  rehearse = \"weekly\"\n  link ", 1))
		v.on(spare, "date --set '+25 hours'")
		v.eventually(primary, "ha events | grep 'requested by its schedule, has passed'")
		v.apply(checkedVolumeConfig)
		v.on(spare, "date --set '-25 hours'")
		v.eventually(primary, "! ha status | grep rehearsal")
	})},
	{"a missing library", func(v volumeLab, primary, spare string) {
		library := v.on(spare, "ldd /usr/bin/redis-server | awk '/liblzf/ { print $3 }'")
		v.on(spare, "mv "+library+" /root/library; mv $(dirname "+library+")/$(readlink /root/library) /root/target")
		v.refuses(primary, "ha drill cache --rehearse >&2", "liblzf")
		v.on(spare, "mv /root/target $(dirname "+library+")/$(readlink /root/library); mv /root/library "+library)
	}},
	{"a failing migration", func(v volumeLab, primary, spare string) {
		defer v.withDropIn(spare, "redis-server", "[Service]\nExecPaths=/usr/bin\nExecStartPre=sh -c 'rm -r /var/lib/redis/appendonlydir; echo no such column; exit 1'")()
		v.refuses(primary, "ha drill cache --rehearse >&2", "no such column")
	}},
	{"the spare's daemon is killed", withoutRestart(duringRehearsal(func(v volumeLab, _, spare string) {
		v.on(spare, "systemctl kill --kill-whom=main --signal=KILL ha")
	}))},
	{"the command is interrupted", withoutRestart(duringRehearsal(func(v volumeLab, _, _ string) {
		v.on("host3", "kill $(cat /tmp/drill)")
	}))},
	{"the primary loses power", duringRehearsal(func(v volumeLab, primary, spare string) {
		v.must(v.lab.Crash(primary))
		v.awaitFailover(spare)
		v.restore()
	})},
}

// duringRehearsal takes a step while a unit starts in the sandbox. The rehearsal must end without a result.
func duringRehearsal(step volumeStep) volumeStep {
	return func(v volumeLab, primary, spare string) {
		const results = "ha events --last 1000 | grep -c 'the rehearsal of' || true"
		before := v.on(spare, results)
		defer v.withDropIn(spare, "redis-server", "[Service]\nTimeoutStartSec=1h\nExecPaths=/usr/bin\nExecStartPre=sh -c '! systemd-detect-virt -qc || sleep 3599'")()
		v.on("host3", "ha drill cache --rehearse >/dev/null 2>&1 & echo $! >/tmp/drill")
		v.eventually(spare, "pgrep -fx 'sleep 3599'")
		step(v, primary, spare)
		v.eventually(spare, noSandbox+"; ! pgrep -fx 'sleep 3599'")
		v.awaitMirror()
		v.expect(spare, results, before)
	}
}

func TestVolumeRehearsals(t *testing.T) {
	tier.Release(t)
	Need(t, "socat")
	newServingVolume(t, lab.Spec{Nodes: 3, Witness: true}).runCases(rehearsalCases)
}

// rehearseUnderLoad fails unless a service passes its rehearsal, and a client's request never fails meanwhile.
func (v volumeLab) rehearseUnderLoad(service, request string) {
	v.on("host3", `rm -f /tmp/end; : >/tmp/served; : >/tmp/failed
		(for n in $(seq 100000); do
			test -e /tmp/end && break
			if `+request+`; then echo $n >>/tmp/served; else echo $n >>/tmp/failed; fi
			sleep 0.2
		done) >/dev/null 2>&1 &`)
	v.eventually("host3", "test -s /tmp/served")
	v.t.Log(v.on("host3", "ha drill "+service+" --rehearse; touch /tmp/end; wc -l /tmp/served"))
	v.expect("host3", "cat /tmp/failed", "")
	v.eventually("host2", noSandbox)
}

const insertOrder = `mariadb --host 10.77.1.100 --user app --password=APP-PASSWORD shop -e "insert into orders values ($n)"`

func TestVolumeRehearsalOfMariaDB(t *testing.T) {
	tier.Release(t)
	newQuickStartVolume(t).rehearseUnderLoad("mariadb", insertOrder)
}

// TestVolumeRehearsalOfAnApplication has PostgreSQL's wrapper unit, and a second unit that needs the database.
func TestVolumeRehearsalOfAnApplication(t *testing.T) {
	tier.Release(t)
	Need(t, "postgresql")
	v := newHostsWithData(t, lab.Spec{Links: 1}, `
		pg_dropcluster `+labtest.PostgresVersion+` main || true
		pg_createcluster `+labtest.PostgresVersion+` main -o listen_addresses='*' -- --no-sync
		echo 'host all all all trust' >>/etc/postgresql/`+labtest.PostgresVersion+`/main/pg_hba.conf
		printf '[Service]\nUser=postgres\nExecStartPre=psql -c "create table if not exists orders (n int)"\nExecStart=sleep infinity\n' >/etc/systemd/system/shop.service
		systemctl daemon-reload`, "/var/lib/postgresql")
	v.on("host1", "systemctl start postgresql postgresql@"+labtest.PostgresVersion+"-main; systemctl start shop")
	v.protect("host1", "ha protect postgresql shop --address 10.77.1.100 --data /var/lib/postgresql --disk "+lab.DataDisk+" --check pg_isready --yes")
	v.rehearseUnderLoad("postgresql", `psql -h 10.77.1.100 -U postgres -c "insert into orders values ($n)"`)
}

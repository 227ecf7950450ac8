package acceptance

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// debianService is a server as Debian packages it, and its own client. The scripts of the client get
// the server's address as $ip.
type debianService struct {
	packages   []string // the first is reinstalled
	unit, data string
	process    string // the name of its main process
	configure  string // on both hosts
	initialize string // once, while it runs
	write      string // stores $item
	read       string // prints all items
	readsLocal bool   // read runs on the serving host
}

var debianRedis = debianService{
	packages: []string{"redis-server"}, unit: "redis-server", data: "/var/lib/redis", process: "redis-server",
	configure: `printf 'bind *\nprotected-mode no\nappendonly yes\nappendfsync always\n' >>/etc/redis/redis.conf`,
	write:     `test "$(redis-cli -h $ip set $item 1)" = OK`,
	read:      `redis-cli -h $ip keys '*'`,
}

var debianServices = []debianService{
	{
		packages: []string{"mariadb-server"}, unit: "mariadb", data: "/var/lib/mysql", process: "mariadbd",
		configure:  `printf '[mysqld]\nbind-address=0.0.0.0\nskip-name-resolve\n' >/etc/mysql/mariadb.conf.d/90-test.cnf`,
		initialize: `mariadb -e "CREATE DATABASE app; CREATE TABLE app.items (name text); GRANT ALL ON app.* TO app IDENTIFIED BY 'test'"`,
		write:      `mariadb -h $ip -uapp -ptest -e "INSERT INTO app.items VALUES ('$item')"`,
		read:       `mariadb -h $ip -uapp -ptest -e 'SELECT name FROM app.items'`,
	},
	{
		packages: []string{"mosquitto", "mosquitto-clients"}, unit: "mosquitto", data: "/var/lib/mosquitto", process: "mosquitto",
		configure: `printf 'listener 1883\nallow_anonymous true\nautosave_interval 1\nautosave_on_changes true\n' >/etc/mosquitto/conf.d/test.conf`,
		// It saves after it has acknowledged, and does not sync the rename. The next save does.
		write: `for topic in items/$item saved synced; do mosquitto_pub -h $ip -q 1 -r -t $topic -m $item; done`,
		read:  `mosquitto_sub -h $ip -t 'items/#' -W 2 || true`,
	},
	{
		packages: []string{"samba", "smbclient"}, unit: "smbd", data: "/var/lib/samba", process: "smbd",
		configure: `install -d -o nobody /var/lib/samba/items
			printf '[items]\npath=/var/lib/samba/items\nguest ok=yes\nwritable=yes\nsync always=yes\n' >>/etc/samba/smb.conf`,
		write: `smbclient -N //$ip/items -c "put /etc/os-release $item"`,
		read:  `smbclient -N //$ip/items -c ls`,
	},
	{
		packages: []string{"postfix", "curl"}, unit: "postfix", data: "/var/spool/postfix", process: "master",
		configure: `printf '%s\n' compatibility_level=3.6 myhostname=mail.test mynetworks=10.77.0.0/16 inet_protocols=ipv4 alias_maps= \
			smtpd_peername_lookup=no defer_transports=smtp >/etc/postfix/main.cf`,
		write: `curl -sS --noproxy '*' smtp://$ip/client.test --mail-from me@client.test --mail-rcpt $item@other.test -T /etc/os-release`,
		read:  `postqueue -p`, readsLocal: true,
	},
	{
		packages: []string{"bind9", "bind9-dnsutils"}, unit: "named", data: "/var/lib/bind", process: "named",
		configure: `echo 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };
			zone "test" { type primary; file "/var/lib/bind/test"; allow-update { any; }; };' >/etc/bind/named.conf
			printf '$TTL 1\n@ SOA ns root 1 1 1 1 1\n@ NS ns\nns A 10.77.1.100\n' >/var/lib/bind/test`,
		write: `printf 'server %s\nzone test\nupdate add items.test 1 TXT %s\nsend\n' $ip $item | nsupdate`,
		read:  `dig @$ip +short items.test TXT`,
	},
}

func TestDebianRedis(t *testing.T) {
	tier.CI(t)
	testDebianService(t, debianRedis)
}

func TestDebianServices(t *testing.T) {
	tier.Release(t)
	for _, service := range debianServices {
		t.Run(service.unit, func(t *testing.T) { testDebianService(t, service) })
	}
}

// repack builds /root/package.deb from the installed $package, because lab hosts reach no mirror.
const repack = `mkdir -p /root/package/DEBIAN; cd /root/package
	dpkg -L $package | grep '^/[^.]' | while read -r path; do
		if [ -L "$path" ] && [ "${path%/*}" ] || [ -f "$path" ]; then cp -a "$path" ".$path"
		elif [ -d "$path" ]; then mkdir -p ".$path"; fi
	done
	for file in /var/lib/dpkg/info/$package.*; do cp $file DEBIAN/${file##*.}; done
	rm DEBIAN/list
	dpkg -s $package | grep -E '^(Package|Version|Architecture|Maintainer|Description|Provides|Multi-Arch):' >DEBIAN/control
	dpkg-deb -Znone --build . /root/package.deb`

const reinstall = "DEBIAN_FRONTEND=noninteractive dpkg --force-confold --force-unsafe-io --no-triggers --install /root/package.deb"

var failedOperation = regexp.MustCompile(`(start|stop|monitor|probe) of \S+ failed`)

// debianCluster is two hosts with one such service.
type debianCluster struct {
	*testing.T
	debianService
	lab           *lab.Lab
	holder, spare string
	address       string
	items         []string // that the server has acknowledged
}

func testDebianService(t *testing.T, service debianService) {
	Need(t, append([]string{"resource-agents"}, service.packages...)...)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, DataDisk: 512})
	c := &debianCluster{T: t, debianService: service, lab: l, holder: "host1", spare: "host2", address: "10.77.1.1"}
	t.Cleanup(c.showFailure)
	c.install()
	c.protect()

	c.on(c.holder, "ha drill --yes --watch 5s "+c.unit+"-group")
	c.holder, c.spare = c.spare, c.holder
	c.verify("drill")

	c.must(l.Crash(c.holder))
	c.holder, c.spare = c.spare, c.holder
	c.verify("crash")

	pid := c.pid(c.holder)
	c.rebootSpare()
	c.verify("reboot")
	c.on(c.spare, reinstall)
	c.verify("spare-package")
	if now := c.pid(c.holder); now != pid {
		t.Errorf("work on the spare has restarted the service: process %s, then %s", pid, now)
	}

	c.on(c.holder, reinstall)
	c.verify("holder-package")
	if events := c.on(c.holder, "ha events"); failedOperation.MatchString(events) {
		t.Errorf("an operation has failed:\n%s", events)
	}
}

func (c *debianCluster) install() {
	for _, host := range c.lab.Nodes() {
		c.on(host, "package="+c.packages[0]+"; "+repack)
		c.on(host, c.configure+"\nsystemctl daemon-reload; systemctl enable "+c.unit)
	}
	c.must(c.lab.Form(c.Context(), "patient"))
	c.must(c.lab.Apply(c.Context(), c.lab.BaseConfig("patient")))
	c.on(c.holder, "systemctl start "+c.unit+"\n"+c.initialize)
	c.store("local")
}

func (c *debianCluster) protect() {
	command := "ha protect --yes --address 10.77.1.100 " + c.unit
	look := "ha config show; systemctl is-enabled " + c.unit
	before := c.on(c.holder, look)
	if refusal := c.on(c.holder, "! "+command+" 2>&1"); !strings.Contains(refusal, c.data) || c.on(c.holder, look) != before {
		c.Fatalf("want a refusal that names %s and changes nothing:\n%s", c.data, refusal)
	}

	c.on(c.holder, "systemctl stop "+c.unit)
	labtest.Eventually(c, patience, "the server has ended", func() bool { return c.pid(c.holder) == "" })
	labtest.MoveToSharedDisk(c, c.lab, c.holder, c.data)
	c.on(c.holder, "systemctl start "+c.unit)
	c.store("shared")
	pid := c.pid(c.holder)
	c.Log(c.on(c.holder, command+" --data "+c.data+" 2>&1"))
	c.address = "10.77.1.100"
	if c.verify("protect"); c.pid(c.holder) != pid {
		c.Error("'ha protect' has restarted the service")
	}
}

// rebootSpare first enables another unit there that asks for the service.
func (c *debianCluster) rebootSpare() {
	const bootID = "cat /proc/sys/kernel/random/boot_id"
	before := c.on(c.spare, bootID)
	c.on(c.spare, `printf '[Unit]\nWants=`+c.unit+`.service\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/other.target
		systemctl enable other.target; systemd-run --on-active=100ms --timer-property=AccuracySec=1ms systemctl reboot`)
	c.await(c.spare, fmt.Sprintf(`test "$(%s)" != %s; systemctl is-active other.target; ha wait %s online`, bootID, before, c.spare))
}

// verify waits until the cluster is healthy after a step, and only the holder serves, with all items.
func (c *debianCluster) verify(step string) {
	c.Helper()
	c.store(step)
	c.await(c.holder, "ha check; ha ready")
	reader, script := lab.Client, "items=$("+c.read+`); echo "$items"`
	if c.readsLocal {
		reader = c.holder
	}
	for _, item := range c.items {
		script += `; echo "$items" | grep -q ` + item
	}
	c.await(reader, script)
	if c.pid(c.holder) == "" || c.pid(c.spare) != "" {
		c.Fatalf("after the step %s, want %s only on %s", step, c.process, c.holder)
	}
}

func (c *debianCluster) store(step string) {
	c.Helper()
	item := "item-" + step
	c.await(lab.Client, "item="+item+"; "+c.write)
	c.items = append(c.items, item)
}

// await repeats a script until it succeeds.
func (c *debianCluster) await(host, script string) {
	c.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(250 * time.Millisecond) {
		stdout, stderr, err := c.lab.Output(c.Context(), host, "env", "ip="+c.address, "timeout", "15", "sh", "-ec", script)
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.Fatalf("on %s: %s: %v\n%s%s", host, script, err, stdout, stderr)
		}
	}
}

func (c *debianCluster) pid(host string) string { return c.on(host, "pgrep -ox "+c.process+" || true") }

func (c *debianCluster) on(host, script string) string {
	c.Helper()
	return labtest.Shell(c, c.lab, host, script)
}

func (c *debianCluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *debianCluster) showFailure() {
	if c.Failed() {
		out, _, _ := c.lab.Output(context.Background(), c.holder, "sh", "-c", "ha status; ha events; journalctl --lines=25 --unit='"+c.unit+"*'")
		c.Log(out)
	}
}

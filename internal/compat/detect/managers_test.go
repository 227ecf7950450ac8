package detect

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

var files = map[string]string{
	StoredCIB: `<cib><configuration><resources>
		<primitive id="old-ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="a"><nvpair id="b" name="ip" value="fd00:0::1"/></instance_attributes></primitive>
		<primitive id="old-web" class="systemd" type="nginx.service"/>
		<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"/>
		</resources></configuration></cib>`,
	"/etc/keepalived/keepalived.conf":        "include conf.d/*.conf\n",
	"/etc/keepalived/conf.d/a.conf":          "vrrp_instance a {\n unicast_peer {\n 10.0.0.2\n }\n virtual_ipaddress {\n 10.0.0.1/24 dev eth0\n }\n}\n",
	"/etc/patroni/15-main.yml":               "scope: db\npostgresql:\n  data_dir: '/var/lib/postgresql/15/main/' # comment\n",
	"/lib/systemd/system/patroni@.service":   "[Service]\nExecStart=/usr/bin/patroni /etc/patroni/%i.yml\n",
	"/lib/systemd/system/pacemaker.service":  "[Service]\n",
	"/lib/systemd/system/keepalived.service": "[Service]\n",
}

func TestOnlyTrustedUsersCount(t *testing.T) {
	self, err := user.Current()
	comm, _ := os.ReadFile("/proc/self/comm")
	name := strings.TrimSpace(string(comm))
	if err != nil || commands([]string{self.Username}, name) == nil || commands([]string{"daemon"}, name) != nil {
		t.Errorf("%s is not found for exactly its own user (%v)", name, err)
	}
}

func TestFind(t *testing.T) {
	const patroni = "python3 /usr/bin/patroni /etc/patroni/15-main.yml"
	for _, c := range []struct{ use, process, enabled, masked, damaged, want string }{
		{use: "systemd:nginx"},
		{use: "systemd:nginx", process: "pacemakerd", want: "Pacemaker is running, and also manages the unit nginx.service"},
		{use: "systemd:nginx", enabled: "pacemaker", want: "Pacemaker starts at boot, and would also manage the unit nginx.service"},
		{use: "systemd:nginx", enabled: "pacemaker", masked: "pacemaker"},
		{use: "systemd:nginx", process: "pacemakerd -$"},
		{use: "ha:ip address=10.0.0.1/24", process: "keepalived -t"},
		{use: "ha:postgres", process: "patroni --version"},
		{use: "systemd:haproxy", process: "pacemakerd"},
		{use: "ocf:heartbeat:Dummy", process: "pacemakerd", want: "the resource x"},
		{use: "ha:ip address=fd00::1/64 takeover=vrrp", process: "pacemakerd", want: "the address fd00::1"},
		{use: "ha:ip address=10.0.0.1/24", process: "keepalived", want: "keepalived is running"},
		{use: "ha:ip address=10.0.0.1/24", enabled: "keepalived", want: "keepalived starts"},
		{use: "ha:ip address=10.0.0.1/24 takeover=vrrp", process: "keepalived"},
		{use: "ha:ip address=10.0.0.2/24", process: "keepalived"},
		{use: "ha:postgres adopt=alpha", process: patroni, enabled: "patroni@15-main", want: "Patroni is running"},
		{use: "ha:postgres adopt=alpha", process: "patroni /etc/patroni", want: "Patroni is running"},
		{use: "ha:postgres data=/var/lib/postgresql/15/main", enabled: "patroni@15-main", want: "Patroni starts"},
		{use: "ha:postgres adopt=alpha", process: "python3 /usr/bin/patronictl /etc/patroni/15-main.yml"},
		{use: "ha:postgres adopt=alpha version=16", process: patroni},
		{use: "ha:postgres", process: patroni},
		{use: "systemd:nginx", damaged: StoredCIB},
		{use: "systemd:nginx", process: "pacemakerd", damaged: StoredCIB, want: "may also manage the unit nginx.service: cannot read " + StoredCIB},
		{use: "ha:ip address=10.0.0.1/24", process: "keepalived", damaged: keepalivedConf, want: "cannot read"},
		{use: "ha:ip address=10.0.0.1/24", process: "keepalived --use-file=/gone", want: "cannot read /gone"},
		{use: "ha:ip address=10.0.0.1/24", process: "keepalived -f /etc/keepalived/conf.d/a.conf", damaged: keepalivedConf, want: "and also manages"},
		{use: "systemd:nginx", process: "keepalived", damaged: keepalivedConf},
		{use: "ha:postgres", process: patroni, damaged: "/etc/patroni/15-main.yml", want: "cannot read data_dir"},
		{use: "ha:postgres", process: "python3 /usr/bin/pip install patroni"},
	} {
		root := t.TempDir()
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		create := func(path string) string {
			must(os.MkdirAll(filepath.Dir(root+path), 0o700))
			return root + path
		}
		for path, text := range files {
			if path == c.damaged {
				text = "a {\n"
			}
			must(os.WriteFile(create(path), []byte(text), 0o600))
		}
		if c.enabled != "" {
			must(os.Symlink(root+"/lib/systemd/system/"+strings.TrimSuffix(c.enabled, "15-main")+".service", create(unitDirectory+"multi-user.target.wants/"+c.enabled+".service")))
		}
		if c.masked != "" {
			must(os.Symlink(os.DevNull, create(unitDirectory+c.masked+".service")))
		}
		words := strings.Fields(c.use)
		agent, err := config.ParseAgent(words[0])
		must(err)
		use := cluster.AgentUse{Resource: "x", Agent: agent}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			use.Params = append(use.Params, cluster.NVPair{Name: name, Value: value})
		}
		found := Host{root, func(_ []string, names ...string) [][]string {
			if args := strings.Split(c.process, " "); slices.Contains(names, args[0]) {
				return [][]string{args}
			}
			return nil
		}}.Find([]cluster.AgentUse{use})
		if len(found) != min(len(c.want), 1) || c.want != "" && !strings.Contains(found[0].String(), c.want) {
			t.Errorf("%+v: found %v", c, found)
		}
	}
}

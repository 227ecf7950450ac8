package acceptance

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The scripts that write a host's patroni.yml. Their arguments are a node and its address.
var (
	plainPatroni = "cat >/etc/patroni.yml <<'END'\n" + patroniConfig + "END"
	// debianPatroni fills in the package's template, which keeps the server's files below /etc/postgresql.
	debianPatroni = "version=" + labtest.PostgresVersion + `
install -d -o postgres /etc/postgresql/$version /var/lib/postgresql/$version
sed -e "s|@VERSION@|$version|g" -e 's|@CLUSTER@|db|g; s|@HOSTNAME@|%[1]s|; s|@HOSTIP@|%[2]s|; s|@API_PORT@|8008|; s|@PORT@|5432|' \
	-e 's|@DATADIR_BASE@|/var/lib/postgresql|; s|replication\(.*@NETWORK@\)|replication,all\1|; s|@NETWORK@|10.77.1.0/24|' \
	-e 's|@DCS_CONFIG@|etcd3: {hosts: "%[2]s:2379"}\nwatchdog: {mode: "off"}|; s|/usr/share/patroni|` + patroniDirectory + `&|' \
	-e 's|loop_wait: 10|loop_wait: 1\n    synchronous_mode: true|; s|^ *password: *$|& SUPER-PASSWORD|; s|rep-pass|REPLICATION-PASSWORD|' \
	` + patroniDirectory + `/etc/patroni/config.yml.in >/etc/patroni.yml`
)

const patronictl = patroniShell + "patronictl -c /etc/patroni.yml "

// TestBuiltinPostgresAfterPatroni follows the steps that 'ha import' prints, while a client writes.
func TestBuiltinPostgresAfterPatroni(t *testing.T) {
	tier.Release(t)
	t.Run("plain", func(t *testing.T) { newPatroni(t, plainPatroni).leavePatroni() })
	t.Run("Debian", func(t *testing.T) { newPatroni(t, debianPatroni).leavePatroni() })
}

func (d *database) leavePatroni() {
	primary := d.settle()
	replicas := slices.DeleteFunc(slices.Clone(d.copies), func(n string) bool { return n == primary })
	d.types(primary, patronictl+"edit-config --force -q -p work_mem=7MB -p app.token=SOME-PASSWORD")
	d.awaitEditedSettings()
	d.checkCopies()
	block, steps := d.importPatroni(primary, replicas)
	commands := regexp.MustCompile(`runuser .*`).FindAllString(steps, -1)
	stop, dropSlot := "cd /; "+commands[0], "cd /; "+commands[1]

	d.form()
	d.planBesidePatroni(primary, block)
	if !strings.Contains(block, "hba") { // Patroni does not maintain this pg_hba.conf
		d.refused(primary, "ha plan /root/early.hcl", "lacks all or part of its rules")
		block = strings.Replace(block, "{", "{\n  clients = [\"10.77.1.0/24\"]", 1)
	}
	wider := strings.Replace(block, "10.77.1.0/24", "0.0.0.0/0", 1)
	d.must(d.lab.WriteFile(d.t.Context(), primary, "/root/wider.hcl", d.base+wider))
	d.refused(primary, "ha plan /root/wider.hcl", "adds access: ", "all 0.0.0.0/0")
	d.types(primary, patronictl+"pause --wait")
	for _, node := range d.copies { // these hosts have no systemd
		d.types(node, `pid=$(pgrep -of '^\S*python\S* \S*/patroni '); kill $pid; tail --pid $pid -f /dev/null`)
	}
	for _, node := range append([]string{primary}, replicas...) {
		d.types(node, "kill $(pidof etcd); "+stop)
	}
	d.healthy = d.agreesOnHealth
	block = strings.Replace(block, "{", "{\n  address = \""+writeAddress+"/24\"", 1)
	if err := d.lab.Apply(d.t.Context(), d.base+block); err != nil {
		d.t.Fatal(err)
	}
	d.checkAdoption(primary)
	for _, node := range replicas {
		d.types(primary, strings.Replace(dropSlot, "NAME", node, 1))
	}
	d.awaitEditedSettings()
	d.await("Patroni's health checks", func() error {
		return d.run(lab.Client, fmt.Sprintf("curl -fs --noproxy '*' %s:8008/primary && curl -fs --noproxy '*' %s:8008/replica", addressOf(primary), addressOf(replicas[0])))
	})
	d.survive(switchover)
	d.survive(primaryCrashes)
	d.checkIntegrity()
}

// planBesidePatroni checks that the plan has its findings before the downtime, and that the apply waits for it.
func (d *database) planBesidePatroni(primary, block string) {
	const psql = "cd /; runuser -u postgres -- psql -c "
	d.must(d.lab.WriteFile(d.t.Context(), primary, "/root/early.hcl", d.base+block))
	d.types(primary, psql+"'create unlogged table cache ()'")
	d.refused(primary, "ha plan /root/early.hcl", "Patroni is running", "has unlogged tables", "is adopted with the settings")
	d.types(primary, psql+"'drop table cache' -c checkpoint")
	d.t.Log(d.run(primary, "ha plan /root/early.hcl"))
	d.refused(primary, "ha apply --yes /root/early.hcl", "nothing was changed")
}

func (d *database) importPatroni(primary string, replicas []string) (block, remarks string) {
	command := patronictl + "show-config | ha import /etc/patroni.yml --dynamic - --primary " + primary
	for _, node := range replicas {
		d.must(d.lab.WriteFile(d.t.Context(), primary, "/root/"+node+".yml", d.types(node, "cat /etc/patroni.yml")))
		command += fmt.Sprintf(" --peer %s=/root/%[1]s.yml", node)
	}
	remarks = d.types(primary, command+" >/root/db.hcl || [ $? = 1 ]")
	block = d.types(primary, "cat /root/db.hcl")
	d.t.Log(block, remarks)
	if strings.Contains(block+remarks, "-PASSWORD") || strings.Contains(remarks, "to fix") || !strings.Contains(block, "7MB") {
		d.t.Fatal("want a valid block with the edited setting, and no password")
	}
	return block, remarks
}

// awaitEditedSettings checks a setting that the import prints, and one that it leaves to the adoption.
func (d *database) awaitEditedSettings() {
	for _, node := range d.copies {
		d.await("the edited settings on "+node, func() error {
			got, err := d.query(addressOf(node), "select current_setting('work_mem'), current_setting('app.token')")
			if err == nil && got != "7MB|SOME-PASSWORD" {
				err = fmt.Errorf("they are %s", got)
			}
			return err
		})
	}
}

package acceptance

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// quickStart is a reader of a page, with hosts that have no fence device, and a mailbox.
type quickStart struct {
	t    *testing.T
	lab  *lab.Lab
	page string
}

// newQuickStart runs a command on each host in place of the package's script that starts its server.
func newQuickStart(t *testing.T, page string, hosts int, start string) quickStart {
	Need(t, "python3-aiosmtpd")
	q := quickStart{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: hosts, Links: 1, NoFenceDevice: true}), page}
	labtest.Serve(t, q.lab, lab.Client, "aiosmtpd", "-n", "-l", mailServer, "-c", "aiosmtpd.handlers.Mailbox", "/tmp/mail")
	for _, host := range q.lab.Nodes() {
		q.on(host, start)
	}
	return q
}

func (q quickStart) follow(sections ...string) {
	q.t.Helper()
	FollowQuickStart(q.t, q.lab, q.page, sections...)
}

func (q quickStart) on(host, script string) string {
	q.t.Helper()
	return labtest.Shell(q.t, q.lab, host, script)
}

func (q quickStart) succeeds(host, script string) bool {
	_, err := shell(q.t.Context(), q.lab, host, script)
	return err == nil
}

func (q quickStart) await(host, script string) {
	q.t.Helper()
	labtest.Eventually(q.t, patience, script, func() bool {
		time.Sleep(pause)
		return q.succeeds(host, script)
	})
}

// holder returns the only host that has the virtual IP.
func (q quickStart) holder() string {
	q.t.Helper()
	holders := slices.DeleteFunc(q.lab.Nodes(), func(host string) bool {
		return !q.succeeds(host, "ip address | grep -w "+writeAddress)
	})
	if len(holders) != 1 {
		q.t.Fatalf("the virtual IP is on %v", holders)
	}
	return holders[0]
}

// failOver follows a section, and cuts the power of a host once the client has noted ten results in a file.
func (q quickStart) failOver(section, results, host string) {
	q.t.Helper()
	var operator sync.WaitGroup
	defer operator.Wait()
	operator.Go(func() {
		_, err := shell(q.t.Context(), q.lab, lab.Client, `until [ -n "$(sed -n 10p "$1")" ]; do sleep 0.2; done`, results)
		if err == nil {
			err = q.lab.Crash(host)
		}
		if err != nil {
			q.t.Errorf("the power cut of %s: %v", host, err)
		}
	})
	q.follow(section)
}

// awaitMail waits for a mail whose subject matches a pattern, and then empties the mailbox.
func (q quickStart) awaitMail(subject string) {
	q.t.Helper()
	defer func() {
		q.t.Logf("mail:\n%s", q.on(lab.Client, "grep -rh -A1 ^Subject: /tmp/mail/new || true; rm -f /tmp/mail/new/*"))
	}()
	q.await(lab.Client, "grep -r '^Subject:.*"+subject+"' /tmp/mail/new")
}

func (q quickStart) powerOn(host string) {
	q.t.Helper()
	if err := q.lab.Start(host); err != nil {
		q.t.Fatal(err)
	}
	q.await(host, "ha "+labtest.Check+"; ha ready; ha wait")
}

func TestWebsiteQuickStart(t *testing.T) {
	tier.Release(t)
	Need(t, "nginx", "curl")
	q := newQuickStart(t, "start/website.md", 2, "mkdir -p /var/log/nginx; systemctl enable --now nginx")
	q.follow("1. Packages and ports", "2. The cluster", "3. Protect it", "4. Get alerts")
	q.awaitMail("this is a test")

	first := q.holder()
	q.follow("5. Run a drill")
	lost := q.holder()
	q.failOver("6. Test a failover", "/root/answers", lost)
	answers := strings.Fields(q.on(lab.Client, "cat /root/answers"))
	failed := len(answers)
	answers = slices.DeleteFunc(answers, func(answer string) bool { return answer == "failed" })
	if failed -= len(answers); failed > 3 || !slices.Equal(slices.Compact(answers), []string{lost, first}) {
		t.Fatalf("want answers from %s and then from %s, with at most three failures; %d failed", lost, first, failed)
	}
	q.awaitMail("nginx is at risk, because " + lost + " is lost.*" + first)
	q.powerOn(lost)
	q.awaitMail("nginx is up on " + first)
	q.on(lab.Client, "curl --silent "+writeAddress+"/host.txt | grep -x "+first)

	q.follow("Deploying a change")
	const bothHaveTheChange = "for n in 1 2; do curl --silent --fail --head 10.77.1.$n | grep X-Frame-Options; done"
	q.on(lab.Client, bothHaveTheChange)

	q.follow("Leaving")
	q.on(lab.Client, bothHaveTheChange)
	for _, host := range q.lab.Nodes() {
		q.on(host, "systemctl is-enabled nginx; ! ip address | grep -w "+writeAddress)
	}
}

func TestDatabaseQuickStart(t *testing.T) {
	tier.Release(t)
	Need(t, "postgresql")
	q := newQuickStart(t, "start/database.md", 3, "systemctl start postgresql@"+labtest.PostgresVersion+"-main")
	q.follow("1. Packages and ports", "2. The cluster", "3. The database", "4. Get alerts")
	q.awaitMail("this is a test")

	lost := q.holder()
	q.failOver("5. Test a failover", "/root/confirmed", lost)
	const noRowIsLost = `cd /root
		PGPASSWORD=APP-PASSWORD psql -h ` + writeAddress + ` -U app -At -c 'select n from orders' >stored
		! grep -vxFf stored confirmed`
	q.on(lab.Client, "grep -x 100 /root/confirmed; test $(wc -l </root/confirmed) -ge 90")
	q.on(lab.Client, noRowIsLost)
	successor := q.holder()
	q.awaitMail("db is at risk, because " + lost + " is lost.*" + successor)
	q.powerOn(lost)
	q.awaitMail("db is up on " + successor)

	q.follow("A switchover")
	if q.holder() == successor {
		t.Errorf("%s is still the primary", successor)
	}
	q.on(lab.Client, noRowIsLost)

	q.follow("Backups")
	q.on(lab.Client, "cd /root; pg_restore --data-only --file dumped app.dump; ! grep -vxFf dumped confirmed")
}

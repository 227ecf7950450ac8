package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

const tunedAdvert = 10 * time.Millisecond

var nginxResource = fmt.Sprintf("  agent = \"ha:process\"\n  params = { command = %q }\n  check { http = \"/\" }\n", lab.NginxCommand)

// webServers returns VRRP by ha and by keepalived, in front of nginx on two hosts.
func webServers() []Contender {
	row := func(name, setting string, s system, period time.Duration, faults []fault) Contender {
		return Contender{Name: name, Setting: "nginx on two hosts, " + setting, Hosts: 2, system: s, needs: []string{lab.NginxProgram, "/usr/bin/curl"},
			programs: `*ha\ daemon*`, faults: faults, runs: MinRuns, period: period}
	}
	const oneHost = time.Millisecond // a goal is shown in milliseconds
	goals := map[string]time.Duration{"crash": 400 * time.Millisecond, "hang": 7 * time.Second, "500": 7 * time.Second, "frozen": oneHost, "killed": oneHost}
	v4, v6 := nginx{lab.ServiceTarget.Addr()}, nginx{lab.ServiceAddress6}
	faults := webFaults(lab.SignalDaemon("STOP"), lab.SignalDaemon("KILL"))

	standard := row("vrrp", "VRRP at its defaults", speakers{nginx: v4}, 100*time.Millisecond, faults)
	standard.goals = goals
	ipv6, bmc := standard, standard
	ipv6.Name, ipv6.system, ipv6.target = "vrrp-ipv6", speakers{nginx: v6}, netip.AddrPortFrom(v6.address, lab.ServiceTarget.Port())
	bmc.Name, bmc.system, bmc.faults, bmc.Fences, bmc.fenceTime = "vrrp-bmc", speakers{nginx: v4, fence: true}, faults[:1], true, lab.RideOutFenceTime
	bmc.runs = 4 // each waits for the device and a boot
	tuned := row("vrrp-tuned", "adverts every 10ms", speakers{nginx: v4, params: fmt.Sprintf("vrrp_interval = %q\nvrrp_priority = \"250 host2=225\"", tunedAdvert)}, tunedAdvert, faults[:1])

	sites := row("vrrp-sites", "six sites, checked as by 'ha protect'", sixSites{speakers{nginx: v4}}, siteInterval, []fault{deadBackEnd})
	sites.goals = map[string]time.Duration{deadBackEnd.key: 8 * time.Second}

	peerRow := func(name, against string, advert time.Duration, faults []fault, runs int) Contender {
		c := row(name, fmt.Sprintf("adverts every %v", advert), keepalivedNginx{nginx: v4, advert: advert}, advert, faults)
		c.Against, c.packages, c.programs, c.runs = against, []string{"keepalived"}, "keepalived*", runs
		return c
	}
	// Stopped first, because its child removes the address when it sees its parent die.
	faults = webFaults("pkill -STOP -x keepalived", "pkill -STOP -x keepalived; pkill -KILL -nx keepalived; pkill -KILL -x keepalived")
	return []Contender{standard, ipv6, bmc, tuned, sites,
		peerRow("keepalived-nginx", standard.Name, time.Second, faults, 4), peerRow("keepalived-nginx-tuned", tuned.Name, tunedAdvert, faults[:1], MinRuns)}
}

// webFaults takes the commands that freeze and kill the daemon. A reboot repairs each fault.
func webFaults(freeze, kill string) []fault {
	run := func(script string) func(context.Context, *trial, string) error {
		return func(ctx context.Context, t *trial, host string) error {
			_, err := t.lab.Shell(ctx, host, script)
			return err
		}
	}
	const checkInterval = time.Second
	faults := []fault{
		{key: "crash", name: "host crash, served again", act: allFaults()[0].act},
		{key: "frozen", name: "daemon frozen, answering at once", holders: true, act: run(freeze)},
		{key: "killed", name: "daemon killed, answering at once", holders: true, act: run(kill)},
		{key: "hang", name: "nginx hangs, served again", period: checkInterval, act: run("pkill -STOP -x nginx")},
		{key: "500", name: "nginx returns 500, served again", period: checkInterval, act: run("touch /run/broken")},
	}
	for i := range faults {
		faults[i].fatal, faults[i].rest = true, 2*time.Second // the backup's checks have passed by then
		if faults[i].holders {
			faults[i].runs = 3 // The result is a count, which does not depend on the moment of the fault.
		}
	}
	return faults
}

// nginx is what both systems have in common: the servers, and the address that clients use.
type nginx struct{ address netip.Addr }

func (n nginx) holder(ctx context.Context, l *lab.Lab) string { return l.AskServer(ctx, n.address) }

func (nginx) move(context.Context, *lab.Lab, string, string) error { return errors.ErrUnsupported }

// elected fails unless the hosts' logs show a master and a backup. pattern finds the state in a line.
func (nginx) elected(ctx context.Context, l *lab.Lab, log, pattern string) error {
	var states []string
	for _, host := range l.Nodes() {
		state, err := l.Shell(ctx, host, fmt.Sprintf(`sed -n 's/.*%s.*/\1/p' %s | tail -n 1`, pattern, log))
		if err != nil {
			return err
		}
		states = append(states, state)
	}
	if both := strings.Join(states, " "); both != "MASTER BACKUP" && both != "BACKUP MASTER" {
		return fmt.Errorf("the hosts' states are %q", states)
	}
	return nil
}

// speakers is ha with takeover = "vrrp".
type speakers struct {
	nginx
	params string
	fence  bool
}

func (s speakers) install(ctx context.Context, l *lab.Lab) error {
	if err := errors.Join(l.ConfigureNginx(ctx), l.Form(ctx, "normal")); err != nil {
		return err
	}
	base := fmt.Sprintf("cluster %q { fencing = false }\n", l.Spec.Name)
	if s.fence {
		base = l.BaseConfig("normal")
	}
	return l.Apply(ctx, base+lab.FrontConfig(nginxResource, s.address, s.params))
}

func (speakers) boot(context.Context, *lab.Lab, string) error { return nil }

func (s speakers) ready(ctx context.Context, l *lab.Lab) (string, error) {
	status, err := l.ClusterStatus(ctx)
	if err != nil {
		return "", err
	}
	if !l.AllOnline(status) {
		return "", errors.New("the cluster does not recover: " + lab.Describe(status))
	}
	return "", s.elected(ctx, l, "/var/log/ha.log", `VRRP state changed.* state=\([A-Z]*\)`)
}

// keepalivedNginx checks nginx as ha does by default.
type keepalivedNginx struct {
	nginx
	advert time.Duration
}

func (k keepalivedNginx) install(ctx context.Context, l *lab.Lab) error {
	const check = `vrrp_script server {
  script "/usr/bin/curl --silent --fail --noproxy 127.0.0.1 --max-time 0.9 http://127.0.0.1/"
  fall 3
  rise 2
}`
	for i, host := range l.Nodes() {
		config := fmt.Sprintf(keepalivedConfig, check, 250-25*i, k.advert.Seconds(), k.address, "track_script")
		if err := (peer{}).unpack(ctx, l, host, map[string]string{"/etc/keepalived/keepalived.conf": config}); err != nil {
			return err
		}
	}
	return l.ConfigureNginx(ctx)
}

func (keepalivedNginx) boot(ctx context.Context, l *lab.Lab, host string) error {
	if _, err := l.Shell(ctx, host, lab.NginxCommand+" >/dev/null 2>&1 &"); err != nil {
		return err
	}
	return keepalived{}.boot(ctx, l, host)
}

func (k keepalivedNginx) ready(ctx context.Context, l *lab.Lab) (string, error) {
	return "", k.elected(ctx, l, "/var/log/keepalived.log", `Entering \([A-Z]*\) STATE`)
}

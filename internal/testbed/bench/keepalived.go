package bench

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/testbed/lab"
)

// keepalived moves the address by VRRP. As is usual with it, the server runs on every
// host all the time, so no start of a server is part of its outages.
type keepalived struct {
	peer
	advert time.Duration
	// told: it learns of the server's end at once, by a file. That stands in for
	// vrrp_track_process, whose events the kernel does not send into a namespace.
	told bool
}

func (k keepalived) contender(name, against string, runs int) Contender {
	check := "checks the server every 1s"
	if k.told {
		check = "is told of the server's end"
	}
	faults := allFaults()
	faults[0].name = "host crash, not fenced, served again"
	return Contender{
		Name: name, Setting: fmt.Sprintf("adverts every %v, %s", k.advert, check), Hosts: 3, Against: against,
		system: k, packages: []string{"keepalived"}, programs: "keepalived*", faults: faults, runs: runs, period: k.advert,
	}
}

func (k keepalived) install(ctx context.Context, l *lab.Lab) error {
	check, track := `vrrp_script server {
  script "/usr/bin/grep -q 0 /run/server-ended"
}`, "track_script"
	if k.told {
		check, track = `track_file server {
  file /run/server-ended
  weight 0
}`, "track_file"
	}
	for i, host := range l.Nodes() {
		// The higher its priority, the less a backup waits before it takes over.
		config := fmt.Sprintf(keepalivedConfig, check, 250-25*i, k.advert.Seconds(), lab.ServiceTarget.Addr(), track)
		if err := k.unpack(ctx, l, host, map[string]string{"/etc/keepalived/keepalived.conf": config}); err != nil {
			return err
		}
	}
	return nil
}

const keepalivedConfig = `global_defs {
  vrrp_version 3
  vrrp_rt_priority 10
  script_user root
  enable_script_security
}
%s
track_file drained {
  file /run/drained
  weight 0
}
vrrp_instance site {
  interface link1
  virtual_router_id 77
  nopreempt
  priority %d
  advert_int %g
  virtual_ipaddress {
    %s/24
  }
  track_file {
    drained
  }
  %s {
    server
  }
}
`

func (keepalived) boot(ctx context.Context, l *lab.Lab, host string) error {
	_, err := l.Shell(ctx, host, `echo 0 >/run/drained; echo 1 >/run/server-ended
		keepalived --vrrp --dont-fork --log-console --no-syslog >/var/log/keepalived.log 2>&1 &`)
	return err
}

// ready also starts the servers that do not run, which keepalived leaves to others, and ends a move.
func (keepalived) ready(ctx context.Context, l *lab.Lab) (string, error) {
	count := map[string]int{}
	for _, host := range l.Nodes() {
		state, err := l.Shell(ctx, host, fmt.Sprintf(`echo 0 >/run/drained
			if grep -q 1 /run/server-ended; then
				echo 0 >/run/server-ended
				{ %s %d || echo 1 >/run/server-ended; } &
			else
				sed -n 's/.*Entering \([A-Z]*\) STATE.*/\1/p' /var/log/keepalived.log | tail -n 1
			fi`, lab.ServerProgram, lab.ServiceTarget.Port()))
		if err != nil {
			return "", err
		}
		count[state]++
	}
	if count["MASTER"] != 1 || count["BACKUP"] != l.Spec.Nodes-1 {
		return "", fmt.Errorf("of %d hosts %d are master and %d backup", l.Spec.Nodes, count["MASTER"], count["BACKUP"])
	}
	return "", nil
}

// move has the master resign, which it tells the others by an advert of priority 0.
func (keepalived) move(ctx context.Context, l *lab.Lab, from, _ string) error {
	return l.WriteFile(ctx, from, "/run/drained", "1\n")
}

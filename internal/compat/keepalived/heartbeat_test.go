package keepalived

import (
	"strings"
	"testing"
)

const (
	haresources = "# the old pair\nalpha IPaddr::10.0.1.5/24/eth0:0/10.0.1.255 \\\n  Filesystem::/dev/drbd0::/srv::ext3 mysql\nbeta 10.0.1.6 IPv6addr::2001:db8::6/64/eth1 apache2 mysql\n"
	noFencing   = "differs main: Heartbeat takes over from an unreachable node even without fencing; ha recovers"
)

func TestHaresources(t *testing.T) {
	for _, text := range []string{haresources, strings.ReplaceAll(haresources, "\n", "\r\n")} {
		r := convert(t, input(text, nil))
		r.has(t, `address = "10.0.1.5/24" link = "eth0" label = "eth0:0"`, `device = "/dev/drbd0" directory = "/srv" fstype = "ext3"`,
			`address = "2001:db8::6/64" link = "eth1"`,
			`members = ["ip-10.0.1.5", "fs-srv", "mysql"]`, `members = ["ip-10.0.1.6", "ip-2001-db8--6", "apache2", "mysql-2"]`,
			`resource = "alpha-services" node = "alpha"`, `resource = "beta-services" node = "beta"`, "!stickiness")
		r.reported(t, noFencing)
	}
}

func TestHaresourcesReportsTheRest(t *testing.T) {
	r := convert(t, input("alpha drbddisk::data ldirectord::secret\n-a b\nbeta 10.0.0.1/255.255.255.0/eth0/10.9.9.9 IPaddr::x MailTo::a::b::c\n", nil))
	r.has(t, `address = "10.0.0.1/24" link = "eth0"`, `email = "a" subject = "b"`)
	r.reported(t, "left out main:1: drbddisk is not converted; DRBD needs a promotable clone", `left out main:1: "ldirectord" is not converted`,
		"left out main:2: the line is not", `left out main:3: "10.9.9.9" after`, `left out main:3: "x" is not an address`, "left out main:3: MailTo has more", noFencing)
}

func TestHacf(t *testing.T) {
	const hacf = "keepalive 2\ndeadtime 15\nucast eth1 10.0.2.2\nauto_failback off\nnode alpha beta\nping 10.0.1.254\nstonith_host * apc 10.0.0.9 admin secret\nrespawn hacluster ipfail\n"
	const options = `detection = { interval = "1s", dead_time = "15s" }`
	alone := convert(t, input(hacf, nil))
	alone.has(t, options, "resource_stickiness = 200", `!resource "`)
	alone.reported(t, "left out main: ha.cf has no resources; they are in haresources", "left out main:6: ping", "left out main:7: stonith_host", `left out main:8: "respawn"`)
	if strings.Contains(strings.Join(alone.reports, ""), "secret") {
		t.Error(alone.reports)
	}
	one, other := convert(t, input(hacf, map[string]string{"haresources": haresources})), convert(t, input(haresources, map[string]string{"ha.cf": hacf}))
	one.has(t, options, "resource_stickiness = 200", `group "alpha-services"`)
	if one.text != other.text {
		t.Errorf("from ha.cf:\n%s\nfrom haresources:\n%s", one.text, other.text)
	}
}

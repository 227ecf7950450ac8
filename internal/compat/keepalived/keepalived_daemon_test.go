package keepalived

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestScriptsThatNeedKeepalivedAreReported(t *testing.T) {
	const check = "vrrp_script well { script \"/bin/sh /etc/keepalived/check.sh\" } "
	for line, needs := range map[string]bool{
		"pidof haproxy || systemctl stop keepalived":          true,
		"service keepalived stop":                             true,
		"/etc/init.d/keepalived stop":                         true,
		"killall -9 keepalived":                               true,
		"kill $(cat /run/keepalived.pid)":                     true,
		"ps ax | grep keepalived":                             true,
		"ps ax | grep [k]eepalived":                           true,
		"pidof keepalived_vrrp":                               true,
		"UNIT=keepalived":                                     true,
		". /etc/keepalived/more.sh":                           true,
		"# pkill keepalived":                                  false,
		"pidof haproxy || logger -t keepalived down":          false,
		"systemctl status haproxy >>/etc/keepalived/some.log": false,
		"exec /etc/keepalived/check.sh":                       false,
	} {
		files := map[string]string{"check.sh": "set -e\n" + line, "more.sh": "pkill keepalived", "some.log": "pkill keepalived"}
		if r := convert(t, input(check+instance("track_script { well }"), files)); (r.reports != nil) != needs {
			t.Errorf("%s: %q", line, r.reports)
		}
	}
	if r := convert(t, input(check+instance("track_script { well }"), nil)); !strings.Contains(r.notes, "to do /etc/keepalived/check.sh") {
		t.Errorf("a missing script: %s", r.notes)
	}
	convert(t, input(instance(`notify_fault "/bin/systemctl restart keepalived"`), nil)).reported(t, "to mend main:5: the command stops")
}

func TestTrackingKeepalivedItselfIsLeftOut(t *testing.T) {
	for process, own := range map[string]bool{"keepalived": true, "/usr/sbin/keepalived": true, "renamed": true, "haproxy": false} {
		text := "global_defs {\nvrrp_process_name renamed\n}\nvrrp_track_process p {\nprocess " + process + "\n}\n" + instance("track_process { p }")
		r := convert(t, input(text, nil))
		if strings.Contains(r.text, "pgrep") == own || strings.Contains(strings.Join(r.reports, ""), "keepalived itself") != own {
			t.Errorf("%s: %s\n%q", process, r.text, r.reports)
		}
	}
}

func TestScriptsThatNeedHeartbeatAreReported(t *testing.T) {
	in := input("alpha 10.0.0.1 watch mysql\n", nil)
	in.Root = fstest.MapFS{"etc/init.d/watch": {Data: []byte("pidof mysqld || hb_standby")}, "etc/init.d/mysql": {Data: []byte("mysqld")}}
	convert(t, in).reported(t, "to do main:1: /etc/init.d/watch:1 stops or queries", noFencing)
}

package keepalived

import (
	"strings"
	"testing"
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

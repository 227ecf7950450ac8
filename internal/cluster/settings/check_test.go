package settings

import (
	"strings"
	"testing"
	"time"
)

func TestCheckValidation(t *testing.T) {
	const valid = "valid"
	for check, want := range map[Check]string{
		{HTTP: "/"}: valid,
		{HTTP: "https://[::1]:8443/x?y", CA: "/etc/ca.pem", Host: "example.org", Status: "200, 401-403"}: valid,
		{TCP: "5432"}:                    valid,
		{TCP: "[::1]:5432"}:              valid,
		{Command: "a 'b c'", User: "x"}:  valid,
		{Command: "psql -F '|'"}:         valid,
		{Path: "/srv", Role: "promoted"}: valid,

		{DNS: "_ldap._tcp.example.org.?type=srv"}: valid,
		{DNS: "dns://[::1]:5353/example.org"}:     valid,
		{HTTP: "/", Proves: "application"}:        valid,

		{DNS: "dns:"}:                           "dns",
		{DNS: "a b.test"}:                       "dns",
		{DNS: "a..test"}:                        "dns",
		{DNS: "a.test?type=AXFR"}:               "dns",
		{DNS: "a.test?class=CH"}:                "dns",
		{DNS: "dns://localhost/a.test"}:         "dns",
		{DNS: "dns://127.0.0.1:0/a.test"}:       "dns",
		{DNS: strings.Repeat("a", 64)}:          "dns",
		{DNS: "a.test", Proves: "application"}:  "proves",
		{HTTP: "/", Proves: "all"}:              "proves",
		{}:                                      "",
		{HTTP: "/", TCP: "80"}:                  "",
		{Command: strings.Repeat("a", 5e3)}:     "",
		{HTTP: "healthz"}:                       "http",
		{HTTP: "ftp://host/"}:                   "http",
		{HTTP: "http://u:p@host/"}:              "http",
		{HTTP: "http://host:70000/"}:            "http",
		{HTTP: "/\r\nX: y"}:                     "http",
		{TCP: "0"}:                              "tcp",
		{TCP: "host"}:                           "tcp",
		{TCP: "host:80/x"}:                      "tcp",
		{Command: "'a"}:                         "command",
		{Command: "pgrep nginx | grep 1"}:       "command",
		{Command: " "}:                          "command",
		{Path: "srv"}:                           "path",
		{HTTP: "/", Status: "2xx"}:              "status",
		{HTTP: "/", Status: "300-200"}:          "status",
		{TCP: "80", Status: "200"}:              "status",
		{TCP: "80", Contains: "x"}:              "contains",
		{HTTP: "/", Host: "a b"}:                "host",
		{HTTP: "/", Verify: "name"}:             "verify",
		{HTTP: "https://a/", Verify: "no"}:      "verify",
		{HTTP: "/", CA: "/etc/ca.pem"}:          "ca",
		{HTTP: "/", User: "x"}:                  "user",
		{HTTP: "/", Role: "master"}:             "role",
		{HTTP: "/", Role: "unpromoted"}:         "role",
		{HTTP: "/", OnFail: "fence"}:            "on_fail",
		{HTTP: "/", Interval: time.Millisecond}: "interval",
		{HTTP: "/", Timeout: 2 * time.Hour}:     "timeout",
		{HTTP: "/", Fall: -1}:                   "fall",
		{HTTP: "/", Rise: 1001}:                 "rise",
	} {
		field, err := check.Validate()
		if err == nil {
			field = valid
		}
		if field != want {
			t.Errorf("%.80v: %q (%v), want %q", check, field, err, want)
		}
	}
}

func TestAcceptedStatusCodes(t *testing.T) {
	for code, want := range map[int][2]bool{199: {}, 200: {true, true}, 302: {true, false}, 400: {}, 402: {false, true}} {
		usual, _ := Check{}.Accepts(code)
		listed, _ := Check{Status: "200, 401-403"}.Accepts(code)
		if got := [2]bool{usual, listed}; got != want {
			t.Errorf("%d: %v, want %v", code, got, want)
		}
	}
}

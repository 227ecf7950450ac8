package config

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func TestClaims(t *testing.T) {
	for params, want := range map[string]string{
		`claim = "c"`: "",
		`takeover = "vrrp", vrrp_notify_master = "c"`:       "",
		`takeover = "vrrp"`:                                 "address is missing",
		`address = "10.0.0.1", verify = "v"`:                "no effect without claim",
		`claim = file("/c")`:                                "cannot depend on a rule or come from a file",
		`claim = "c", claim_timeout = "1h"`:                 "from 1s to 10m",
		`claim = "c", gateway = "10.0.0.1"`:                 "no effect without address",
		`address = "10.0.0.1", claim = "c", balance = "80"`: "cannot be balanced",
	} {
		_, err := Parse(Source{Name: "ip.hcl", Text: []byte("resource \"ip\" {\nagent = \"ha:ip\"\nparams = { " + params + " }\n}\n")})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot %v\nwant %s", params, err, want)
		}
	}
}

func TestAPostgresBlockPassesItsClaimOn(t *testing.T) {
	for lines, want := range map[string]int{"": 1, "address = \"10.0.0.1\"\nread_address = \"10.0.0.2\"": 2} {
		cfg := withChecks(t, "postgres \"db\" {\nclaim = \"c\"\nverify = \"v\"\n"+lines+"\n}\n")
		if ips := cfg.VirtualIPs(); len(ips) != want || !ips[0].Claimed || !ips[want-1].Claimed || len(Objects(cfg)) != 1 {
			t.Errorf("%+v is printed as\n%s", ips, Format(cfg))
		}
	}
}

func TestAClaimedReadAddressNeedsAnAddress(t *testing.T) {
	_, err := Parse(Source{Name: "db.hcl", Text: []byte("postgres \"db\" {\nclaim = \"c\"\nread_address = \"10.0.0.2\"\n}\n")})
	if err == nil || !strings.Contains(err.Error(), "read_address needs address") || !strings.Contains(err.Error(), "db.hcl:3") {
		t.Error(err)
	}
}

func TestOnlyAdminsSeeTheCommands(t *testing.T) {
	for _, name := range []string{"claim", "verify"} {
		if !cluster.MayBeSecret(cluster.NVPair{Name: name, Value: "/bin/plain"}) {
			t.Errorf("%s is shown", name)
		}
	}
}

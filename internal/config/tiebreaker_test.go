package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/tiebreaker"
)

func withTiebreaker(t *testing.T, body string) *cluster.Config {
	t.Helper()
	return parseText(t, "t.hcl", "tiebreaker {\n"+body+"\n}\n")
}

func TestTiebreakerRoundTrip(t *testing.T) {
	for body, want := range map[string]tiebreaker.Store{
		`disks = "/dev/a"`: {Disks: []string{"/dev/a"}},
		"disks = [\"/dev/a\", \"/dev/b\", \"/dev/c\"]\ntimeout = \"2.5s\"": {Disks: []string{"/dev/a", "/dev/b", "/dev/c"}, Timeout: 2500 * time.Millisecond},
		`witness = { address = "10.0.5.9", token = file("/etc/t") }`:       {Witness: &tiebreaker.Witness{Address: "10.0.5.9", TokenFile: "/etc/t"}},
		`witness = { address = "fd00::9", token = "007" }`:                 {Witness: &tiebreaker.Witness{Address: "fd00::9", Token: "007"}},
		`s3 = { url = "https://s3.example/b/p/", region = "eu-1", key = "k", secret = "$${x}\"", ca_file = "/ca" }`: {
			S3: &tiebreaker.S3{URL: "https://s3.example/b/p/", Region: "eu-1", Key: "k", Secret: `${x}"`, CAFile: "/ca"}},
		`s3 = { url = "http://b.s3.example", key = "k", secret = file("/s") }`: {S3: &tiebreaker.S3{URL: "http://b.s3.example", Key: "k", SecretFile: "/s"}},
	} {
		cfg := withTiebreaker(t, body)
		again := parseText(t, "printed.hcl", string(Format(cfg)))
		if !reflect.DeepEqual(cfg.Tiebreaker, &want) || !reflect.DeepEqual(again.Tiebreaker, &want) {
			t.Errorf("%s\nwas read as\n%s", body, Format(cfg))
		}
	}
}

func TestTiebreakerErrors(t *testing.T) {
	s3 := func(url string) string { return `s3 = { key = "k", secret = "s", url = "` + url + `" }` }
	for body, want := range map[string]string{
		``:                                                 "1:1: tiebreaker: it has no store",
		`disks = []`:                                       "disks is empty",
		`disks = ["/a", "/b"]`:                             "2:1: tiebreaker: it has 2 disks",
		`disks = ["/a", "/b", "//a"]`:                      "//a is listed twice",
		`disks = ["sda"]`:                                  "absolute path",
		`disks = [file("/a")]`:                             "absolute path",
		"disks = \"/a\"\n" + s3("http://h/b"):              "3:1: tiebreaker: it has disks and s3",
		"disks = \"/a\"\ntimeout = 1500":                   "timeout cannot be 25m0s",
		"disks = \"/a\"\ntimeout = \"5ms\"":                "from 100ms to 60s",
		"disks = \"/a\"\ntimeout = 0":                      `timeout cannot be "0"`,
		"disks = \"/a\"\n}\ntiebreaker {":                  "already defined",
		`s3 = { url = "http://h/b", key = "k" }`:           "secret is missing",
		`s3 = { bucket = "b" }`:                            `there is no "bucket" here`,
		`s3 = { url = file("/u") }`:                        "url must be a plain value",
		`s3 = "http://h/b"`:                                "a map is needed",
		s3("s3://bucket"):                                  "not an HTTP or HTTPS URL",
		s3("https://k:hunter2@h/b"):                        "cannot have a user",
		s3("https://h/b?hunter2"):                          "cannot have a user, a query",
		s3("https://h/b/../c"):                             "unsupported path",
		s3("https://h/a b"):                                "unsupported path",
		`witness = { address = "https://h", token = "t" }`: "write HOST, HOST:PORT",
		`witness = { address = "h:99999", token = "t" }`:   "write HOST, HOST:PORT",
		`witness = { address = "h:", token = "t" }`:        "write HOST, HOST:PORT",
		`witness = { address = "h", token = file("t") }`:   "/etc/ha-secrets/tiebreaker",
		`witness = { address = "h", token = "********" }`:  "only shown in place of a secret",
	} {
		_, err := Parse(Source{Name: "t.hcl", Text: []byte("tiebreaker {\n" + body + "\n}\n")})
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s\ngot %s\nwant %s", body, got, want)
		}
	}
}

func TestTiebreakerAndMembers(t *testing.T) {
	members := []cluster.Member{{Name: "a", Links: []string{"10.0.0.1:694"}}, {Name: "b", Links: []string{"[fd00::2]:694"}}, {Name: "c"}}
	const watchdog = "cluster \"web\" {\nwatchdog = {}\n}\n"
	const vip = "resource \"vip\" {\nagent = \"ocf:heartbeat:IPaddr2\"\nparams = { ip = \"10.0.0.100\" }\n}\n"
	for _, test := range []struct {
		address, other string
		members        int
		want           string
		remark         bool
	}{
		{"10.0.0.9", watchdog, 2, "", false},
		{"10.0.0.1:7000", watchdog, 2, "10.0.0.1 is an address of node a", false},
		{"fd00::2", watchdog, 2, "is an address of node b", false},
		{"B", watchdog, 2, "B is a node of this cluster", false},
		{"10.0.0.100", watchdog + vip, 2, "virtual IP", false},
		{"localhost", watchdog, 2, "each node itself", true},
		{"10.0.0.9", "", 2, "without a watchdog or a fence device", true},
		{"10.0.0.9", "", 3, "stays inactive", true},
	} {
		cfg := parseText(t, "t.hcl", fmt.Sprintf("%stiebreaker {\nwitness = { address = %q, token = \"t\" }\n}\n", test.other, test.address))
		got := slices.Concat(CheckMembers(cfg, members[:test.members]), CheckTiebreaker(cfg, members[:test.members]))
		if test.want == "" && len(got) == 0 {
			continue
		}
		if test.want == "" || len(got) != 1 || !strings.Contains(got[0].Text, test.want) || got[0].Remark != test.remark {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}

func TestTiebreakerSecretsAreHidden(t *testing.T) {
	for _, body := range []string{`witness = { address = "h", token = %q }`, `s3 = { url = "https://h/b", key = "k", secret = %q }`} {
		old, cfg := withTiebreaker(t, fmt.Sprintf(body, "hunter1")), withTiebreaker(t, fmt.Sprintf(body, "hunter2"))
		changes := Diff(old.WithoutSecrets(nil), cfg.WithoutSecrets(old))
		if len(changes) != 1 || !strings.Contains(changes[0].New, "(new)") || strings.Contains(fmt.Sprint(changes), "hunter") {
			t.Errorf("the change of a secret is shown as %+v", changes)
		}
		masked := Mask(cfg, cfg.WithoutSecrets(nil))
		if back := masked.Unmask(masked.Text); strings.Contains(masked.Text, "hunter") || !strings.Contains(back, "hunter2") {
			t.Errorf("an editor gets\n%s\nand returns\n%s", masked.Text, back)
		}
	}
}

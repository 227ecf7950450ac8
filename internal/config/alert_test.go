package config

import (
	"fmt"
	"strings"
	"testing"
)

func readAlert(body string) (*Document, error) {
	return Read(Source{Name: "t.hcl", Text: []byte("cluster \"c\" {}\nalert \"a\" {\n" + strings.ReplaceAll(body, ";", "\n") + "\n}\n")})
}

func TestWrongAlerts(t *testing.T) {
	const mail = `agent = "ha:mail"; recipients = ["a@b"]; `
	for body, want := range map[string]string{
		``:                                                          "needs either",
		mail + `path = "/bin/true"`:                                 "needs either",
		`agent = "ha:sms"`:                                          "no alert agent",
		`agent = "ha:mail"`:                                         "no recipient",
		mail + `params = { sever = "x" }`:                           `no parameter "sever"`,
		mail + `params = { server = "x:70000" }`:                    "server is not an address",
		mail + `params = { tls = "yes" }`:                           "tls cannot be",
		mail + `select = ["all"]`:                                   "cannot be selected",
		`agent = "ha:mail"; recipients = ["joe"]`:                   "not a mail address",
		`agent = "ha:pagerduty"; recipients = ["https://x"]`:        "routing_key is missing",
		`agent = "ha:webhook"; recipients = ["example.org"]`:        "not a URL",
		`agent = "ha:webhook"; recipients = ["https://x/********"]`: "is hidden",
	} {
		if _, err := readAlert(body); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", body, err, want)
		}
	}
}

func TestSecretsOfAlertsAreHidden(t *testing.T) {
	d, err := readAlert(`agent = "ha:webhook"; params = { password = file("/p") }; recipient "r" {; value = "https://x/s3cret"; params = { token = "s3cret" }; }`)
	if err != nil {
		t.Fatal(err)
	}
	shown, whole := string(Format(d.Config.WithoutSecrets(nil))), Format(d.Config)
	if _, err := Read(Source{Name: "t.hcl", Text: whole}); err != nil || strings.Contains(shown, "s3cret") || strings.Count(string(whole), "s3cret") != 2 || !strings.Contains(shown, `file("/p")`) {
		t.Errorf("%v\n%s\n%s", err, shown, whole)
	}
}

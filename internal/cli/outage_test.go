package cli

import (
	"strings"
	"testing"
)

func TestAnOutageIsAnnouncedFirst(t *testing.T) {
	for line, want := range map[string]string{
		"stop nginx":                  "nginx",
		"stop nginx-ip":               "nginx",
		"stop orders":                 "orders",
		"stop site":                   "site",
		"stop c":                      "c",
		"restart site --wait 0":       "site",
		"restart nginx --wait 0":      "",
		"ban site --force --wait 0":   "",
		"ban worker --force --wait 0": "worker",
		"stop idle":                   "",
	} {
		w := newWorld(t, "alpha", "beta")
		w.database("", "beta")
		w.webSite()
		w.add(`resource "worker" { agent = "systemd:worker" }` + "\n" + ban("worker", "beta") + "\n" + `resource "idle" { agent = "systemd:idle" }`)
		w.order("resource stop idle")
		out, err := w.command(strings.Fields("resource " + line)...)
		isAsWanted := strings.HasPrefix(out, "warning: this takes "+want+" down\n") || want == "" && !strings.Contains(out, "this takes")
		if err != nil || !isAsWanted {
			t.Errorf("%s should announce the outage of %q: %v\n%s", line, want, err, out)
		}
	}
}

package config

import (
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestDefaultMonitor(t *testing.T) {
	parse := func(more string) *cluster.Config {
		return parseText(t, "site.hcl", "resource \"web\" {\n agent = \"systemd:nginx\"\n op \"start\" { timeout = \"2min\" }\n"+more+"\n}\n")
	}
	monitored := func(cfg *cluster.Config) bool { return cfg.At(time.Time{}).Monitored(&cfg.Resources[0]) }
	cfg := parse("")
	if !monitored(cfg) || CheckMonitors(cfg) != nil {
		t.Error("an op block has turned the monitor off")
	}
	if monitored(parse(`op "monitor" { enabled = false }`)) {
		t.Error("the monitor cannot be disabled")
	}
	cfg.Resources[0].Operations = cfg.Resources[0].Operations[:1]
	if len(CheckMonitors(cfg)) != 1 {
		t.Error("no warning of a stored resource without a monitor")
	}
	if imported, _ := Adopt(cfg, "c"); monitored(parseText(t, "site.hcl", string(imported))) {
		t.Error("an import has added a monitor")
	}
}

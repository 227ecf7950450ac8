package sbd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/cibimport/sbd"
	"linuxha/internal/config"
)

// pairs turns NAME=VALUE into nvpair elements.
func pairs(id string, list []string) (xml string) {
	for _, p := range list {
		name, value, _ := strings.Cut(p, "=")
		xml += fmt.Sprintf(`<nvpair id="%s-%s" name=%[2]q value=%q/>`, id, name, value)
	}
	return xml
}

func fence(id, agent string, params ...string) string {
	return fmt.Sprintf(`<primitive id=%q class="stonith" type=%q><instance_attributes id="%[1]s-p">%[3]s</instance_attributes></primitive>`, id, agent, pairs(id, params))
}

func level(index int, devices string) string {
	return fmt.Sprintf(`<fencing-topology><fencing-level id="l%d" index="%[1]d" target="n1" devices=%q/></fencing-topology>`, index, devices)
}

type setup struct {
	nodes                    int
	options                  string
	resources, rest, setting string
}

// convert returns the configuration as 'ha apply' reads it, and the remarks that cause exit code 1.
func (s setup) convert(t *testing.T) (cfg *cluster.Config, reported []string) {
	t.Helper()
	nodes := ""
	for i := range s.nodes {
		nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"/>`, i+1)
	}
	doc, err := cib.Parse(fmt.Sprintf(`<cib><configuration><crm_config><cluster_property_set id="o">%s</cluster_property_set></crm_config><nodes>%s</nodes>
		<resources>%s<primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/></resources>%s</configuration></cib>`,
		pairs("o", strings.Fields(s.options)), nodes, s.resources, s.rest), cib.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var file *sbd.Settings
	if s.setting != "" {
		if file, err = sbd.ParseSettings("sbd", s.setting); err != nil {
			t.Fatal(err)
		}
	}
	remarks := sbd.Convert(&doc.Config, file)
	text, more := config.Adopt(&doc.Config, "c")
	if cfg, err = config.Parse(config.Source{Name: "c.hcl", Text: text}); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	for _, r := range append(remarks, more...) {
		if r.Kind != config.SpelledOut {
			reported = append(reported, r.At+": "+r.Text)
		}
	}
	return cfg, reported
}

// summary shows what a conversion decides.
func summary(cfg *cluster.Config) string {
	var parts []string
	if w := cfg.Watchdog; w != nil {
		parts = append(parts, fmt.Sprint(w.Device, " ", w.Timeout))
	}
	if s := cfg.Tiebreaker; s != nil {
		parts = append(parts, fmt.Sprint(s.Disks, " ", s.RequestTimeout()))
	}
	for _, d := range cfg.FenceDevices() {
		parts = append(parts, d.ID)
	}
	for _, l := range cfg.FencingLevels {
		parts = append(parts, fmt.Sprint("level ", l.Index, l.Devices))
	}
	if policy := cluster.Agree(cfg).NoQuorum; policy != "stop" {
		parts = append(parts, string(policy))
	}
	return strings.Join(parts, ", ")
}

func TestConvert(t *testing.T) {
	const (
		watchdog = "/dev/watchdog 5s"
		oneDisk  = watchdog + ", [/dev/a] 1.5s"
		diskA    = "SBD_DEVICE=/dev/a\n"
		diskless = "have-watchdog=true stonith-watchdog-timeout="
	)
	plugin, pdu := fence("sbd", "external/sbd", "pcmk_delay_max=30"), fence("pdu", "fence_apc", "ip=10.0.0.9")
	tests := []struct {
		name string
		setup
		want     string
		reported []string
	}{
		{"no sbd", setup{nodes: 2, options: "stonith-watchdog-timeout=0 no-quorum-policy=freeze", resources: pdu}, "pdu, freeze", nil},
		{"settings without sbd", setup{nodes: 2, resources: pdu, setting: diskA}, "pdu", []string{"no use of sbd"}},
		{"settings", setup{nodes: 2, options: "no-quorum-policy=ignore", resources: plugin, setting: diskA + "SBD_WATCHDOG_DEV=/dev/watchdog1\nSBD_WATCHDOG_TIMEOUT=15\nSBD_OPTS='-I 4'"},
			"/dev/watchdog1 15s, [/dev/a] 4s", nil},
		{"plugin's parameter", setup{nodes: 2, resources: fence("sbd", "external/sbd", "sbd_device=/dev/a;")}, oneDisk, nil},
		{"agent's parameter", setup{nodes: 2, resources: fence("sbd", "fence_sbd", "devices=/dev/a,/dev/b,/dev/c"), setting: "SBD_DEVICE=/dev/c;/dev/a;/dev/b"},
			watchdog + ", [/dev/a /dev/b /dev/c] 1.5s", nil},
		{"sources differ", setup{nodes: 2, resources: fence("sbd", "fence_sbd", "devices=/dev/a"), setting: "SBD_DEVICE=/dev/b"}, oneDisk, []string{"(/dev/b) differ"}},
		{"two disks", setup{nodes: 2, resources: plugin, setting: "SBD_DEVICE=/dev/a;/dev/b"}, oneDisk, []string{"/dev/b: a tie-breaker has one disk or three"}},
		{"four disks", setup{nodes: 2, resources: plugin, setting: "SBD_DEVICE=/dev/a;/dev/b;/dev/c;/dev/d"}, watchdog + ", [/dev/a /dev/b /dev/c] 1.5s", []string{"/dev/d:"}},
		{"unknown disks", setup{nodes: 2, resources: plugin}, watchdog, []string{"import again with --sbd"}},
		{"bad disk", setup{nodes: 2, resources: fence("sbd", "fence_sbd", "devices=sdb"), setting: "SBD_DEVICE="}, watchdog, []string{"not the absolute path", "has no SBD_DEVICE"}},
		{"kernel name", setup{nodes: 2, resources: plugin, setting: "SBD_DEVICE=/dev/sdb1;/dev/sbd;/dev/nvme0n2"},
			watchdog + ", [/dev/sdb1 /dev/sbd /dev/nvme0n2] 1.5s", []string{"/dev/sdb1, /dev/nvme0n2: such a name can change"}},
		{"multipath", setup{nodes: 2, resources: plugin, setting: "SBD_DEVICE=/dev/mapper/q\nSBD_WATCHDOG_TIMEOUT=90"}, "/dev/watchdog 1m30s, [/dev/mapper/q] 1m0s", []string{"path failover"}},
		{"no nodes", setup{resources: plugin, setting: diskA}, oneDisk, []string{"assumes two"}},
		{"three nodes", setup{nodes: 3, resources: plugin}, watchdog, nil},
		{"freeze", setup{nodes: 3, options: "no-quorum-policy=freeze", resources: plugin}, watchdog, []string{"freeze becomes stop"}},
		{"suicide", setup{nodes: 3, options: "no-quorum-policy=suicide", resources: plugin}, watchdog + ", fence", nil},
		{"diskless", setup{nodes: 3, options: diskless + "20s"}, "/dev/watchdog 10s", nil},
		{"diskless, automatic", setup{nodes: 3, options: diskless + "-1"}, watchdog, nil},
		{"diskless, two nodes", setup{nodes: 2, options: diskless + "20", setting: "SBD_WATCHDOG_TIMEOUT=7"}, "/dev/watchdog 7s", []string{"add a tiebreaker block"}},
		{"diskless, two nodes and a PDU", setup{nodes: 2, options: diskless + "10", resources: pdu}, watchdog + ", pdu", nil},
		{"some nodes", setup{nodes: 3, resources: fence("watchdog", "fence_watchdog", "pcmk_host_list=n1 N2")}, watchdog, []string{"did not fence n3"}},
		{"one device for each node", setup{nodes: 2, setting: diskA, resources: fence("a", "fence_sbd", "pcmk_host_list=n1", "delay=5") + fence("b", "fence_sbd", "pcmk_host_list=n2", "delay=0")},
			oneDisk, []string{"delay=5 no longer favours"}},
		{"sbd does not fence", setup{nodes: 3, options: diskless + "0", resources: pdu}, watchdog + ", pdu", []string{"did not fence with it"}},
		{"no watchdog", setup{nodes: 2, resources: plugin, setting: diskA + "SBD_WATCHDOG_DEV=/dev/null"}, oneDisk, []string{"without a watchdog"}},
		{"watchdog disabled", setup{nodes: 2, resources: plugin, setting: diskA + "SBD_OPTS=-W -W"}, oneDisk, []string{"without a watchdog"}},
		{"no counterpart", setup{nodes: 2, options: "stonith-action=off", resources: fence("sbd", "external/sbd", "crashdump=1", "colour=red"),
			setting: diskA + "SBD_STARTMODE=clean\nSBD_TIMEOUT_ACTION=flush,off\nSBD_NEW=1\nSBD_OPTS=-Z"},
			oneDisk, []string{"sbd:2: sbd's start mode", `"off"`, "SBD_NEW", "-Z", "crashdump", "colour", "stonith-action=off"}},
		{"last level", setup{nodes: 3, resources: plugin + pdu, rest: level(1, "pdu") + level(2, "sbd")}, watchdog + ", pdu, level 1 [pdu]", nil},
		{"implicit device", setup{nodes: 3, options: diskless + "10", resources: pdu, rest: level(1, "pdu") + level(2, "watchdog")}, watchdog + ", pdu, level 1 [pdu]", nil},
		{"first level", setup{nodes: 3, resources: plugin + pdu, rest: level(1, "sbd") + level(2, "pdu")}, watchdog + ", pdu, level 2 [pdu]", []string{"before other devices"}},
		{"shared level", setup{nodes: 3, resources: plugin + pdu, rest: level(1, "sbd,pdu")}, watchdog + ", pdu, level 1 [pdu]", []string{"with pdu alone"}},
		{"references", setup{nodes: 3,
			resources: `<template id="t" class="stonith" type="fence_sbd"/><clone id="all"><group id="g"><primitive id="sbd" template="t"/></group></clone>`,
			rest: `<constraints><rsc_location id="l" rsc="tag" node="n1" score="5"/><rsc_order id="first" first="all" then="app"/>
				<rsc_colocation id="k" score="5"><resource_set id="s"><resource_ref id="all"/><resource_ref id="app"/></resource_set></rsc_colocation></constraints>
				<tags><tag id="tag"><obj_ref id="all"/></tag></tags>`},
			watchdog, []string{"colocation k: sbd's fence device is removed", "order first: it is removed"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cfg, reported := tt.convert(t)
			if got := summary(cfg); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
			if !slices.EqualFunc(reported, tt.reported, strings.Contains) {
				t.Errorf("reported\n%s\nwant %q", strings.Join(reported, "\n"), tt.reported)
			}
		})
	}
}

// FuzzSettings: whatever settings are accepted give a valid configuration.
func FuzzSettings(f *testing.F) {
	f.Add("# sbd\nexport SBD_DEVICE=\"/dev/a;\\\n/dev/mapper/b\" # disks\nSBD_WATCHDOG_TIMEOUT=15\nSBD_OPTS='-W -I 3 -d/dev/c'\n")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := sbd.ParseSettings("sbd", text); err == nil {
			setup{nodes: 2, resources: fence("sbd", "external/sbd"), setting: text}.convert(t)
		}
	})
}

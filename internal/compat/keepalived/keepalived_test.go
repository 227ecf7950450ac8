package keepalived

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/testbed/recordedtest"
)

// instance returns an instance whose further statements begin at line 5.
func instance(more string) string {
	return "vrrp_instance site { state MASTER\ninterface eth0\nvirtual_router_id 7\nvirtual_ipaddress { 10.0.0.7/24 }\n" + more + "\n}\n"
}

const (
	script = "vrrp_script well { script /bin/well } " // without a line break, which would shift the lines after it
	shop   = "vrrp_instance shop { state MASTER\ninterface eth1\nvirtual_router_id 8\nvirtual_ipaddress { 10.0.1.8/24 }\n}\n"
)

var conversions = []struct {
	name, text   string
	has, reports []string
}{
	{"defaults", instance(""), []string{`resource "site" { agent = "ha:ip" params = { address = "10.0.0.7/24" link = "eth0" takeover = "vrrp" vrrp_id = 7 vrrp_version = 2 ` +
		`vrrp_interval = "1s" vrrp_priority = "99 alpha=100" vrrp_preempt = true vrrp_peers = "multicast" } }`}, nil},
	{"no address", "vrrp_instance site {\nstate MASTER\ninterface eth0\nvirtual_router_id 7\nnotify_master /bin/well\n}", []string{`vrrp_notify_master = "/bin/well"`, "!address"}, nil},
	{"version 2", instance("advert_int 1.6\nauthentication {\nauth_type PASS\nauth_pass 123456789\n}"), []string{`vrrp_interval = "2s"`, `vrrp_password = 12345678 `}, nil},
	{"version 3", instance("advert_int 0.123\nauthentication {\nauth_type PASS\nauth_pass x\n}") + "global_defs {\nvrrp_version 3\nvrrp_mcast_group4 224.0.0.19\nvrrp_garp_master_refresh 20\n}",
		[]string{`vrrp_version = 3 vrrp_interval = "120ms"`, "!password", `vrrp_peers = "224.0.0.19"`, `announce_interval = "20s"`}, nil},
	{"IPv6", strings.Replace(instance(""), "10.0.0.7/24", "2001:db8::7/64", 1), []string{"vrrp_version = 3", `preferred_lft = "forever"`}, nil},
	{"checksum", instance("version 3") + "global_defs { v3_checksum_as_v2 }", []string{`vrrp_checksum = "rfc9568"`}, nil},
	{"checksum of an instance", instance("version 3\nv3_checksum_as_v2 false") + "global_defs { v3_checksum_as_v2 }", []string{"!checksum"}, nil},
	{"a password without a type", instance("authentication { auth_pass x }"), []string{"!password"}, nil},
	{"AH", instance("authentication {\nauth_type AH\nauth_pass x\n}"), []string{"!password"}, []string{"left out main:6: authentication by AH"}},
	{"strict", instance("authentication {\nauth_type PASS\nauth_pass x\n}") + "global_defs { vrrp_strict }", []string{"!password"}, []string{"differs main:1: in strict mode"}},
	{"unicast", instance("unicast_src_ip 10.0.0.1\nunicast_peer { 10.0.0.2 }"), []string{`vrrp_peers = "10.0.0.1 10.0.0.2" vrrp_source = "10.0.0.1"`}, nil},
	{"a peer with a prefix", instance("unicast_src_ip 10.0.0.1\nunicast_peer { 10.0.0.2/24 }"), []string{`vrrp_peers = "10.0.0.1 10.0.0.2"`}, nil},
	{"unicast without the own address", instance("unicast_peer { 10.0.0.2 }"), nil, []string{"differs main:1: vrrp_peers must list the address of alpha"}},
	{"the last value counts", instance("priority 5\npriority 150\npriority 300"), []string{`"149 alpha=150"`}, []string{"left out main:7: priority needs a whole number from 1 to 255"}},
	{"the owner's priority", instance("priority 255"), []string{`"253 alpha=254"`}, []string{"differs main:1: priority 255 is reserved"}},
	{"a master always preempts", instance("nopreempt\npreempt_delay 5"), []string{"vrrp_preempt = true", "!delay"}, nil},
	{"no preemption", instance("state BACKUP\nnopreempt"), []string{`"100 alpha=100" vrrp_preempt = false`}, nil},
	{"a backup's file", instance("state BACKUP\npreempt_delay 4.5"), []string{`vrrp_preempt = true vrrp_preempt_delay = "4500ms"`}, []string{"differs main:1: the file has only the priority of alpha"}},
	{"addresses", instance("virtual_ipaddress {\n10.0.0.8 scope global\n10.0.1.9/24 brd 10.0.1.255 dev eth1 label eth1:a\n2001:db8::1\n10.0.0.9 peer 10.0.0.1\n}\nvirtual_ipaddress_excluded { 2001:db8::2 dev eth2 }"),
		[]string{`vrrp_addresses = "10.0.0.8/32 10.0.1.9/24@eth1:a 10.0.0.9/32"`, `vrrp_unadvertised = "2001:db8::2/128@eth2"`, `vrrp_track_links = "eth1 eth2"`},
		[]string{"left out main:8: 2001:db8::1 is not of", `left out main:9: the option "peer 10.0.0.1"`}},
	{"routes", instance("virtual_routes {\nsrc 10.0.0.7 to 10.1.0.0/16 via 10.0.0.1 dev eth0\n0.0.0.0/0 gw 10.0.0.1 table 100\n10.2.0.0/16 dev eth2 scope link no_track\n" +
		"blackhole 10.3.0.0/16\ndefault6 via fe80::1 dev eth0 metric 5\n10.4.0.0/16 via 10.0.0.1 or 10.0.0.2\ndefault via 10.0.0.1 mtu 1400\nblackhole 10.3.0.0/16\n}"),
		[]string{`routes = "10.1.0.0/16 via 10.0.0.1 dev eth0 src 10.0.0.7, default via 10.0.0.1 table 100, 10.2.0.0/16 dev eth2, blackhole 10.3.0.0/16, default via fe80::1 dev eth0 metric 5"`},
		[]string{"differs main:8: no_track", `left out main:11: the route is not converted: "or" is none of`, `left out main:12: the route is not converted: "mtu" is none of`}},
	{"a route on the interface of use_vmac", instance("use_vmac\nvirtual_routes { 10.9.0.0/16 via 10.0.0.9 dev vrrp.7 }"),
		[]string{`routes = "10.9.0.0/16 via 10.0.0.9 dev eth0"`, "!vrrp.7"}, []string{"left out main:5: use_vmac", "differs main:6: only keepalived creates the interface vrrp.7"}},
	{"other uses of a named one", instance("use_vmac inside") + "vrrp_instance shop { state MASTER\ninterface inside\nvirtual_router_id 8\nvirtual_ipaddress { 10.0.1.8/24 dev inside }\ntrack_interface { inside }\n}",
		[]string{"!inside"}, []string{"left out main:5: use_vmac", "differs main:7: only", "differs main:10: only", "differs main:11: only"}},
	{"a route without an address", "vrrp_instance site {\nstate MASTER\ninterface eth0\nvirtual_router_id 7\nnotify_master /bin/well\nvirtual_routes { default dev eth0 }\n}",
		[]string{"!routes"}, []string{"left out main:6: the route needs an address"}},
	{"another interface", strings.Replace(instance(""), "/24", "/24 dev eth1 label eth1:0", 1), []string{`link = "eth1" label = "eth1:0"`, `vrrp_link = "eth0"`}, nil},
	{"interfaces", instance("track_interface {\neth0\neth1\neth2 weight -5\n}"), []string{`vrrp_track_links = "eth1 eth2"`}, []string{`differs main:8: weight -5 of "eth2"`}},

	{"script", "vrrp_script well\n{\nscript \"/bin/well 'a b'\"\ninterval 2\ntimeout 8\nfall 5\nrise 3\nuser www adm\n}" + instance("track_script { well }"),
		[]string{`command = "/bin/well 'a b'"`, `user = "www:adm"`, `interval = "2s" timeout = "8s" fall = 5 rise = 3 on_fail = "withdraw"`}, nil},
	{"a script's defaults", "vrrp_script well {\nscript /bin/well\ninterval 4\n}\nglobal_defs { script_user nobody }" + instance("track_script { well }"),
		[]string{`user = "nobody"`, `interval = "4s" timeout = "4s" fall = 1 rise = 1`}, nil},
	{"weight", "vrrp_script well {\nscript /bin/well\nweight -20\n}" + instance("track_script { well }"), []string{"/bin/well", "!vrrp_unhealthy"}, []string{`differs main:8: weight -20 of "well"`}},
	{"with and without a weight", script + "vrrp_script other { script /bin/other }" + instance("track_script {\nwell weight 5\nother\n}"), []string{`vrrp_unhealthy = "fault"`},
		[]string{"differs main:6: weight 5", "differs main:6: the instance also tracks"}},
	{"weight overridden", "vrrp_script well {\nscript /bin/well\nweight -20\n}" + instance("track_script { well weight 0 }"), []string{"/bin/well", `vrrp_unhealthy = "fault"`}, nil},
	{"reverse", script + instance("track_script { well weight 0 reverse }"), []string{"!check"}, []string{`left out main:5: "well" is tracked in reverse`}},
	{"an untracked script", instance("") + "vrrp_script idle { anything }", []string{"!check"}, nil},
	{"a script that is defined too late", instance("track_script { well }") + script, []string{"!check", "!vrrp_unhealthy"}, []string{`left out main:5: vrrp_script "well" is defined after`}},
	{"more than a port", instance(`notify "</dev/tcp/127.0.0.1/80;reboot"`), []string{"!bash"}, []string{"differs main:5: notify has shell syntax"}},
	{"attached shell syntax", instance("notify \"a; b\"\nnotify_stop \"a |b\"\nnotify_fault \"kill $(a)\"\nnotify_master \"sh -c 'a; b;'\""), nil,
		[]string{"differs main:5: notify has shell", "differs main:6: notify_stop has shell", "differs main:7: notify_fault has shell"}},
	{"IPVS synchronization", instance("") + "global_defs { lvs_sync_daemon eth0 site }", nil, []string{"left out main:7: lvs_sync_daemon is not converted"}},
	{"a port", `vrrp_script p { script "</dev/tcp/127.0.0.1/80" }` + instance("track_script { p }"), []string{`command = "bash -c </dev/tcp/127.0.0.1/80"`}, nil},
	{"a pipe", `vrrp_script p { script "ps ax | grep x" }` + instance("track_script { p }"), []string{`command = "ps ax '|' grep x"`}, []string{"differs main:1: script has shell syntax"}},
	{"shell syntax", instance(`notify_master "echo a > /run/b"`), []string{"echo a > /run/b"}, []string{"differs main:5: notify_master has shell syntax"}},
	{"process", "vrrp_track_process p {\nprocess php7.4\ndelay 2\nfull_command\n}" + instance("track_process { p }"), []string{`pgrep -x -- 'php7\\.4'`, "fall = 3 rise = 3"}, []string{`left out main:4: "full_command"`}},

	{"notify", instance("notify_master \"/bin/n up\" www\nnotify_backup /bin/b www\nnotify_fault /bin/f www\nnotify_stop /bin/s www\nnotify /bin/any www\nnotify /bin/again"),
		[]string{`vrrp_notify_master = "/bin/n up" vrrp_notify_backup = "/bin/b" vrrp_notify_fault = "/bin/f" vrrp_notify_stop = "/bin/s" vrrp_notify = "/bin/any" vrrp_notify_user = "www"`},
		[]string{"left out main:10: notify is already set"}},
	{"several users", instance("notify_master /bin/m\nnotify_backup /bin/b www\nnotify_fault /bin/f www adm"),
		[]string{`"/bin/m"`, `"runuser -u www -- /bin/b"`, `"runuser -u www -g adm -- /bin/f"`, "!notify_user"}, nil},
	{"an argument outside the quotes", instance("notify_master /bin/n master"), nil, []string{`differs main:5: "master" is read as the script's user`}},
	{"a name that is no ID", strings.Replace(instance("notify /bin/n"), "site", `"1 a"`, 1), []string{`resource "_1-a"`, `vrrp_name = "1 a"`}, nil},
	{"sync group", script + instance("notify_master /bin/own\ntrack_script { well weight 5 }") + shop +
		"vrrp_sync_group both {\ngroup { site shop\nnone }\ntrack_script { well }\nnotify_master /bin/all\nnotify /bin/any\n}",
		[]string{`vrrp_group = "both" vrrp_notify_master = "/bin/own\n/bin/all" vrrp_notify_group = "/bin/any"`, `command = "/bin/well"`, `vrrp_group = "both" } }`},
		[]string{`left out main:6: "well" has a weight`, `left out main:15: the group's member "none"`}},

	{"harmless", "global_defs {\nrouter_id a\nnotification_email { a@b }\nsmtp_server 127.0.0.1\n}\n" + instance("garp_master_delay 1"), nil, nil},
	{"not converted", instance("use_vmac\nsmtp_alert\npriorty 5\nrouter_id a\nauthentication { x }\ndebug { y }\npriority 5 state BACKUP") + "virtual_server 10.0.0.7 80 { a }", nil,
		[]string{"left out main:5: use_vmac", "left out main:6: smtp_alert", `left out main:7: "priorty"`, `left out main:8: "router_id"`, "left out main:9: the line is not", `left out main:10: "y"`,
			`left out main:11: there are extra words after "priority"`, "left out main:13: virtual_server"}},
	{"only a notify script", "vrrp_instance a {\ninterface eth1\nvirtual_router_id 1\nstate MASTER\nnotify_master /bin/move\n}", []string{"!address", `"/bin/move"`, `"eth1"`}, nil},
	{"nothing to convert", "vrrp_instance a {\nvirtual_router_id 1\nno_virtual_ipaddress\n}", []string{"!resource"}, []string{`left out main:1: vrrp_instance "a" has no address`, "left out main: there is no vrrp_instance"}},
	{"only includes", "include conf.d/*.conf", []string{`resource "shop"`}, []string{`left out /etc/keepalived/conf.d/a.conf:6: "odd"`}},
	{"conditionals", instance("@alpha priority 150\n@beta priority 50"), []string{"alpha=150"}, []string{`left out main:6: the file has lines for the config ID "beta"`}},
}

func TestKeepalived(t *testing.T) {
	for _, tt := range conversions {
		t.Run(tt.name, func(t *testing.T) {
			r := convert(t, input(tt.text, map[string]string{"conf.d/a.conf": shop + "odd"}))
			r.has(t, tt.has...)
			r.reported(t, tt.reports...)
		})
	}
}

func TestRemarksHidePasswords(t *testing.T) {
	for _, text := range []string{"authentication {\nauth_pass\nsecret\n}", "authentication { auth_pass a{secret} }", "auth_pass=secret", "authentication { auth_pass a}secret }"} {
		_, remarks, err := Read(input(instance(text), nil))
		if said := fmt.Sprint(remarks, err); strings.Contains(said, "secret") || !strings.Contains(said, "main:") {
			t.Errorf("%q: %s", text, said)
		}
	}
}

func TestScriptsThatKeepalivedIgnores(t *testing.T) {
	text := "global_defs { enable_script_security }\nvrrp_script c { script /etc/keepalived/c }\n" + instance("track_script { c }")
	convert(t, input(text, map[string]string{"c": "pidof unbound"})).reported(t, "to mend main:2: /etc/keepalived/c has no #! line")

	in := input(text, map[string]string{"c": "#!/bin/sh\npidof unbound"})
	convert(t, in).reported(t)
	in.OthersCanChange = func(string) bool { return true }
	convert(t, in).reported(t, "to mend main:2: users other than root can change")
}

func TestScriptSecurity(t *testing.T) {
	r := convert(t, input("global_defs { enable_script_security }\n"+instance(""), nil))
	r.reported(t)
	if !strings.Contains(r.notes, "main:1: ha does not check the permissions") {
		t.Error(r.notes)
	}
}

func TestDefaultScriptUser(t *testing.T) {
	in := input(script+instance("track_script { well }\nnotify /bin/n root"), nil)
	in.HasUser = func(string) bool { return true }
	convert(t, in).has(t, `user = "keepalived_script"`, "!notify_user")
}

func TestOneFilePerHost(t *testing.T) {
	in := input(instance("priority 150\nunicast_peer { 10.0.0.2 }"), nil)
	beta := strings.NewReplacer("site", "other", "eth0", "ens3").Replace(instance("state BACKUP\npreempt_delay 9\npriority 90\nunicast_peer { 10.0.0.1 }"))
	in.Peers = []File{{Name: "beta", Node: "beta", Text: beta}}
	r := convert(t, in)
	r.has(t, `link = "eth0"`, `vrrp_priority = "90 alpha=150 beta=90"`, `vrrp_peers = "10.0.0.1 10.0.0.2"`,
		`rule = "node eq beta" values = { link = "ens3" vrrp_preempt_delay = "9s" }`, `!"other"`)
	r.reported(t)

	in.Peers[0].Text = script + instance("unicast_peer { 10.0.0.1 }\ntrack_script { well }") + shop
	convert(t, in).reported(t, "left out beta:1: the tracked scripts of beta differ", "differs beta:8: alpha has no instance")
}

func TestOneFileForAllHosts(t *testing.T) {
	in := input(instance("@main priority 150\n@beta priority 50"), nil)
	in.ConfigID, in.Peers = "main", []File{{Name: "main", Node: "beta.example.org", Text: in.Text}}
	r := convert(t, in)
	r.has(t, `vrrp_priority = "50 alpha=150 beta.example.org=50"`)
	r.reported(t)
}

// Arguments reach the program as keepalived would pass them, whatever they mean in HCL.
func TestTextStaysText(t *testing.T) {
	cfg, _, err := Read(input(`vrrp_script s { script "/bin/s ${file(x)} %{if} 'a # \" \"b' it\\'s \\\\ ''" }`+instance("track_script { s }"), nil))
	if err != nil {
		t.Fatal(err)
	}
	doc, err := config.Parse(config.Source{Name: "imported.hcl", Text: config.Format(cfg)})
	if err != nil {
		t.Fatal(err)
	}
	got, err := settings.Words(doc.Resources[0].Checks[0].Command)
	if want := []string{"/bin/s", "${file(x)}", "%{if}", `a # " "b`, "it's", `\`, ""}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// TestPublicFiles measures the import on other people's files, which are not in the repository.
func TestPublicFiles(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(recordedtest.Shared(t), "trials/0.4/inputs/keepalived-public/*.conf"))
	if len(files) == 0 {
		t.Skip("no public keepalived.conf files in the directory shared")
	}
	complete := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := Read(input(string(text), nil)); err != nil {
			t.Logf("%s: %v", filepath.Base(file), err)
			continue
		}
		r := convert(t, input(string(text), nil))
		if !slices.ContainsFunc(r.reports, func(report string) bool { return !strings.HasPrefix(report, string(config.Differs)) }) {
			complete++
		}
		t.Logf("%s: %.70q", filepath.Base(file), r.reports)
	}
	t.Logf("%d of %d files convert with nothing left out", complete, len(files))
	if 4*complete < 3*len(files) {
		t.Error("that is less than three quarters")
	}
}

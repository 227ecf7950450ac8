package migrate

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func cibOf(t *testing.T, configuration, status string) *snapshot {
	t.Helper()
	s, err := parseCIB("<cib><configuration>" + configuration + "</configuration><status>" + status + "</status></cib>")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func configOf(t *testing.T, text string) *cluster.Config {
	t.Helper()
	cfg, err := config.Parse(config.Source{Name: "test.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func equal(t *testing.T, got []string, want ...string) {
	if t.Helper(); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestUnsupported(t *testing.T) {
	ocf := func(provider, agent, inside string) string {
		return `<primitive id="r" class="ocf" provider="` + provider + `" type="` + agent + `">` + inside + `</primitive>`
	}
	for resources, want := range map[string]string{
		ocf("heartbeat", "Filesystem", ""): "",
		ocf("heartbeat", "Filesystem", `<instance_attributes id="a"><nvpair id="b" name="fstype" value="gfs2"/></instance_attributes>`): "DLM",
		ocf("heartbeat", "VirtualDomain", `<meta_attributes id="a"><nvpair id="b" name="remote-node" value="g"/></meta_attributes>`):    "guest",
		`<clone id="c">` + ocf("pacemaker", "controld", "") + `</clone>`:                                                                "DLM",
		ocf("pacemaker", "remote", ""):     "remote",
		ocf("pacemaker", "booth-site", ""): "booth",
		`<template id="t" class="ocf" provider="linbit" type="drbd"/><primitive id="r" template="t"/>`: "DRBD",
		`<bundle id="b"><podman image="i"/></bundle>`:                                                  "bundle",
		`<primitive id="r" class="stonith" type="external/sbd"/>`:                                      "sbd",
		`<primitive id="r" class="stonith" type="fence_scsi"/>`:                                        "unfencing",
	} {
		if got := strings.Join(unsupported(cibOf(t, "<resources>"+resources+"</resources>", "")), "; "); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", resources, got, want)
		}
	}
	s := cibOf(t, `<crm_config><cluster_property_set id="a"><nvpair id="b" name="have-watchdog" value="true"/></cluster_property_set></crm_config>`,
		`<tickets><ticket_state id="west" granted="true" expires="1"/><ticket_state id="east" granted="true"/></tickets>`)
	equal(t, unsupported(s), "the cluster uses sbd, which holds the watchdog", "ticket west: booth manages it")
}

func TestCompareFencing(t *testing.T) {
	cfg := configOf(t, "fence_device \"pdu\" {\n agent = \"fence_apc\"\n hosts = [\"a\", \"b\"]\n}")
	views := []*client.HandoverView{{Devices: map[string][]string{"b": {"bmc"}}}, {Devices: map[string][]string{"a": {"pdu"}}}}
	equal(t, compareFencing(cfg, []cluster.Member{{Name: "a"}, {Name: "b"}}, views), "only Pacemaker would fence b with bmc", "only ha would fence b with pdu")
}

const redis = `resource "redis" { agent = "ocf:heartbeat:redis" }
clone "cache" {
  resource   = "redis"
  promotable = true
}
`

func TestRecordsGoBack(t *testing.T) {
	s := cibOf(t, `<crm_config><cluster_property_set id="redis_replication"><nvpair id="p" name="redis_REPL_INFO" value="b"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="a"><instance_attributes id="i"><nvpair id="j" name="master-redis" value="1000"/></instance_attributes></node></nodes>
		<resources><master id="cache"><primitive id="redis" class="ocf" provider="heartbeat" type="redis"/></master></resources>`,
		`<tickets><ticket_state id="west" granted="true"/></tickets>`)
	cfg := configOf(t, redis)
	before := blocks(cfg)
	cfg.Options = []cluster.AttrSet{{ID: "redis_replication", Pairs: []cluster.NVPair{{ID: cluster.ByAgent, Name: "redis_REPL_INFO", Value: "a"}}}}
	config.SetNode(cfg, "a", "standby", config.ByHand("true"))
	state := &cluster.State{Config: *cfg, Tickets: []cluster.Ticket{{ID: "west"}}, Members: []cluster.Member{{Name: "a", Attributes: []cluster.NVPair{
		{Name: "#health-disk", Value: "-10"}, {Name: "#private-x", Value: "1"}, {Name: "fail-count-redis#start_0", Value: "1"},
	}}}}
	var lines []string
	for _, line := range toPacemaker(state, s) {
		lines = append(lines, strings.Join(line, " "))
	}
	equal(t, lines,
		"crm_attribute --node=a --lifetime=forever --name=master-redis --delete",
		"crm_attribute --node=a --lifetime=forever --name=standby --update=true",
		"crm_attribute --node=a --lifetime=reboot --name=#health-disk --update=-10",
		"crm_attribute --type=crm_config --set-name=redis_replication --name=redis_REPL_INFO --update=a",
		"crm_ticket --force --ticket=west --revoke")

	// What goes back is no change of the configuration; what does not, is.
	equal(t, changedBlocks(before, blocks(withMaintenance(cfg, true))))
	config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldBan, Resource: "cache", Node: "a"}, true)
	equal(t, changedBlocks(before, blocks(cfg)), "location cli-ban-cache-on-a was added")
}

package cluster

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestReportKindsAreConsistent(t *testing.T) {
	for i, kind := range reportKinds {
		if HeldAttribute(kind.prefix) && kind.is(causesPlan|causesPlanIfServed) {
			t.Errorf("%s is private, but causes a plan", kind.prefix)
		}
		for j, other := range reportKinds {
			if i != j && strings.HasPrefix(kind.prefix, other.prefix) {
				t.Errorf("an attribute of %s would also belong to %s", kind.prefix, other.prefix)
			}
		}
	}
}

// During an upgrade, other releases read these attributes.
func TestReportsKeepTheirStoredForm(t *testing.T) {
	m := &Member{Name: "a"}
	backend := Backend{
		State: BackendDraining, MAC: "m", Address: netip.MustParseAddr("10.0.0.1"),
		Connections: 2, Until: time.Unix(9, 0).UTC(), Unreached: "b", Closed: "80",
	}
	commands := slices.Concat(
		m.SetFindings(map[string]Finding{"x": {State: CheckStarting}}),
		m.SetValidations(map[string]Validation{"x": {State: ValidationPassed}}),
		m.SetUnprepared([]string{"x"}),
		m.SetConditions(map[string]ResourceCondition{"x": {DisksUnrecorded: true}, "none": {}}),
		m.SetVMDefinitions(map[string]VMDefinition{"x": {UUID: "u"}}),
		m.SetImages([]ImageReport{{Resource: "x", Problem: "denied"}, {Resource: "pending"}}),
		m.SetFiles(map[string]FilesReport{"x": {}}),
		m.SetHeld([]string{"x"}),
		m.SetLostGateways(map[string]string{"x": "10.0.0.254"}),
		m.SetClaims(map[string]ClaimReport{"x": {Unfit: true}, "none": {}}),
		m.SetBackends(map[string]Backend{"x": backend, "y": {State: BackendBroken, Reason: "no nft"}}),
	)
	type stored struct {
		name, value string
		causesPlan  bool
	}
	want := []stored{
		{"#check-x", "starting ", false},
		{"#validate-x", "passed", false},
		{"#unprepared-x", "true", true},
		{"#private-#condition-x", "{}", false},
		{"#disks-unrecorded-x", "true", true},
		{"#vm-x", `{"uuid":"u","name":"","cpus":0,"memory":0,"digest":""}`, true},
		{"#image-" + imageKey("x", ""), "missing: denied", true},
		{"#files-x", "{}", true},
		{"#private-#files-x", "{}", false},
		{"#private-#holds-x", "true", false},
		{"#no-gateway-x", "10.0.0.254", true},
		{"#private-#claim-x", `{"unfit":true}`, false},
		{"#cannot-claim-x", "true", true},
		{"#private-#balance-x", "draining m 10.0.0.1 2 9", false},
		{"#private-#balance-y", "broken no nft", false},
		{"#unreached-x", "b", true},
		{"#private-#closed-x", "80", false},
	}
	var got []stored
	for _, c := range commands {
		got = append(got, stored{c.Attribute.Name, c.Attribute.Value, new(Config).Watches(c.Attribute.Name)})
		m.changeAttribute(c.Attribute)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	if read := m.Backend("x"); read != backend {
		t.Errorf("read %+v, want %+v", read, backend)
	}
	if kept := m.lastingAttributes(); len(kept) != 1 || kept[0].Name != "#files-x" {
		t.Errorf("a boot keeps %v", kept)
	}
}

package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestFabricFencingOfTwoNodesIsReported(t *testing.T) {
	const two = "node \"a\" {}\nnode \"b\" {}\nfence_device \"disk\" { agent = \"fence_scsi\" }\n"
	for more, want := range map[string]bool{
		"": true,
		`fence_device "dump" { agent = "fence_kdump" }`: true,
		`node "c" {}`: false,
		`fence_device "pdu" { agent = "fence_apc" }`:       false,
		`tiebreaker { disks = ["/dev/disk/by-id/wwn-1"] }`: false,
	} {
		if remarks := remarksOnAdopting(t, two+more); strings.Contains(remarks, "no fence device cuts power") != want {
			t.Errorf("with %q: %s", more, remarks)
		}
	}
}

func remarksOnAdopting(t *testing.T, text string) string {
	t.Helper()
	cfg, err := Parse(Source{Name: "c.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	_, remarks := Adopt(cfg, "c")
	return fmt.Sprint(remarks)
}

package config

import (
	"strings"
	"testing"
)

func TestAMountCannotBeCloned(t *testing.T) {
	_, err := Parse(Source{Name: "test", Text: []byte(`
resource "data" {
  agent  = "ha:mount"
  params = { device = "/dev/sdb", directory = "/srv", fstype = "ext4" }
}
group "all" { members = ["data"] }
clone "copies" { resource = "all" }`)})
	if err == nil || !strings.Contains(err.Error(), "cannot be in a clone (copies)") {
		t.Error(err)
	}
}

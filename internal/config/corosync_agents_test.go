package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestClusterFilesystemsAreReported(t *testing.T) {
	for fs, want := range map[string]bool{"gfs2": true, "ocfs2": true, "xfs": false} {
		cfg, err := Parse(Source{Name: "c.hcl", Text: []byte(`resource "a" {
  agent  = "ocf:heartbeat:Filesystem"
  params = { fstype = "` + fs + `" }
}`)})
		if err != nil {
			t.Fatal(err)
		}
		if _, remarks := Adopt(cfg, "c"); strings.Contains(fmt.Sprint(remarks), "needs Corosync") != want {
			t.Errorf("%s: %v", fs, remarks)
		}
	}
}

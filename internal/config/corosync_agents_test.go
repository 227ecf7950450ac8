package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestWhatNeedsCorosyncIsReported(t *testing.T) {
	for _, tt := range []struct {
		agent, params string
		want          bool
	}{
		{"ocf:heartbeat:Filesystem", `fstype = "gfs2"`, true},
		{"ocf:heartbeat:Filesystem", `fstype = "ocfs2"`, true},
		{"ocf:heartbeat:Filesystem", `fstype = "xfs"`, false},
		{"ocf:heartbeat:LVM-activate", `vg_access_mode = "lvmlockd"`, true},
		{"ocf:heartbeat:LVM-activate", `vg_access_mode = "system_id"`, false},
		{"systemd:dlm.service", "", true},
		{"lsb:clvmd", "", true},
		{"systemd:nginx", "", false},
	} {
		remarks := remarksOnAdopting(t, fmt.Sprintf("resource \"a\" {\nagent = %q\nparams = { %s }\n}", tt.agent, tt.params))
		if strings.Contains(remarks, "needs Corosync") != tt.want {
			t.Errorf("%s %s: %s", tt.agent, tt.params, remarks)
		}
	}
}

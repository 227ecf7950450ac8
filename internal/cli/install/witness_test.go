package install

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The service runs as a dynamic user, and root's commands share its file, whichever comes first.
func TestWitnessUnderSystemd(t *testing.T) {
	tier.Release(t)
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	for node, first := range map[string]string{"host1": "ha witness add web; systemctl start ha-witness", "host2": "systemctl start ha-witness; ha witness add web"} {
		if err := l.WriteFile(t.Context(), node, "/etc/systemd/system/ha-witness.service", witnessUnit); err != nil {
			t.Fatal(err)
		}
		has(t, labtest.Shell(t, l, node, `trap 'journalctl -u ha-witness >&2' EXIT
			systemctl daemon-reload; `+first+`
			token=$(ha witness add db)
			request() { curl -fsSk --noproxy '*' -H "Authorization: Bearer $token" "$@" https://127.0.0.1:6941/v1/records/r; }
			request -X PUT -H 'If-None-Match: *' -d kept
			systemctl restart ha-witness
			request; ha witness list`), "kept", "web ")
	}
}

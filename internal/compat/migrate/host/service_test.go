package host

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func serviceWith(t *testing.T, dropIn string) *service {
	t.Helper()
	file := filepath.Join(t.TempDir(), "override.conf")
	if err := os.WriteFile(file, []byte(dropIn), 0o600); err != nil {
		t.Fatal(err)
	}
	settings, err := readUnitFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return &service{name: pacemakerUnit, settings: settings}
}

func TestCompareSettings(t *testing.T) {
	for _, tt := range []struct{ theirs, ours, want string }{
		{"[Unit]\nAfter=a.mount \\\n  b.mount corosync.service", "[Unit]\nAfter=c.mount a.mount", "After=b.mount"},
		{"\ufeff[Unit]\r\n# see [1]\r\n After = a.mount \\\r\n b.mount \r\n", "[Unit]\nAfter=a.mount", "After=b.mount"},
		{"[Unit]\nAfter=a.mount # checked\nRequiresMountsFor=\"/a\"", "[Unit]\nAfter=a.mount\nRequiresMountsFor=/a", ""},
		{"[Unit]\nRequires=a.mount", "[Unit]\nWants=a.mount", "Requires=a.mount"},
		{"[Service]\nExecStartPre=/bin/sleep 6", "[Service]\nExecStartPre=/bin/sleep 60", "ExecStartPre"},
		{"[Service]\nExecStartPre=/bin/a", "[Service]\nExecStartPre=/bin/a\nExecStartPre=\nExecStartPre=/bin/b", "ExecStartPre"},
		{"[Service]\nExecStartPre=/bin/a", "[Service]\nExecStartPre=/bin/b\nExecStartPre=/bin/a", ""},
		{"[Service]\nRestart=always\nEnvironment=A=b", "", ""},
	} {
		found := strings.Join(compareSettings(serviceWith(t, tt.theirs), serviceWith(t, tt.ours)), "")
		_, got, _ := strings.Cut(found, " in ")
		if got, _, _ = strings.Cut(got, ";"); got != tt.want {
			t.Errorf("%q and %q: got %q, want %q", tt.theirs, tt.ours, found, tt.want)
		}
	}
}

func TestCompareVariables(t *testing.T) {
	theirs := map[string]string{
		"SAME": "1", "OTHER": "secret", "EMPTY": "", "INVOCATION_ID": "1",
		"PCMK_debug": "yes", "PCMK_fail_fast": "no", "PCMK_node_start_state": "standby",
	}
	got := compareVariables(theirs, map[string]string{"SAME": "1", "OTHER": "2"}, "a file")
	if len(got) != 2 || !strings.HasPrefix(got[0], "PCMK_node_start_state") || !strings.Contains(got[1], "of EMPTY, OTHER (from a file)") {
		t.Errorf("got %q", got)
	}
}

func TestParseLinks(t *testing.T) {
	for status, want := range map[string]string{
		"Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= 10.0.1.1\n\tstatus:\nLINK ID 2 udp\n\taddr\t= fd00::1\n": "map[0:10.0.1.1 2:fd00::1]",
		"RING ID 0\n\tid\t= 10.0.1.1\n\tstatus\t= ring 0 active with no faults\n":                                           "map[0:10.0.1.1]",
		"LINK ID 0\n\taddr\t= \n": "no address for link 0",
		"":                        "no link",
	} {
		if got := fmt.Sprint(parseLinks(status)); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", status, got, want)
		}
	}
}

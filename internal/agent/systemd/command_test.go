package systemd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCommandOf(t *testing.T) {
	file := filepath.Join(t.TempDir(), "env")
	properties := map[string]any{
		"ExecStart":        [][]any{{"/sbin/haproxy", []string{"haproxy", "-f", "${CONFIG}", "$MORE"}}},
		"Environment":      []string{"CONFIG=/a"},
		"EnvironmentFiles": [][]any{{file, true}},
	}
	for text, want := range map[string]string{
		"#CONFIG=/b\n":                    "/sbin/haproxy|-f|/a",
		"CONFIG='/b c'\nMORE=\"-f /d\"\n": "/sbin/haproxy|-f|/b c|-f|/d",
		"PASSWORD=secret\n":               "systemd-run|--quiet|--pipe|--wait|--collect|-E|CONFIG=/a|-p|EnvironmentFile=-" + file + "|/sbin/haproxy|-f|/a",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c := commandOf(properties)
		if got := strings.Join(append(c.Prefix, c.Words...), "|"); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestWhatAPrefixReproduces(t *testing.T) {
	for setting, c := range map[string]struct {
		value            any
		options, omitted string
	}{
		"SupplementaryGroups": {[]string{"ssl-cert"}, "-p SupplementaryGroups=ssl-cert", ""},
		"Environment":         {[]string{"A=b", "DB_PASSWORD=x"}, "-E A=b", "Environment=DB_PASSWORD"},
		"RuntimeDirectory":    {[]string{"nginx"}, "", "RuntimeDirectory"},
		"LoadCredential":      {[][]any{{"key", "/etc/key"}}, "", "LoadCredential"},
		"SetCredential":       {[][]any{}, "", ""},
	} {
		got := commandOf(map[string]any{"ExecStart": [][]any{{"/sbin/nginx", []string{"nginx"}}}, setting: c.value})
		if _, options, _ := strings.Cut(strings.Join(got.Prefix, " "), "--collect "); options != c.options || got.Omitted != c.omitted {
			t.Errorf("%s: %+v", setting, got)
		}
	}
}

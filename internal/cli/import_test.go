package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"linuxha/internal/config"
)

// runImport returns what the command prints on both channels, and its exit code.
func runImport(args ...string) (stdout, stderr string, code int) {
	cmd := newImport()
	var out, talk bytes.Buffer
	cmd.SetOut(&out)
	cmd.SetErr(&talk)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.SetArgs(args)
	err := cmd.Execute()
	if e, ok := errors.AsType[*ExitError](err); ok {
		code = e.Code
		if e.Err != nil {
			talk.WriteString(e.Error())
		}
	} else if err != nil {
		code = ExitFailure
	}
	return out.String(), talk.String(), code
}

// TestImport compares text and remarks with recorded ones; what the remarks do not
// call to be mended is accepted as it stands.
func TestImport(t *testing.T) {
	tests := []struct {
		name, file string
		code       int
	}{
		{"shop", shop, ExitOK},
		{"everything", "../compat/cib/testdata/everything.xml", ExitFailure},
		{"old", "testdata/import/old.xml", ExitFailure},
		{"guests", "testdata/import/guests.xml", ExitFailure},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			text, remarks, code := runImport(tt.file)
			if code != tt.code {
				t.Errorf("exit code %d, want %d", code, tt.code)
			}
			_, err := config.Parse(config.Source{Name: tt.name, Text: []byte(text)})
			if strings.Contains(remarks, "to fix") != (err != nil) {
				t.Errorf("reading it back: %v; the remarks are\n%s", err, remarks)
			}
			golden(t, filepath.Join("import", tt.name+".txt"), text+"--- standard error\n"+remarks)
		})
	}
}

func TestImportJSON(t *testing.T) {
	text, _, code := runImport("--json", "--name", "web", shop)
	var x imported
	if err := json.Unmarshal([]byte(text), &x); err != nil || code != ExitOK {
		t.Fatalf("exit code %d, %v:\n%s", code, err, text)
	}
	if !strings.HasPrefix(x.Configuration, `cluster "web" {`) || len(x.Remarks) == 0 {
		t.Errorf("%+v", x)
	}
}

// TestImportAsPeopleSaveIt: a CIB with something around it, or in another form, is the
// same configuration.
func TestImportAsPeopleSaveIt(t *testing.T) {
	data, err := os.ReadFile(shop)
	if err != nil {
		t.Fatal(err)
	}
	plain := string(data)
	want, _, _ := runImport(shop)
	quoted := "> " + strings.ReplaceAll(plain, "\n", "\n> ")
	wide := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(plain)) {
		wide = append(wide, byte(u), byte(u>>8))
	}
	for name, text := range map[string]string{
		"a prompt above and below": "root@alpha:~# cibadmin --query > /dev/stdout\n" + plain + "\nroot@alpha:~#",
		"Markdown":                 "The file:\n\n```xml\n" + plain + "\n```\n",
		"quoted in a mail":         quoted,
		"from a page's source":     html.EscapeString(plain),
		"UTF-16":                   string(wide),
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "cib.txt")
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			got, talk, code := runImport(file)
			if got != want || code != ExitOK {
				t.Errorf("exit code %d, %s\n%s", code, talk, got)
			}
		})
	}
}

func TestImportRefusesWhatIsNoCIB(t *testing.T) {
	for file, want := range map[string]string{
		"testdata/simulate/small.hcl": "it is neither a CIB nor another supported format",
		"testdata/none.xml":           "no such file",
		"testdata":                    "is a directory",
	} {
		text, talk, code := runImport(file)
		if text != "" || code != ExitUsage || !strings.Contains(talk, want) {
			t.Errorf("%s: exit code %d, %q; want %q", file, code, talk, want)
		}
	}
}

func TestImportWithoutFencing(t *testing.T) {
	data, err := os.ReadFile("testdata/import/lab.xml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, bytes.Replace(data, []byte(`"stonith-enabled" value="true"`), []byte(`"stonith-enabled" value="false"`), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	_, talk, code := runImport(file)
	for _, want := range []string{"differs:", "stonith-enabled=false", "fence device", "watchdogs", "tie-breaker", `takeover = "vrrp"`} {
		if code != ExitFailure || !strings.Contains(talk, want) {
			t.Errorf("exit code %d, want 1 and %q in:\n%s", code, want, talk)
		}
	}
}

// TestImportKeepalived reads a copy of another host's directory, with an absolute include.
func TestImportKeepalived(t *testing.T) {
	const dir = "testdata/import/keepalived/"
	text, remarks, code := runImport("--name", "web", "--node", "alpha", "--peer", "beta="+dir+"beta/keepalived.conf", dir+"alpha.conf")
	if code != ExitOK {
		t.Errorf("exit code %d", code)
	}
	golden(t, "import/keepalived.txt", text+"--- standard error\n"+remarks)

	for want, args := range map[string][]string{
		"two files for the node alpha": {"--peer", "alpha", dir + "alpha.conf"},
		"cannot be the name of a node": {"--peer", dir + "beta/keepalived.conf", dir + "alpha.conf"},
		"no such file":                 {"--peer", "beta=none", dir + "alpha.conf"},
		"is not a keepalived.conf":     {"--peer", "beta=" + shop, dir + "alpha.conf"},
		"only for keepalived":          {"--peer", "beta", shop},
	} {
		if text, talk, code := runImport(append(args, "--node", "alpha")...); text != "" || code != ExitUsage || !strings.Contains(talk, want) {
			t.Errorf("%q: exit code %d, %q; want %q", args, code, talk, want)
		}
	}
}

// Version 0.4 exits with 2 for these files too.
func TestImportRefusesMistakes(t *testing.T) {
	const open = "vrrp_instance a {\nvirtual_router_id 1\nvirtual_ipaddress { 10.0.0.7 }\n"
	file := filepath.Join(t.TempDir(), "file")
	for _, c := range []struct{ text, want string }{
		{open, `file:1: the block "vrrp_instance" is never closed`},
		{open + "}\n}", "file:5: a block ends that was not opened"},
		{open + "virtual_ipaddress { 10.0.0.999 }\n}", `file:4: "10.0.0.999" is not an address`},
		{open + "track_script { none }\n}", `file:4: there is no vrrp_script "none"`},
		{"include scripts.conf\n" + open + "track_script { none }\n}", `file:1: no file matches "scripts.conf"`},
		{open + "}\nvrrp_instance b { virtual_router_id 2 }", `file:5: vrrp_instance "b" has no address`},
		{"http {\ninclude mime.types;\n}", "neither a CIB"},
		{"alpha 10.0.0.7\nbeta\n", "file:2: the line names a node and no resource"},
	} {
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if text, talk, code := runImport("--node", "alpha", file); text != "" || code != ExitUsage || !strings.Contains(talk, c.want) {
			t.Errorf("%q: exit code %d, %q; want %q", c.text, code, talk, c.want)
		}
	}
}

func TestImportReportsAgentsThatNeedCorosync(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, []byte(`<cib><configuration><resources><clone id="dlms">
		<primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/></clone></resources></configuration></cib>`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, remarks, code := runImport(file); code != ExitFailure || !strings.Contains(remarks, "ocf:pacemaker:controld needs Corosync") {
		t.Errorf("exit code %d:\n%s", code, remarks)
	}
}

func TestImportSBD(t *testing.T) {
	const cib, settings = "testdata/import/sbd.xml", "testdata/import/sbd.sysconfig"
	text, remarks, code := runImport("--sbd", settings, cib)
	if _, err := config.Parse(config.Source{Name: cib, Text: []byte(text)}); err != nil || code != ExitOK {
		t.Errorf("exit code %d, reading it back: %v", code, err)
	}
	golden(t, "import/sbd.txt", text+"--- standard error\n"+remarks)

	if _, remarks, code := runImport(cib); code != ExitFailure || !strings.Contains(remarks, "sbd's disks are unknown") {
		t.Errorf("without the settings: exit code %d\n%s", code, remarks)
	}
	for want, args := range map[string][]string{
		"ha import --sbd FILE cib.xml": {settings},
		"--sbd needs one":              {"--sbd", cib, settings},
		"sbd.xml:1:":                   {"--sbd", cib, cib},
		"no such file":                 {"--sbd", "none", cib},
	} {
		if text, talk, code := runImport(args...); text != "" || code != ExitUsage || !strings.Contains(talk, want) {
			t.Errorf("%q: exit code %d, %q; want %q", args, code, talk, want)
		}
	}
}

func TestImportPatroni(t *testing.T) {
	const local, dynamic = "testdata/import/patroni.yml", "testdata/import/patroni-dynamic.yml"
	text, remarks, code := runImport("--dynamic", dynamic, "--primary", "beta", "--peer", "beta", local)
	if code != ExitOK {
		t.Errorf("exit code %d", code)
	}
	golden(t, "import/patroni.txt", text+"--- standard error\n"+remarks)

	for want, args := range map[string][]string{
		"omit --name":            {"--name", "web", local},
		"use --peer NODE=FILE":   {"--peer", local, local},
		"is not a patroni.yml":   {"--primary", "alpha", shop},
		"is not a corosync.conf": {"--corosync", dynamic, shop},
	} {
		if text, talk, code := runImport(args...); text != "" || code != ExitUsage || !strings.Contains(talk, want) {
			t.Errorf("%q: exit code %d, %q; want %q", args, code, talk, want)
		}
	}
}

func TestImportOfFenceDevicesThatMustNotFence(t *testing.T) {
	text, remarks, code := runImport("testdata/import/devices.xml")
	cfg, err := config.Parse(config.Source{Name: "imported", Text: []byte(text)})
	if err != nil || cfg.FindResource("retired") != nil || code != ExitFailure {
		t.Errorf("want exit code 1 for the fixed plug, and no device retired: exit code %d, %v", code, err)
	}
	golden(t, "import/devices.txt", text+"--- standard error\n"+remarks)
}

// The lines of the routes look like Heartbeat's haresources.
func TestAGuessAtTheFormatHidesNoError(t *testing.T) {
	const text = `resource "gateway" {
  descripton = "Office gateway"
  agent      = "ha:ip"
  params = {
    address = "10.0.1.100/24"
    routes  = <<-EOT
      default via 192.0.2.1 dev eth1
      blackhole 198.51.100.0/24
    EOT
  }
}
`
	_, err := readSources("cluster.hcl", []config.Source{{Name: "cluster.hcl", Text: []byte(text)}}, config.Inputs{})
	if err == nil {
		t.Fatal("the file is accepted")
	}
	for want, isWanted := range map[string]bool{"cluster.hcl:2": true, "descripton": true, "errors: 1": true, "'ha import'": true, "> cluster.hcl": false} {
		if strings.Contains(err.Error(), want) != isWanted {
			t.Errorf("%q should be %v in:\n%v", want, isWanted, err)
		}
	}
}

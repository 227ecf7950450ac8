package sites

import (
	"os"
	"strings"
	"testing"
)

func TestCertificateFiles(t *testing.T) {
	site := t.TempDir() + "/site.conf"
	if err := os.WriteFile(site, []byte("SSLCertificateFile\t/a\r\n  #SSLCertificateChainFile /b\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for config, want := range map[string]string{
		`ssl_certificate /a; ssl_certificate_key "/b c"; # ssl_certificate /d;`: "/a,/b c",
		"bind :443 ssl crt /a crt /a crt relative.pem":                          "/a",
		"crt-base /base\nbind :80":                                              "",
		"crt-base /base\nbind :443 ssl crt relative.pem":                        "/base",
		apacheText("*:443 example.org (" + site + ":1)\n"):                      "/a",
	} {
		if got := strings.Join(certificateFiles(config), ","); got != want {
			t.Errorf("%s: got %q, want %q", config, got, want)
		}
	}
}

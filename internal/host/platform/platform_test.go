package platform

import (
	"os"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		Requirement
		text, complaint string
	}{
		{Linux, "4.18.0-553.el8_10.x86_64", "Linux 4.18.0 is too old"},
		{Linux, "5.4.0-216-generic", ""},
		{Linux, "5.15.167.4-standard", ""},
		{Systemd, "systemd 239 (239-82.el8)\n+PAM", "upgrade to 243"},
		{Systemd, "systemd 252 (252.38-1~deb12u1)", ""},
		{Podman, "podman version 3.4.4", "podman 3.4.4 is too old"},
		{Podman, "", ""},
		{Libvirt, "10.0", ""},
	} {
		if err := c.Check(c.text); (err == nil) != (c.complaint == "") || err != nil && !strings.Contains(err.Error(), c.complaint) {
			t.Errorf("%q: got %v, want %q", c.text, err, c.complaint)
		}
	}
}

func TestTheManualStatesEachMinimum(t *testing.T) {
	page, err := os.ReadFile("../../../docs/start/install.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []Requirement{Linux, Systemd, Nft, Podman, Libvirt} {
		if want := r.Software + " " + r.Minimum; !strings.Contains(string(page), want) {
			t.Errorf("it lacks %q", want)
		}
	}
}

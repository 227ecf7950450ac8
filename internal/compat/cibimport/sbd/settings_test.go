package sbd

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestSettingsSyntax(t *testing.T) {
	want := &Settings{file: "sbd", disks: []string{"/dev/a", "/dev/b"}, timeout: 15 * time.Second}
	const timeout = "\nSBD_WATCHDOG_TIMEOUT=15"
	for name, text := range map[string]string{
		"double quotes":       `SBD_DEVICE="/dev/a;/dev/b"` + timeout,
		"single quotes":       `SBD_DEVICE='/dev/a;/dev/b;'` + timeout,
		"no quotes":           `SBD_DEVICE=/dev/a;/dev/b` + timeout,
		"spaces and export":   "\texport SBD_DEVICE = \" /dev/a ; /dev/b \" " + timeout + " ",
		"comments":            "# it's\n; \"\n#SBD_DEVICE=/dev/c\nSBD_DEVICE=\"/dev/a;/dev/b\" # don't" + timeout + "\t# s",
		"continued":           "SBD_DEVICE=\"/dev/a;\\\r\n/dev/b\"\r" + timeout + "\r\n",
		"quotes over lines":   "SBD_DEVICE=\"/dev/a;\n  /dev/b\"" + timeout,
		"the last one counts": "SBD_DEVICE=$OLD\nSBD_STARTMODE=clean\nSBD_STARTMODE=\nSBD_DEVICE=/dev/a;/dev/b;/dev//a" + timeout,
		"options":             "SBD_OPTS=\"-d /dev/b -WP -n alpha -115\"\nSBD_DEVICE=/dev/a\nSBD_WATCHDOG_TIMEOUT=5",
	} {
		if got, err := ParseSettings("sbd", text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

func TestSettingsErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                           "sbd has no SBD_ variable",
		"A=\"1\n2\"\n. /etc/other\n": `sbd:3: ". /etc/other" is not of the form NAME=VALUE`,
		"\nSBD_DEVICE=\"/dev/a\nSBD_PACEMAKER=no": `sbd:2: SBD_DEVICE: quote " is not closed`,
		"SBD_DEVICE=/dev/$disk":                   "sbd:1: SBD_DEVICE: variables and commands are not expanded",
		"SBD_DEVICE=“/dev/a”":                     "is not the absolute path",
		"SBD_WATCHDOG_DEV=watchdog":               "is not the absolute path",
		"SBD_WATCHDOG_TIMEOUT=-5":                 "is not a whole number of seconds",
		"SBD_OPTS=-d":                             "-d needs a value",
		"SBD_OPTS=$MORE":                          "is not an option of sbd",
	} {
		if _, err := ParseSettings("sbd", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

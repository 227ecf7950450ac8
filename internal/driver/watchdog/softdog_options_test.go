package watchdog

import "testing"

func TestOptionsOfSoftdog(t *testing.T) {
	load := func(noboot, nowayout, command string) string {
		return "<6>[ 3.1] softdog: initialized. soft_noboot=" + noboot + " soft_margin=60 sec soft_panic=0 (nowayout=" + nowayout + ")\n" +
			"<6>[ 3.1] softdog:              soft_reboot_cmd=" + command + " soft_active_on_boot=0\n"
	}
	for name, c := range map[string]struct{ got, want softdogOptions }{
		"the defaults":           {optionsInLog(load("0", "0", "<not set>")), softdogOptions{Known: true}},
		"no reboot":              {optionsInLog(load("1", "0", "<not set>")), softdogOptions{Known: true, Fault: "soft_noboot"}},
		"an orderly reboot":      {optionsInLog(load("0", "0", "recovery")), softdogOptions{Known: true, Fault: "soft_reboot_cmd"}},
		"the last load counts":   {optionsInLog(load("1", "0", "recovery") + load("0", "1", "<not set>")), softdogOptions{Known: true, NoWayOut: true}},
		"the log has lost it":    {optionsInLog("<6>[ 3.1] softdog:   soft_reboot_cmd=<not set> soft_active_on_boot=0\n"), softdogOptions{}},
		"the last option counts": {parseOptions("soft_noboot=1 soft_noboot=0"), softdogOptions{}},
		"the command line":       {parseOptions(optionsInCommandLine("ro softdog.soft-noboot=1 other.nowayout=1")), softdogOptions{Fault: "soft_noboot"}},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, c.got, c.want)
		}
	}
}

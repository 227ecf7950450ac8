package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAWatchdogOutlastsTheDeadTime(t *testing.T) {
	for _, c := range []struct{ detection, timeout, want string }{
		{"normal", "5s", ""},
		{"patient", "12s", "set it to at least 13s"},
		{"patient", "13s", ""},
	} {
		cfg := withChecks(t, fmt.Sprintf("cluster \"c\" {\ndetection = %q\nwatchdog = { timeout = %q }\n}", c.detection, c.timeout))
		if got := CheckWatchdog(cfg); (got == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

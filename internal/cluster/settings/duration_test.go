package settings

import (
	"testing"
	"time"
)

func TestParseSeconds(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"20": 20 * time.Second, "20s": 20 * time.Second, " 2m": 2 * time.Minute, "1d": 24 * time.Hour, "100ms": 100 * time.Millisecond,
		"5min": 5 * time.Minute, "30sec": 30 * time.Second, "1h30m": 90 * time.Minute, "0": 0, "1.5s": 1500 * time.Millisecond,
		"30 seconds": 30 * time.Second, "2 Minutes": 2 * time.Minute, "100 milliseconds": 100 * time.Millisecond, "1 day": 24 * time.Hour,
		"PT2M": 2 * time.Minute, "pt90s": 90 * time.Second, "P1DT12H": 36 * time.Hour, "P1W": 7 * 24 * time.Hour, "PT1.5S": 1500 * time.Millisecond,
		"PT0,5H": 30 * time.Minute, "P0000-00-01T00:01:00": 24*time.Hour + time.Minute,
	} {
		if got, err := ParseSeconds(text); err != nil || got != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "-1", "-5s", "soon", "9999999999999999", "99999999999d"} {
		if got, err := ParseSeconds(text); err == nil {
			t.Errorf("%q passes as %v", text, got)
		}
	}
}

func TestDurations(t *testing.T) {
	for in, want := range map[string]string{
		"10": "10", "10s": "10s", "150ms": "150ms", "1h30m": "5400s", "5min": "5min", "P1D": "P1D", "PT1H30M": "PT1H30M", "1.5s": "1500ms",
		"": "error", "10d": "864000s", "PT": "error", "P1S": "P1S", "-5s": "error", "5 s": "5s",
	} {
		got, err := canonicalDuration(in)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}

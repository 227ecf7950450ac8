package cli

import (
	"testing"
	"time"
)

func TestSince(t *testing.T) {
	now := time.Date(2026, 7, 3, 9, 0, 0, 0, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{
		"90m": "07-03 07:30", "2d": "07-01 09:00", "08:15": "07-03 08:15", "23:00": "07-02 23:00", "2026-06-30": "06-30 00:00",
		"2026-07-01 14:30:00.250": "07-01 14:30", "2026-07-01T12:00:00Z": "07-01 14:00", "5": "", "25:00": "", "soon": "",
	} {
		got, err := parseSince(text, now)
		if (err != nil) != (want == "") || err == nil && got.In(now.Location()).Format("01-02 15:04") != want {
			t.Errorf("%q: %v, %v; want %q", text, got, err, want)
		}
	}
}

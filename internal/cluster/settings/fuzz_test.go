package settings

import "testing"

// FuzzTimes: no text crashes the parsers of durations and dates, and no duration overflows.
func FuzzTimes(f *testing.F) {
	for _, seed := range []string{"20", "30 seconds", "1h30m", "1.5s", "PT5M", "P1Y2M3W4DT5H6M7S", "P999999999999D", "2026-07-01", "2026-W27-3", "2026-182", "14:30:00", "143000"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parseDate(text)
		parseClock(text)
		inRange(text, 1)
		if d, err := ParseSeconds(text); err == nil && d < 0 {
			t.Errorf("%q is %v", text, d)
		}
	})
}

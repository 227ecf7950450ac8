package settings

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
)

const day = 24 * time.Hour

// units are the words that people write behind a number.
var units = map[string]time.Duration{
	"us": time.Microsecond, "usec": time.Microsecond, "usecs": time.Microsecond, "microsecond": time.Microsecond, "microseconds": time.Microsecond,
	"ms": time.Millisecond, "msec": time.Millisecond, "msecs": time.Millisecond, "millisecond": time.Millisecond, "milliseconds": time.Millisecond,
	"": time.Second, "s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day, "w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

// ParseSeconds reads a duration in any form in which people and agents write it: a
// number with a unit ("20", "20s", "30 seconds"), several of them ("1h30m"), a fraction
// ("1.5s") or ISO 8601 ("PT5M"). A number alone is seconds.
func ParseSeconds(text string) (time.Duration, error) {
	wrong := fmt.Errorf(`%q is not a duration such as "150ms", "5s", "1h30m" or "PT5M"`, text)
	t := strings.ToLower(strings.TrimSpace(text))
	if strings.HasPrefix(t, "p") {
		if d, ok := parseISO(t); ok {
			return d, nil
		}
		return 0, wrong
	}
	digits := len(t) - len(strings.TrimLeftFunc(t, unicode.IsDigit))
	unit, known := units[strings.TrimSpace(t[digits:])]
	if n, err := strconv.ParseInt(t[:digits], 10, 64); err == nil && known {
		if n > int64(math.MaxInt64/unit) {
			return 0, fmt.Errorf("duration %q is out of range", text)
		}
		return time.Duration(n) * unit, nil
	}
	if d, err := time.ParseDuration(t); err == nil && d >= 0 {
		return d, nil
	}
	return 0, wrong
}

// canonicalDuration returns the text of a duration that is stored. What every version
// reads stays as it was written.
func canonicalDuration(value string) (string, error) {
	d, err := ParseSeconds(value)
	if err != nil {
		return "", err
	}
	switch strings.TrimLeftFunc(value, unicode.IsDigit) {
	case "", "s", "sec", "ms", "msec", "us", "usec", "m", "min", "h", "hr":
		return value, nil
	}
	if value[0] == 'P' && !strings.ContainsAny(value, ".,-") {
		return value, nil
	}
	return DurationText(d), nil
}

// DurationText prints a duration in a form that Pacemaker reads too.
func DurationText(d time.Duration) string {
	for _, u := range []struct {
		name string
		unit time.Duration
	}{{"s", time.Second}, {"ms", time.Millisecond}} {
		if d%u.unit == 0 {
			return strconv.FormatInt(int64(d/u.unit), 10) + u.name
		}
	}
	return strconv.FormatInt(int64(d/time.Microsecond), 10) + "us"
}

// Milliseconds reads a time span of an option as Pacemaker does; 0 if it is none
// (SCHEDULER.md 1).
func Milliseconds(text string) int64 {
	t := strings.TrimSpace(text)
	if t != "" && (t[0] == 'P' || t[0] == 'p') {
		d, _ := parseISO(strings.ToLower(t))
		return d.Milliseconds()
	}
	ms, _ := parseSpan(t)
	return ms
}

// parseSpan reads a number with a unit in ms; ok is false if it is none.
func parseSpan(t string) (ms int64, ok bool) {
	n, rest, ok := LeadingInt(t)
	if !ok || n < 0 {
		return 0, false
	}
	if strings.HasPrefix(rest, ".") { // a fraction is cut off
		rest = strings.TrimLeft(rest[1:], "0123456789")
	}
	unit := unitByFirstLetters(strings.ToLower(strings.TrimSpace(rest)))
	switch {
	case unit == 0:
		return 0, false
	case unit < time.Millisecond:
		return n / int64(time.Millisecond/unit), true
	case n > math.MaxUint32/unit.Milliseconds(): // the longest that there is: 49 days
		return math.MaxUint32, true
	}
	return n * unit.Milliseconds(), true
}

// unitByFirstLetters returns the unit that Pacemaker takes a word for, and 0 if it is
// none: whatever begins with m is minutes, unless it begins with ms.
func unitByFirstLetters(word string) time.Duration {
	if word == "" {
		return time.Second
	}
	for _, prefix := range []string{"ms", "us", "s", "m", "h"} {
		if strings.HasPrefix(word, prefix) {
			return units[prefix]
		}
	}
	return 0
}

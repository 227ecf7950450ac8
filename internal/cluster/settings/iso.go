package settings

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// longest is the longest duration that is read: a hundred years.
const longest = 100 * 365 * day

// parseISO reads a duration of ISO 8601 in lower case, p1y2m3w4dt5h6m7s or
// p0001-02-03t04:05:06. A year has 365 days and a month 30.
func parseISO(text string) (time.Duration, bool) {
	rest := strings.TrimPrefix(text, "p")
	if strings.Contains(rest, ":") {
		var years, months, days, hours, minutes, seconds int
		n, err := fmt.Sscanf(rest, "%4d-%2d-%2dt%2d:%2d:%2d", &years, &months, &days, &hours, &minutes, &seconds)
		d := time.Duration(years*365+months*30+days)*day + time.Duration(hours*3600+minutes*60+seconds)*time.Second
		return d, n == 6 && err == nil && len(rest) == len("0001-02-03t04:05:06") && 0 <= d && d <= longest
	}
	total, inTime := time.Duration(0), false
	for rest != "" {
		if rest[0] == 't' && !inTime {
			inTime, rest = true, rest[1:]
		}
		end := strings.IndexFunc(rest, func(c rune) bool { return !strings.ContainsRune("0123456789.,", c) })
		if end < 0 {
			return 0, false
		}
		unit := map[byte]time.Duration{'y': 365 * day, 'm': 30 * day, 'w': 7 * day, 'd': day, 'h': time.Hour, 's': time.Second}[rest[end]]
		if rest[end] == 'm' && inTime {
			unit = time.Minute
		}
		n, err := strconv.ParseFloat(strings.Replace(rest[:end], ",", ".", 1), 64)
		if err != nil || unit == 0 || n > float64(longest/unit) {
			return 0, false
		}
		if total += time.Duration(n * float64(unit)); total > longest {
			return 0, false
		}
		rest = rest[end+1:]
	}
	return total, len(text) > 2
}

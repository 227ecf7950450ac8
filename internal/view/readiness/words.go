package readiness

import (
	"fmt"
	"strings"
	"time"
)

// List joins names as a sentence does, and counts those beyond the first few.
func List(names []string) string {
	switch n := len(names); {
	case n < 2:
		return strings.Join(names, "")
	case n > 4:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:3], ", "), n-3)
	default:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
}

// Length says how long an outage is, no more exactly than it can be known.
func Length(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 100*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 100*time.Minute:
		return fmt.Sprintf("%.1f min", d.Minutes())
	}
	return fmt.Sprintf("%.1f h", d.Hours())
}

// negligibleRange is the widest range that is shown as one figure.
const negligibleRange = 200 * time.Millisecond

// Range words a length of which only the limits are known.
func Range(least, most time.Duration) string {
	switch {
	case most-least <= negligibleRange, Length(least) == Length(most):
		return Length(most)
	case least < negligibleRange:
		return "up to " + Length(most)
	}
	return Length(least) + " to " + Length(most)
}

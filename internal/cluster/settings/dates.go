package settings

import (
	"strconv"
	"strings"
	"time"
)

// dateHolds evaluates a condition on the present moment (SCHEDULER.md 3).
func (e *Evaluator) dateHolds(x *DateExpr) bool {
	start, hasStart := e.Moment(x.Start)
	end, hasEnd := e.Moment(x.End)
	switch x.Operation {
	case "date_spec":
		return e.calendarHolds(x.Spec)
	case "gt":
		if hasStart {
			e.RecheckAt(start.Add(time.Second))
		}
		return hasStart && e.Now.After(start)
	case "lt":
		if hasEnd {
			e.RecheckAt(end)
		}
		return hasEnd && e.Now.Before(end)
	case "", "in_range":
		if !hasEnd && hasStart && x.Duration != nil { // an empty one ends at once
			end, hasEnd = addCalendar(start, x.Duration), true
		}
		if hasStart {
			e.RecheckAt(start)
		}
		if hasEnd {
			e.RecheckAt(end.Add(time.Second))
		}
		return (hasStart || hasEnd) && !(hasStart && e.Now.Before(start)) && !(hasEnd && e.Now.After(end))
	}
	return false
}

// addCalendar adds a span. A year later is the same day of the year; a month
// later is the same day of the month, or the last one of a shorter month.
func addCalendar(t time.Time, d map[string]string) time.Time {
	n := func(unit string) int { return int(IntOr(d[unit], 0, 0)) }
	if years := n("years"); years != 0 {
		t = t.AddDate(years, 1-int(t.Month()), t.YearDay()-t.Day())
	}
	if months := n("months"); months != 0 {
		first := t.AddDate(0, months, 1-t.Day())
		last := first.AddDate(0, 1, -1).Day()
		t = first.AddDate(0, 0, min(t.Day(), last)-1)
	}
	t = t.AddDate(0, 0, n("days")+n("monthdays")+n("weekdays")+n("yeardays")+7*n("weeks"))
	return t.Add(time.Duration(n("hours"))*time.Hour + time.Duration(n("minutes"))*time.Minute +
		time.Duration(n("seconds"))*time.Second)
}

// calendarHolds tells whether all given fields of now, in its own zone, are in their
// ranges.
func (e *Evaluator) calendarHolds(spec map[string]string) bool {
	now := e.Now
	weekYear, week := now.ISOWeek()
	weekday := (int(now.Weekday()) + 6) % 7 // Monday is 0
	fields := [...]struct {
		name  string
		value int
	}{
		{"years", now.Year()}, {"months", int(now.Month())}, {"monthdays", now.Day()},
		{"hours", now.Hour()}, {"minutes", now.Minute()}, {"seconds", now.Second()},
		{"yeardays", now.YearDay()}, {"weekyears", weekYear}, {"weeks", week}, {"weekdays", weekday + 1},
	}
	e.RecheckAt(nextField(now, spec))
	for _, f := range fields {
		if pattern, given := spec[f.name]; given && !inRange(pattern, int64(f.value)) {
			return false
		}
	}
	return true
}

// nextField returns when the smallest given field of now changes.
func nextField(now time.Time, spec map[string]string) time.Time {
	given := func(name string) bool { _, ok := spec[name]; return ok }
	second := now.Truncate(time.Second)
	switch {
	case given("seconds"):
		return second.Add(time.Second)
	case given("minutes"):
		return second.Add(time.Duration(60-now.Second()) * time.Second)
	case given("hours"):
		return second.Add(time.Duration(3600-60*now.Minute()-now.Second()) * time.Second)
	}
	return time.Date(now.Year(), now.Month(), now.Day()+1, 0, 0, 0, 0, now.Location())
}

// inRange reads "N", "N-", "-N" and "N-M".
func inRange(pattern string, v int64) bool {
	low, high, isRange := strings.Cut(strings.TrimSpace(pattern), "-")
	from, _, hasFrom := LeadingInt(low)
	to, _, hasTo := LeadingInt(high)
	switch {
	case !isRange:
		return hasFrom && v == from
	case low != "" && !hasFrom, high != "" && !hasTo, !hasFrom && !hasTo:
		return false
	}
	return (!hasFrom || v >= from) && (!hasTo || v <= to)
}

// Moment reads a point in time in ISO 8601: a calendar, ordinal or week date, with or
// without a time and a zone, or a time of today. A time without a zone is the local
// one; a date without a time begins at midnight UTC.
func (e *Evaluator) Moment(text string) (time.Time, bool) {
	t := strings.TrimSpace(text)
	switch {
	case t == "":
		return time.Time{}, false
	case strings.EqualFold(t, "epoch"):
		return time.Unix(0, 0).UTC(), true
	}
	date, clock := t, ""
	if i := strings.IndexAny(t, "T "); i >= 0 {
		date, clock = t[:i], strings.TrimSpace(t[i+1:])
	}
	if date == "" || strings.Contains(date, ":") {
		e.RecheckAt(time.Date(e.Now.Year(), e.Now.Month(), e.Now.Day()+1, 0, 0, 0, 0, e.Now.Location()))
		return e.addClock(e.Now, strings.TrimPrefix(t, "T"))
	}
	day, ok := parseDate(date)
	if !ok || clock == "" {
		return day, ok
	}
	return e.addClock(day, clock)
}

// parseDate reads a calendar date (2026-07-01, 2026-7-1, 20260701), a day of the
// year (2026-182) or a day of a week (2026-W27-3).
func parseDate(s string) (time.Time, bool) {
	for _, layout := range []string{"2006-1-2", "20060102"} {
		if t, err := time.Parse(layout, s); err == nil {
			return t, true
		}
	}
	parts := strings.Split(s, "-")
	if len(parts) == 2 {
		y, d := IntOr(parts[0], -1, 0), IntOr(parts[1], -1, 1)
		t := time.Date(int(y), 1, int(d), 0, 0, 0, 0, time.UTC)
		return t, y >= 0 && d >= 1 && t.Year() == int(y)
	}
	if len(parts) != 3 || !strings.HasPrefix(parts[1], "W") {
		return time.Time{}, false
	}
	y, w, d := IntOr(parts[0], -1, 0), IntOr(parts[1][1:], -1, 1), IntOr(parts[2], -1, 1)
	if y < 0 || w < 1 || w > 53 || d < 1 || d > 7 {
		return time.Time{}, false
	}
	jan4 := time.Date(int(y), 1, 4, 0, 0, 0, 0, time.UTC) // always in week 1
	monday := jan4.AddDate(0, 0, -(int(jan4.Weekday())+6)%7)
	return monday.AddDate(0, 0, int(w-1)*7+int(d-1)), true
}

// addClock returns the time of a day, whose zone is the local one unless it is given.
func (e *Evaluator) addClock(day time.Time, clock string) (time.Time, bool) {
	zone := e.Now.Location()
	if c, ok := strings.CutSuffix(clock, "Z"); ok {
		clock, zone = c, time.UTC
	} else if i := strings.LastIndexAny(clock, "+-"); i >= 0 {
		offset, ok := parseClock(strings.TrimSpace(clock[i+1:]))
		if !ok {
			return time.Time{}, false
		}
		if clock[i] == '-' {
			offset = -offset
		}
		clock, zone = clock[:i], time.FixedZone("", int(offset/time.Second))
	}
	d, ok := time.Duration(0), true
	if clock = strings.TrimSpace(clock); clock != "" {
		d, ok = parseClock(clock)
	}
	return time.Date(day.Year(), day.Month(), day.Day(), 0, 0, int(d/time.Second), 0, zone), ok
}

// parseClock reads H, H:M, H:M:S or HHMM, HHMMSS; a fraction is ignored.
func parseClock(s string) (time.Duration, bool) {
	s, _, _ = strings.Cut(s, ".")
	parts := strings.Split(s, ":")
	if len(parts) == 1 && len(s) > 2 {
		parts = nil
		for ; len(s) >= 2; s = s[2:] {
			parts = append(parts, s[:2])
		}
		if s != "" {
			return 0, false
		}
	}
	total, unit := time.Duration(0), time.Hour
	for _, part := range parts {
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil || len(part) > 2 || unit < time.Second {
			return 0, false
		}
		total += time.Duration(n) * unit
		unit /= 60
	}
	return total, total <= day
}

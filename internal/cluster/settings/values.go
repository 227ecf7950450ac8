package settings

import (
	"strconv"
	"strings"
)

// Infinity is the score that stands for INFINITY: more than any sum of others.
const Infinity = 1_000_000

// truth reads a truth value as Pacemaker does (SCHEDULER.md 1).
func truth(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "true", "on", "yes", "y", "1":
		return true, true
	case "false", "off", "no", "n", "0":
		return false, true
	}
	return false, false
}

// IsTrue tells whether a text is one of the words for true.
func IsTrue(text string) bool {
	value, _ := truth(text)
	return value
}

// TrueOr reads a truth value; what is none gives otherwise.
func TrueOr(text string, otherwise bool) bool {
	if value, ok := truth(text); ok {
		return value
	}
	return otherwise
}

// AgentBool reads a truth value as OCF agents do, which know more words for true.
func AgentBool(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "ja", "oui", "si":
		return true, true
	}
	return truth(text)
}

// Seconds rounds ms to s, but never to 0 unless it was 0.
func Seconds(ms int64) int64 {
	if ms > 0 && ms < 1000 {
		return 1
	}
	return (ms + 500) / 1000
}

// LeadingInt reads the integer at the beginning of text, after blanks, and returns
// what follows; it saturates. Without digits, ok is false.
func LeadingInt(text string) (n int64, rest string, ok bool) {
	t := trimBlanks(text)
	end := 0
	if end < len(t) && (t[end] == '-' || t[end] == '+') {
		end++
	}
	digits := end
	for end < len(t) && '0' <= t[end] && t[end] <= '9' {
		end++
	}
	if end == digits {
		return 0, text, false
	}
	n, _ = strconv.ParseInt(t[:end], 10, 64) // out of range: the nearest value
	return n, t[end:], true
}

// trimBlanks cuts off the blanks at the beginning of text; mostly there are none.
func trimBlanks(text string) string {
	if text == "" || text[0] > ' ' {
		return text
	}
	return strings.TrimLeft(text, " \t\n\r\v\f")
}

// IntOr reads the integer at the beginning of text; without one, or below least, it
// is otherwise.
func IntOr(text string, otherwise, least int64) int64 {
	n, _, ok := LeadingInt(text)
	if !ok || n < least {
		return otherwise
	}
	return n
}

// ScoreOr reads a score. Leading blanks and whatever follows the digits are
// ignored; what is no score at all gives otherwise.
func ScoreOr(text string, otherwise int) int {
	switch text {
	case "INFINITY", "+INFINITY":
		return Infinity
	case "-INFINITY":
		return -Infinity
	}
	n, _, ok := LeadingInt(text)
	if !ok {
		return otherwise
	}
	return int(min(max(n, -Infinity), Infinity))
}

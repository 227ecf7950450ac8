package mirror

import "regexp"

// procField returns the group of a pattern in the lines of one device in /proc/drbd, or "".
func procField(proc, minor, pattern string) string {
	// The lines that follow a device's first one are indented further than any device's number.
	device := `(?m)^ *` + minor + `: cs:.*(?:\n(?:\t| {4}).*)*`
	match := regexp.MustCompile(device + pattern).FindStringSubmatch(proc)
	if match == nil {
		return ""
	}
	return match[1]
}

package conf

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// parse returns the setting on a line of a configuration file, with its name in lower case.
func parse(line string) (name, value string) {
	name, value = split(line)
	return strings.ToLower(name), value
}

func split(line string) (name, value string) {
	line = strings.TrimSpace(line)
	end := strings.IndexAny(line, " \t='")
	if end < 0 || line[0] == '#' {
		return "", ""
	}
	name, value = line[:end], strings.TrimLeft(line[end:], " \t=")
	if quoted, ok := strings.CutPrefix(value, "'"); ok {
		return name, unquote(quoted)
	}
	value, _, _ = strings.Cut(value, "#")
	return name, strings.TrimSpace(value)
}

// unquote returns the text before the closing quote.
func unquote(text string) string {
	var b strings.Builder
	for text != "" {
		c, size := text[0], 1
		if strings.HasPrefix(text, "''") {
			size = 2
		} else if c == '\'' {
			break
		} else if c == '\\' && len(text) > 1 {
			c, size = unescape(text)
		}
		b.WriteByte(c)
		text = text[size:]
	}
	return b.String()
}

// unescape reads the backslash sequence at the start of a text.
func unescape(text string) (c byte, size int) {
	for size = 1; size < min(4, len(text)) && '0' <= text[size] && text[size] <= '7'; size++ {
		c = c<<3 | (text[size] - '0')
	}
	if size > 1 {
		return c, size
	} else if i := strings.IndexByte("bfnrt", text[1]); i >= 0 {
		return "\b\f\n\r\t"[i], 2
	}
	return text[1], 2
}

// Value returns what a configuration file assigns to a setting, or "".
func Value(text, setting string) (value string) {
	for line := range strings.Lines(text) {
		if name, v := parse(line); name == setting {
			value = v
		}
	}
	return value
}

// IsOn reports whether a configuration file turns on a setting that is off by default.
func IsOn(text, setting string) bool {
	value := normal(Value(text, setting))
	return value != "" && value != "off"
}

// without removes the lines of some settings from a configuration file.
func without(text string, unwanted func(name string) bool) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if name, _ := parse(line); name == "" || !unwanted(name) {
			b.WriteString(line)
		}
	}
	return b.String()
}

// Values returns all that a configuration file assigns.
func Values(text string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value := parse(line); name != "" {
			values[name] = value
		}
	}
	return values
}

// Configures reports whether the parameters have the setting or variable on a line.
func (s Server) Configures(line string) bool {
	name, value := parse(line)
	configured, ok := s.Settings[name]
	return ok && normal(configured) == normal(value) ||
		slices.ContainsFunc(s.Environment, func(v string) bool { return strings.EqualFold(v, name+"="+value) })
}

// Covers reports whether pg_hba.conf or pg_ident.conf has a rule, possibly for further databases or users.
func Covers(file, rule string) bool {
	wanted := builtin.HBAFields(rule)
	for line := range strings.SplitSeq(file, "\n") {
		has := builtin.HBAFields(line)
		if len(has) > 3 && len(has) == len(wanted) {
			if slices.Contains(strings.Split(has[1], ","), wanted[1]) {
				has[1] = wanted[1]
			}
			if has[2] == "all" {
				has[2] = wanted[2]
			}
		}
		if slices.Equal(has, wanted) {
			return true
		}
	}
	return false
}

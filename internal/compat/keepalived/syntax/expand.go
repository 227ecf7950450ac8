package syntax

import (
	"strings"
	"unicode/utf8"
)

// line expands one line. more are its continuation lines, if it is a definition.
func (p *parser) line(at Position, dir, line string, more []string) {
	// A variable's value may itself be a conditional, a loop or a definition, so each
	// substitution starts over.
	for line != "" && p.spend(at, len(line)) {
		if line[0] == '@' {
			word, rest := cutWord(line)
			id, negated := strings.CutPrefix(word[1:], "^")
			if _, seen := p.config.IDs[id]; !seen {
				p.config.IDs[id] = at
			}
			if (id == p.src.ID) == negated {
				return
			}
			line = rest
			continue
		}
		if name, value, ok := definition(line); ok {
			p.variables[name] = append([]string{value}, more...)
			return
		}
		// The body of a loop is expanded later, once its variables are set.
		head := line
		if end := strings.IndexByte(line, ')'); isLoop(line) && end >= 0 {
			head = line[:end]
		}
		start, end, value := p.reference(at, dir, head)
		switch {
		case len(value) == 1:
			line = trim(line[:start] + value[0] + line[end:])
			continue
		case len(value) > 1 && end < len(line):
			p.problem(at, "text follows the multi-line variable %q", line[start:end])
		case len(value) > 1:
			p.nested(at, func() {
				p.line(at, dir, trim(line[:start]+value[0]), nil)
				for _, next := range value[1:] {
					if p.spend(at, 0) {
						p.line(at, dir, next, nil)
					}
				}
			})
		case isLoop(line):
			p.nested(at, func() { p.loop(at, dir, line) })
		case !utf8.ValidString(line):
			p.problem(at, "the line is not UTF-8")
		case isInclude(line):
			p.nested(at, func() { p.include(at, dir, uncomment(line)) })
		default:
			p.statementsOf(at, uncomment(line)) // ${_HASH} begins a comment too, outside quotes
		}
		return
	}
}

// nameLength returns the length of the variable name at the start of s.
func nameLength(s string) int {
	for i := range len(s) {
		if c := s[i]; c != '_' && (c|0x20 < 'a' || c|0x20 > 'z') && (i == 0 || c < '0' || c > '9') {
			return i
		}
	}
	return len(s)
}

// definition reads "$NAME=VALUE".
func definition(line string) (name, value string, ok bool) {
	rest, ok := strings.CutPrefix(line, "$")
	n := nameLength(rest)
	if !ok || n == 0 || !strings.HasPrefix(rest[n:], "=") {
		return "", "", false
	}
	return rest[:n], trim(rest[n+1:]), true
}

// defines reports whether a line is a definition, on this host or another.
func defines(line string) bool {
	for strings.HasPrefix(line, "@") {
		_, line = cutWord(line)
	}
	_, _, ok := definition(line)
	return ok
}

// reference finds the first use of a defined variable: ${NAME}, or $NAME before a blank or the
// end. Any other dollar sign is text.
func (p *parser) reference(at Position, dir, line string) (start, end int, value []string) {
	for start = range len(line) {
		if line[start] != '$' {
			continue
		}
		rest, braced := strings.CutPrefix(line[start+1:], "{")
		name := rest[:nameLength(rest)]
		rest = rest[len(name):]
		end = len(line) - len(rest)
		if name == "_RANDOM" && braced {
			if n := strings.IndexByte(rest, '}'); n >= 0 {
				p.problem(at, "${_RANDOM} differs at each start of keepalived; it is replaced by its minimum")
				least, _ := cutWord(trim(rest[:n]))
				if least == "" {
					least = "0"
				}
				return start, end + n + 1, []string{least}
			}
			break
		}
		switch {
		case braced && strings.HasPrefix(rest, "}"):
			end++
		case braced || rest != "" && strings.IndexByte(blanks, rest[0]) < 0:
			continue
		}
		if value := p.value(name, dir); value != nil {
			return start, end, value
		}
	}
	return 0, 0, nil
}

func (p *parser) value(name, dir string) []string {
	switch name {
	case "_PWD":
		if p.src.Origin != "" {
			dir, _ = rebase(dir, p.src.Dir, p.src.Origin)
		}
		return []string{dir}
	case "_INSTANCE":
		return []string{p.src.ID}
	case "_HASH":
		return []string{"#"}
	case "_BANG":
		return []string{"!"}
	}
	return p.variables[name]
}

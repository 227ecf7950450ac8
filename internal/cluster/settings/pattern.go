package settings

import (
	"fmt"
	"regexp"
	"strings"
)

// CompilePattern reads a pattern for names: Go's syntax, and what POSIX writes
// otherwise, \< and \> for the ends of a word and {,3} for at most 3.
func CompilePattern(text string) (*regexp.Regexp, error) {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		switch rest := text[i:]; {
		case strings.HasPrefix(rest, `\<`), strings.HasPrefix(rest, `\>`):
			b.WriteString(`\b`)
			i++
		case rest[0] == '\\' && len(rest) > 1:
			b.WriteString(rest[:2])
			i++
		case strings.HasPrefix(rest, "{,"):
			b.WriteString("{0")
		default:
			b.WriteByte(rest[0])
		}
	}
	return regexp.Compile(b.String())
}

// FromPOSIX translates an extended regular expression of POSIX, as the C library reads
// it, to Go's syntax. The error says why there is no translation.
func FromPOSIX(text string) (string, error) {
	var b strings.Builder
	for rest := text; rest != ""; {
		switch {
		case rest[0] == '[':
			end := bracketEnd(rest)
			list := rest[:end]
			if strings.Contains(list[1:], "[=") || strings.Contains(list[1:], "[.") {
				return "", fmt.Errorf("pattern %q: classes such as [=a=] and [.a.] are not supported; list the characters", text)
			}
			b.WriteString(strings.ReplaceAll(list, `\`, `\\`)) // between brackets it means itself
			rest = rest[end:]
		case rest[0] == '\\' && len(rest) > 1:
			switch c := rest[1]; {
			case strings.IndexByte("wWsSbB", c) >= 0:
				b.WriteString(rest[:2])
			case c == '<', c == '>':
				b.WriteString(`\b`)
			case c == '`':
				b.WriteString(`\A`)
			case c == '\'':
				b.WriteString(`\z`)
			case '0' <= c && c <= '9':
				return "", fmt.Errorf(`pattern %q: the backreference \%c is not supported`, text, c)
			case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z':
				return "", fmt.Errorf(`pattern %q: Pacemaker reads \%c as the letter %c; for digits, write [0-9]`, text, c, c)
			default:
				b.WriteString(rest[:2])
			}
			rest = rest[2:]
		case strings.HasPrefix(rest, "{,"):
			b.WriteString("{0")
			rest = rest[1:]
		case strings.HasPrefix(rest, "(?"):
			return "", fmt.Errorf("pattern %q: nothing precedes the ?", text)
		default:
			b.WriteByte(rest[0])
			rest = rest[1:]
		}
	}
	if _, err := regexp.Compile(b.String()); err != nil {
		return "", fmt.Errorf("pattern %q: %w", text, err)
	}
	return b.String(), nil
}

// bracketEnd returns how long the bracket expression is with which text begins. A "]"
// that comes first, and one inside of a class such as [:alpha:], do not end it.
func bracketEnd(text string) int {
	i := 1
	if i < len(text) && text[i] == '^' {
		i++
	}
	if i < len(text) && text[i] == ']' {
		i++
	}
	for ; i < len(text); i++ {
		switch {
		case text[i] == ']':
			return i + 1
		case text[i] == '[' && i+1 < len(text) && strings.IndexByte(":=.", text[i+1]) >= 0:
			if end := strings.Index(text[i+2:], text[i+1:i+2]+"]"); end >= 0 {
				i += end + 3
			}
		}
	}
	return len(text)
}

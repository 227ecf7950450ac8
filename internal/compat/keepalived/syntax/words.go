package syntax

import (
	"errors"
	"strconv"
	"strings"
)

const blanks = " \t\r\v\f"

func trim(s string) string { return strings.Trim(s, blanks) }

// cutWord returns the text before the first blank, and the trimmed rest.
func cutWord(s string) (word, rest string) {
	if i := strings.IndexAny(s, blanks); i >= 0 {
		return s[:i], trim(s[i:])
	}
	return s, ""
}

// uncomment removes a comment, which may begin anywhere outside double quotes.
func uncomment(line string) string {
	quoted := false
	for i := range len(line) {
		switch c := line[i]; {
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '#' || c == '!'):
			return trim(line[:i])
		}
	}
	return trim(line)
}

// split returns the words before the first brace, and the length of their text. At this level
// only double quotes count, and a backslash is an ordinary character.
func split(line string) (words []string, n int, ok bool) {
	for n < len(line) {
		switch c := line[n]; {
		case c == '{' || c == '}':
			return words, n, true
		case strings.IndexByte(blanks, c) >= 0:
			n++
		case c == '"':
			word, _, closed := strings.Cut(line[n+1:], `"`)
			if !closed {
				return nil, 0, false
			}
			words, n = append(words, word), n+len(word)+2
		default:
			length := strings.IndexAny(line[n:], blanks+`"{}`)
			if length < 0 {
				length = len(line) - n
			}
			words, n = append(words, line[n:n+length]), n+length
		}
	}
	return words, n, true
}

// Command reads a statement of the form KEYWORD COMMAND [WORD...], such as a script with its
// user. keepalived unquotes twice: the statement, and then the command into its arguments.
func (s *Statement) Command() (argv, rest []string, err error) {
	words, err := unquote(s.text)
	if err != nil {
		return nil, nil, err
	}
	if len(words) > 1 {
		if argv, err = unquote(words[1]); err != nil {
			return nil, nil, err
		}
	}
	if len(argv) == 0 || argv[0] == "" {
		return nil, nil, errors.New("the command is missing")
	}
	return argv, words[2:], nil
}

// unquote splits text into words, with both kinds of quotes and with escapes.
func unquote(text string) ([]string, error) {
	var words []string
	var word []byte
	var quote byte
	begun := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			if i++; i == len(text) {
				return nil, errors.New("the command ends with a backslash")
			}
			char, n := escape(text[i:])
			word, begun, i = append(word, char), true, i+n-1
		case quote == 0 && (c == '"' || c == '\''):
			quote, begun = c, true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && strings.IndexByte(blanks, c) >= 0:
			if begun {
				words, word, begun = append(words, string(word)), nil, false
			}
		default:
			word, begun = append(word, c), true
		}
	}
	if quote != 0 {
		return nil, errors.New("a quote is not closed")
	}
	if begun {
		words = append(words, string(word))
	}
	return words, nil
}

// escape returns the character that s stands for after a backslash, and how many bytes it takes.
func escape(s string) (byte, int) {
	number := func(s, digits string, most, base int) (byte, int) {
		s = s[:min(len(s), most)]
		n := len(s) - len(strings.TrimLeft(s, digits))
		v, _ := strconv.ParseUint(s[:n], base, 16)
		return byte(v), n
	}
	if i := strings.IndexByte("abEfnrtv", s[0]); i >= 0 {
		return "\a\b\x1b\f\n\r\t\v"[i], 1
	}
	if c, n := number(s, "01234567", 3, 8); n > 0 {
		return c, n
	}
	if c, n := number(s[1:], "0123456789abcdefABCDEF", 2, 16); s[0] == 'x' && n > 0 {
		return c, n + 1
	}
	if s[0] == 'c' && len(s) > 1 {
		return s[1] & 0x1f, 2
	}
	return s[0], 1
}

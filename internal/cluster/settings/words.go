package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Words splits a command line at blanks. Quotes and backslashes work as in a
// POSIX shell; nothing is expanded.
func Words(line string) ([]string, error) {
	var (
		words []string
		word  strings.Builder
		open  bool // a word has begun
		quote rune
		slash bool
	)
	for _, r := range line {
		switch {
		case r == 0:
			return nil, errors.New("a command line cannot contain a zero byte")
		case slash:
			// Within double quotes a backslash is special before a few only.
			if quote == '"' && !strings.ContainsRune("\"\\$`\n", r) {
				word.WriteByte('\\')
			}
			if r != '\n' {
				word.WriteRune(r)
			}
			slash = false
		case r == '\\' && quote != '\'':
			slash, open = true, true
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote, open = r, true
		case r == ' ' || r == '\t' || r == '\n':
			if open {
				words = append(words, word.String())
				word.Reset()
				open = false
			}
		default:
			word.WriteRune(r)
			open = true
		}
	}
	switch {
	case quote != 0:
		return nil, fmt.Errorf("quote %c is not closed", quote)
	case slash:
		return nil, errors.New("it ends with a backslash")
	}
	if open {
		words = append(words, word.String())
	}
	return words, nil
}

// Quote returns the command line that Words splits into the given words.
func Quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}

// QuoteIfNeeded is Quote, but leaves plain words readable.
func QuoteIfNeeded(argv ...string) string {
	words := slices.Clone(argv)
	for i, word := range words {
		if strings.ContainsAny(word, " \t\r\n'\"\\") || strings.Trim(word, "|&") == "" {
			words[i] = Quote(word)
		}
	}
	return strings.Join(words, " ")
}

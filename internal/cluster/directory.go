package cluster

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"linuxha/internal/cluster/settings"
)

// This file has the rules for the directories with a service's data. They are the same for 'ha protect',
// for a volume block and for the meta attribute data.

// CleanDirectory returns the shortest spelling of a data directory, or why no data directory can have that name.
func CleanDirectory(name string) (string, error) {
	clean := path.Clean(name)
	switch {
	case !path.IsAbs(clean):
		return "", fmt.Errorf("%.200q is not an absolute path", name)
	case !utf8.ValidString(clean):
		return "", fmt.Errorf("%.200q is not valid UTF-8", name)
	case strings.ContainsFunc(clean, unicode.IsControl):
		return "", fmt.Errorf("%.200q has a control character, such as a line break", name)
	case strings.TrimRight(clean, ` \`) != clean:
		return "", fmt.Errorf("%.200q ends with a space or a backslash, which a systemd unit cannot name", name)
	}
	return clean, nil
}

// DataWords splits a value of the meta attribute data. A directory that stays behind keeps its prefix.
func DataWords(value string) []string {
	if HasQuotedData(value) {
		if words, err := settings.Words(value); err == nil {
			return words
		}
	}
	return strings.Fields(value)
}

// HasQuotedData reports whether a value of the meta attribute data is read by a shell's rules (FormatQuotedData).
// That takes a quote at the start of a directory, because stored values have plain quotes within names.
func HasQuotedData(value string) bool {
	return slices.ContainsFunc(strings.Fields(value), func(word string) bool {
		return strings.IndexAny(strings.TrimPrefix(word, LeftBehindPrefix), `'"`) == 0
	})
}

// DataValue returns the value that DataWords splits into these words.
func DataValue(words ...string) string {
	hasSpace := func(word string) bool { return strings.ContainsFunc(word, unicode.IsSpace) }
	if !slices.ContainsFunc(words, hasSpace) {
		return strings.Join(words, " ")
	}
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = settings.QuoteIfNeeded(word)
		if hasSpace(word) { // That includes Unicode's spaces, which a shell would not need quoted.
			quoted[i] = settings.Quote(word)
		}
	}
	return strings.Join(quoted, " ")
}

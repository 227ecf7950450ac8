package redact

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"linuxha/internal/cluster"
)

// minLength is the shortest secret that is hidden in messages. A shorter one would match by chance.
const minLength = 4

// A pattern finds secrets by their context: group 1 comes before the secret, 2 is the secret,
// and 3 follows it.
type pattern struct {
	*regexp.Regexp
	clues []string // every match contains one; most texts have none, and are not searched
}

var patterns = sync.OnceValue(func() []pattern {
	const word = `(?:pass(?:w[a-z]*|phrase)?|pwd|secret|token|key)`
	const value = `('[^'"\n]*'|\\"[^"\n]*\\"|"[^"\s,][^"\n]*"|[^\s"'\\]+)`
	return []pattern{
		{regexp.MustCompile(`(?i)(` + word + `=|--[a-z-]*` + word + ` +|\bbearer +|\bha1-)` + value + `()`), []string{"=", "--", "earer ", "EARER ", "ha1-"}},
		// The quotes stay, so that JSON and HCL remain valid.
		{regexp.MustCompile(`(?i)((?:pass(?:w[a-z]*|phrase)|pwd|secret|token)\\?"? *[:=] *\\?")([^"\\\s,](?:[^"\\\n]|\\[^"\n])*)()`), []string{"ass", "ASS", "wd", "WD", "ecret", "ECRET", "oken", "OKEN"}},
		{regexp.MustCompile(`(?i)(pass(?:word|phrase)(?: *[:=])? +E?')((?:[^'\n]|'')+)(')`), []string{"ass", "ASS"}},
		{regexp.MustCompile(`(?i)(pass(?:word|phrase)(?::| +=) +|authorization: *basic +)([^\s"'\\]+)()`), []string{"ass", "ASS", "asic", "ASIC"}},
		{regexp.MustCompile(`(://[^\s/:@"]*:)([^\s/"]+)(@)`), []string{"://"}},
		// A mail server quotes a recipient that it rejects, which may have been corrected since.
		{regexp.MustCompile(`(<|\\u003c)([\w.+-]+@[\w.-]+)(>|\\u003e)`), []string{"@"}},
	}
})

// Text returns a message or a log without the filter's secrets, and without passwords in URLs
// or after words such as "password=".
func (f *Filter) Text(text string) string {
	text = f.quoted.Replace(text)
	for _, p := range patterns() {
		if slices.ContainsFunc(p.clues, func(clue string) bool { return strings.Contains(text, clue) }) {
			text = p.ReplaceAllString(text, "${1}"+cluster.HiddenValue+"${3}")
		}
	}
	return text
}

// Values returns a text without these secrets.
func Values(secrets []string, text string) string { return Hider(secrets).Replace(text) }

// Hider is Values for many texts.
func Hider(secrets []string) *strings.Replacer { return replacerOf(secrets, "") }

// replacerOf hides values in each way that programs quote them. A value that is part of a public
// name stays: the gap in "********-db has failed" would give it away.
func replacerOf(values []string, public string) *strings.Replacer {
	values = slices.Compact(slices.Sorted(slices.Values(values)))
	for _, value := range values { // an agent may quote only the password of a URL or command line
		for _, p := range patterns() {
			for _, match := range p.FindAllStringSubmatch(value, -1) {
				values = append(values, strings.Trim(match[2], `'"`))
			}
		}
	}
	var forms []string
	for _, value := range values {
		if len(value) < minLength || value == "true" || value == "false" || strings.Contains(public, value) {
			continue
		}
		inJSON, _ := json.Marshal(value) // a string cannot fail
		inGo := strconv.Quote(value)
		forms = append(forms, value, string(inJSON[1:len(inJSON)-1]), inGo[1:len(inGo)-1], strings.ReplaceAll(value, "'", `'\''`), strings.Join(strings.Fields(value), " "))
	}
	slices.SortFunc(forms, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }) // one may begin with another
	var pairs []string
	for _, form := range slices.Compact(forms) {
		if len(form) >= minLength {
			pairs = append(pairs, form, cluster.HiddenValue)
		}
	}
	return strings.NewReplacer(pairs...)
}

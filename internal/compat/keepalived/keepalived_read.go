package keepalived

import (
	"net/netip"
	"slices"
	"strconv"

	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/config"
)

// The conversion gets statements only through the methods in this file, which mark them as read.
// reportUnread reports all others, so a statement that nothing knows cannot vanish.

type block []*syntax.Statement

// reading is how much of a statement is accounted for.
type reading int

const (
	unread reading = iota
	head           // its words, but not yet its block
	whole
)

const day = 24 * 60 * 60

func (h *host) leftOut(s *syntax.Statement, format string, args ...any) {
	h.remark(config.LeftOut, s.Position.String(), format, args...)
}

func (h *host) differs(s *syntax.Statement, format string, args ...any) {
	h.remark(config.Differs, s.Position.String(), format, args...)
}

// reject leaves out a statement with its block.
func (h *host) reject(s *syntax.Statement, format string, args ...any) {
	h.leftOut(s, format, args...)
	h.read[s] = whole
}

// reportUnread reports the statements of a block that are neither read nor harmless.
func (h *host) reportUnread(context string, b block) {
	for _, s := range b {
		keyword := s.Words[0]
		switch {
		case h.read[s] == whole, isHarmless(context, keyword+"{}"):
		case h.read[s] == head, isHarmless(context, keyword):
			h.reportUnread(keyword, s.Block)
		case alternatives[keyword] != "":
			h.leftOut(s, "%s is not converted; %s", keyword, alternatives[keyword])
		case context == "authentication" || context == "auth_pass": // the line may be the password
			h.leftOut(s, "the line is not of the form 'auth_type TYPE' or 'auth_pass PASSWORD'")
		default:
			h.leftOut(s, "%q is not converted: it is unknown in this place, or has no counterpart", s.Keyword())
		}
	}
}

// all returns the statements with one of the keywords.
func (h *host) all(b block, keywords ...string) block {
	var found block
	for _, s := range b {
		if slices.Contains(keywords, s.Words[0]) {
			h.read[s] = max(h.read[s], head)
			found = append(found, s)
		}
	}
	return found
}

// atMost reports the words after the first n arguments. It does not quote them: they may be a
// second statement on the line, with a password.
func (h *host) atMost(s *syntax.Statement, n int) {
	if len(s.Words) > n+1 {
		h.leftOut(s, "there are extra words after %q; keepalived reads one statement per line", s.Words[0])
	}
}

// inside returns the statements of all blocks with the keyword.
func (h *host) inside(b block, keyword string) block {
	var found block
	for _, s := range h.all(b, keyword) {
		h.atMost(s, 0)
		found = append(found, s.Block...)
	}
	return found
}

// entries returns the lines of a list, for which the caller must account.
func (h *host) entries(b block, keyword string) block {
	found := h.inside(b, keyword)
	for _, s := range found {
		h.read[s] = head
	}
	return found
}

// named returns the blocks "KEYWORD NAME { ... }", and of those with one name the first.
func (h *host) named(b block, keyword string) block {
	var found block
	seen := map[string]bool{}
	for _, s := range h.all(b, keyword) {
		switch {
		case len(s.Words) < 2:
			h.reject(s, "%s has no name", keyword)
		case seen[s.Words[1]]:
			h.reject(s, "%s %q is already defined", keyword, s.Words[1])
		case len(found) == maxBlocks:
			h.reject(s, "the import is limited to %d blocks %s", maxBlocks, keyword)
		default:
			h.atMost(s, 1)
			seen[s.Words[1]], found = true, append(found, s)
		}
	}
	return found
}

// value returns the last statement "KEYWORD VALUE" whose value is valid, or nil.
func (h *host) value(b block, want string, valid func(string) bool, keywords ...string) *syntax.Statement {
	var last *syntax.Statement
	for _, s := range h.all(b, keywords...) {
		if len(s.Words) < 2 || !valid(s.Words[1]) {
			h.leftOut(s, "%s needs %s", s.Words[0], want)
			continue
		}
		h.atMost(s, 1)
		last = s
	}
	return last
}

func argument(s *syntax.Statement) string {
	if s == nil {
		return ""
	}
	return s.Words[1]
}

func (h *host) word(b block, keyword string) string {
	return argument(h.value(b, "a value", func(v string) bool { return v != "" }, keyword))
}

func isIP(text string) bool {
	a, err := netip.ParseAddr(text)
	return err == nil && a.Zone() == ""
}

func (h *host) ip(b block, keywords ...string) string {
	return argument(h.value(b, "an IP address", isIP, keywords...))
}

func (h *host) integer(b block, keyword string, least, most, otherwise int) int {
	h.value(b, "a whole number from "+strconv.Itoa(least)+" to "+strconv.Itoa(most), func(v string) bool {
		n, err := strconv.Atoi(v)
		ok := err == nil && n >= least && n <= most
		if ok {
			otherwise = n
		}
		return ok
	}, keyword)
	return otherwise
}

// seconds reads a time, which may have a fraction.
func (h *host) seconds(b block, keyword string, most int, otherwise float64) float64 {
	h.value(b, "a number of seconds up to "+strconv.Itoa(most), func(v string) bool {
		n, err := strconv.ParseFloat(v, 64)
		ok := err == nil && n >= 0 && n <= float64(most)
		if ok {
			otherwise = n
		}
		return ok
	}, keyword)
	return otherwise
}

// flag reads "KEYWORD [on|off]".
func (h *host) flag(b block, keyword string, otherwise bool) bool {
	for _, s := range h.all(b, keyword) {
		h.atMost(s, 1)
		switch {
		case len(s.Words) == 1 || slices.Contains([]string{"on", "true", "yes"}, s.Words[1]):
			otherwise = true
		case slices.Contains([]string{"off", "false", "no"}, s.Words[1]):
			otherwise = false
		default:
			h.leftOut(s, "%s needs on or off", keyword)
		}
	}
	return otherwise
}

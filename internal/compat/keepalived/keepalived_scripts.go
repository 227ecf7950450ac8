package keepalived

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/keepalived/syntax"
	"linuxha/internal/config"
)

// ScriptUser runs keepalived's scripts by default, on a host that has this user.
const ScriptUser = "keepalived_script"

// weight is "weight N [reverse]".
type weight struct {
	value   int
	reverse bool
}

// weight applies the words of a statement to w.
func (h *host) weight(s *syntax.Statement, words []string, w weight) weight {
	if len(words) > 1 && words[0] == "weight" {
		if n, err := strconv.Atoi(words[1]); err == nil && n >= -254 && n <= 254 {
			w.value, words = n, words[2:]
		}
	}
	if len(words) > 0 && slices.Contains([]string{"reverse", "noreverse", "no_reverse"}, words[0]) {
		w.reverse, words = words[0] == "reverse", words[1:]
	}
	if len(words) > 0 {
		h.leftOut(s, "%q is not of the form 'weight NUMBER [reverse]'", strings.Join(words, " "))
	}
	return w
}

// tracks reports how a tracked thing's weight is treated, and whether to convert it at all.
func (h *host) tracks(entry *syntax.Statement, w weight, ignoresWeights bool, instead string) bool {
	name := entry.Words[0]
	switch {
	case w.value != 0 && ignoresWeights:
		h.leftOut(entry, "%q has a weight and the instance is in a sync group, so keepalived ignores it", name)
	case w.reverse:
		h.leftOut(entry, "%q is tracked in reverse, which is not supported", name)
	case w.value != 0:
		h.differs(entry, "weight %d of %q is not kept: %s", w.value, name, instead)
		return true
	default:
		return true
	}
	return false
}

// track converts the track_* lists of an instance or a sync group.
func (h *host) track(r *router, owner *syntax.Statement, ignoresWeights bool, d defaults) {
	for _, entry := range h.entries(owner.Block, "track_interface") {
		if !cluster.IsInterfaceName(entry.Words[0]) {
			h.leftOut(entry, "%q is not the name of an interface", entry.Words[0])
		} else if h.tracks(entry, h.weight(entry, entry.Words[1:], weight{}), ignoresWeights, "a node on which it is down does not hold the address") {
			r.trackLink(h.lastingLink(entry, entry.Words[0]))
		}
	}
	for _, kind := range []struct {
		list, definition string
		convert          func(*syntax.Statement, defaults) (cluster.Check, bool)
	}{{"track_script", "vrrp_script", h.script}, {"track_process", "vrrp_track_process", h.process}} {
		for _, entry := range h.entries(owner.Block, kind.list) {
			s := h.trackers[kind.definition+" "+entry.Words[0]]
			if s == nil {
				h.mistake(entry.Position.String(), "there is no %s %q; define it or remove this line", kind.definition, entry.Words[0])
				continue
			}
			if slices.Index(h.top, s) > slices.Index(h.top, owner) {
				h.leftOut(entry, "%s %q is defined after this line, so keepalived does not track it; move it up to get a check", kind.definition, entry.Words[0])
				continue
			}
			h.read[s] = head
			var w weight
			for _, line := range h.all(s.Block, "weight") {
				w = h.weight(line, line.Words, w)
			}
			w = h.weight(entry, entry.Words[1:], w)
			check, ok := kind.convert(s, d)
			if !ok || !h.tracks(entry, w, ignoresWeights, "a node on which it fails gives way to any healthy node, whatever their priorities") {
				continue
			}
			if !slices.Contains(r.checks, check) {
				r.checks = append(r.checks, check)
			}
			if w.value != 0 {
				r.weighted = entry
			} else {
				r.params["vrrp_unhealthy"] = "fault"
			}
		}
	}
}

// newCheck returns a check that only takes the address away. keepalived restarts nothing either.
func newCheck(interval, timeout, fall, rise int) cluster.Check {
	return cluster.Check{Interval: time.Duration(interval) * time.Second, Timeout: time.Duration(timeout) * time.Second, Fall: fall, Rise: rise, OnFail: settings.CheckWithdraws}
}

// script converts a vrrp_script.
func (h *host) script(s *syntax.Statement, d defaults) (cluster.Check, bool) {
	// These have no fractions: keepalived reads "1.5" as 1.
	interval := max(int(h.seconds(s.Block, "interval", day, 1)), 1)
	timeout := cmp.Or(int(h.seconds(s.Block, "timeout", day, 0)), interval)
	check := newCheck(interval, timeout, h.integer(s.Block, "fall", 1, settings.MaxCheckCount, 1), h.integer(s.Block, "rise", 1, settings.MaxCheckCount, 1))
	check.User = d.user
	for _, line := range h.all(s.Block, "user") {
		check.User = h.user(line, line.Words[1:], d.user)
	}
	for _, line := range h.all(s.Block, "script") {
		command, rest := h.command(line)
		h.reportIgnoredScript(line, check.User)
		if check.Command = command; len(rest) > 0 {
			h.leftOut(line, "the script's arguments are not inside its quotes, so keepalived 2 ignores them")
		}
	}
	if check.Command == "" {
		h.leftOut(s, "vrrp_script %q has no usable script", s.Words[1])
	}
	return check, check.Command != ""
}

// process converts a vrrp_track_process into a check that polls for the process.
func (h *host) process(s *syntax.Statement, _ defaults) (cluster.Check, bool) {
	name := h.word(s.Block, "process")
	h.integer(s.Block, "quorum", 1, 1, 1)
	both := h.seconds(s.Block, "delay", day, 0)
	check := newCheck(1, 1, 1+int(h.seconds(s.Block, "terminate_delay", day, both)), 1+int(h.seconds(s.Block, "fork_delay", day, both)))
	if name == "" {
		h.leftOut(s, "vrrp_track_process %q names no process", s.Words[1])
		return check, false
	}
	if h.isOwnProcess(name) {
		h.leftOut(s, "vrrp_track_process %q tracks keepalived itself, so the check would fail on every node after the migration; track the service instead", s.Words[1])
		return check, false
	}
	check.Command = settings.QuoteIfNeeded("pgrep", "-x", "--", regexp.QuoteMeta(name))
	h.remark(config.SpelledOut, s.Position.String(), "the process is checked once a second with pgrep, which must be installed")
	return check, true
}

// user reads "[USER [GROUP]]" as USER or USER:GROUP, and root as "".
func (h *host) user(s *syntax.Statement, words []string, otherwise string) string {
	if len(words) > 2 {
		h.leftOut(s, "there are extra words after the user and group of %s", s.Words[0])
		words = words[:2]
	}
	if len(words) == 2 && words[0] == words[1] {
		words = words[:1]
	}
	if user := cmp.Or(strings.Join(words, ":"), otherwise); user != "root" {
		return user
	}
	return ""
}

// command returns the command line of a statement, or "" if it has none, and the words after it.
func (h *host) command(s *syntax.Statement) (string, []string) {
	argv, rest, err := s.Command()
	if err != nil {
		h.leftOut(s, "%s: %v", s.Words[0], err)
		return "", nil
	}
	if line := strings.Join(argv, " "); strings.ContainsAny(line, "\x00\n\r") || !utf8.ValidString(line) {
		h.leftOut(s, "%s: the command contains a line break, a zero byte or invalid UTF-8", s.Words[0])
		return "", nil
	}
	switch line := strings.Join(argv, " "); {
	case isOpenTest(line):
		argv = []string{"bash", "-c", line}
	case slices.ContainsFunc(argv, isShellSyntax):
		h.differs(s, "%s has shell syntax, which keepalived 1 ran in a shell; keepalived 2 and ha pass it as arguments. If it needs a shell, write sh -c '...'", s.Words[0])
	}
	h.reportDaemonUse(s, argv)
	return settings.QuoteIfNeeded(argv...), rest
}

// isOpenTest recognises "</dev/tcp/HOST/PORT", which only bash understands. Nothing but a plain
// path may follow, because this is the only text from the file that reaches a shell.
func isOpenTest(line string) bool {
	path, ok := strings.CutPrefix(line, "<")
	return ok && !strings.ContainsFunc(strings.TrimSpace(path), func(r rune) bool { return !inName(r) && r != '/' && r != ':' })
}

// isShellSyntax reports whether an argument was probably meant for a shell. One with blanks was quoted.
func isShellSyntax(word string) bool {
	begins := func(prefix string) bool { return strings.HasPrefix(strings.TrimLeft(word, "12"), prefix) }
	return !strings.ContainsAny(word, " \t") &&
		(slices.ContainsFunc([]string{"&", "|", "<", ">", "$(", "`"}, begins) || strings.HasSuffix(word, ";"))
}

// hook is a notify script, and the parameter that it goes into.
type hook struct{ param, command, user string }

// notify converts the notify scripts of an instance or a sync group. generic is the parameter for
// the script that runs at every change.
func (h *host) notify(r *router, b block, generic string, d defaults) {
	for _, keyword := range []string{"notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"} {
		param := "vrrp_" + keyword
		if keyword == "notify" {
			param = generic
		}
		for i, s := range h.all(b, keyword) {
			if i > 0 {
				h.leftOut(s, "%s is already set, so keepalived ignores this line", keyword)
			} else if command, rest := h.command(s); command != "" {
				user := h.user(s, rest, d.user)
				h.reportIgnoredScript(s, user)
				r.hooks = append(r.hooks, hook{param, command, user})
				if len(rest) > 0 && !h.HasUser(rest[0]) {
					h.differs(s, "%q is read as the script's user, and this host has no such user; an argument belongs inside the script's quotes", rest[0])
				}
			}
		}
	}
}

// finish turns the lists of a router into parameters.
func (h *host) finish(r *router) {
	if r.weighted != nil && r.params["vrrp_unhealthy"] != "" {
		h.differs(r.weighted, "the instance also tracks something without a weight, so a node on which %q fails never holds the address, even if no other node can", r.weighted.Words[0])
	}
	r.params["vrrp_track_links"] = strings.Join(r.trackedLinks, " ")
	// A resource has one user for its notify commands. If they need several, root switches.
	mixed := slices.ContainsFunc(r.hooks, func(k hook) bool { return k.user != r.hooks[0].user })
	for _, k := range r.hooks {
		switch user, group, _ := strings.Cut(k.user, ":"); {
		case !mixed:
			r.params["vrrp_notify_user"] = k.user
		case group != "":
			k.command = settings.QuoteIfNeeded("runuser", "-u", user, "-g", group, "--") + " " + k.command
		case user != "":
			k.command = settings.QuoteIfNeeded("runuser", "-u", user, "--") + " " + k.command
		}
		r.params[k.param] = strings.TrimPrefix(r.params[k.param]+"\n"+k.command, "\n")
	}
}

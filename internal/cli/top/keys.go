package top

import (
	"strings"
	"unicode/utf8"
)

// key is a character as it was typed, or one of the names below.
type key string

const (
	keyUp        key = "up"
	keyDown      key = "down"
	keyLeft      key = "left"
	keyRight     key = "right"
	keyHome      key = "home"
	keyEnd       key = "end"
	keyPageUp    key = "page up"
	keyPageDown  key = "page down"
	keyEscape    key = "\x1b"
	keyInterrupt key = "\x03"
	keyQuit      key = "\x1c"
	keySuspend   key = "\x1a"
	keyRedraw    key = "\x0c"
	keyClear     key = "\x15"
)

// decode returns the keys in what a terminal has sent, and the beginning of one whose end is still to come.
func decode(input string) (keys []key, rest string) {
	for input != string(keyEscape) && utf8.FullRuneInString(input) {
		if !strings.HasPrefix(input, "\x1b[") && !strings.HasPrefix(input, "\x1bO") {
			_, size := utf8.DecodeRuneInString(input)
			keys, input = append(keys, key(input[:size])), input[size:]
			continue
		}
		end := strings.IndexFunc(input[2:], func(r rune) bool { return r < ' ' || r >= '@' })
		if end < 0 {
			break
		}
		if k := named(input[2 : end+3]); k != "" {
			keys = append(keys, k)
		}
		input = input[end+3:]
	}
	return keys, input
}

// named knows the sequences of xterm, rxvt, screen and the Linux console.
func named(sequence string) key {
	return map[string]key{
		"A": keyUp, "B": keyDown, "C": keyRight, "D": keyLeft, "Z": keyLeft, "5~": keyPageUp, "6~": keyPageDown,
		"H": keyHome, "1~": keyHome, "7~": keyHome, "F": keyEnd, "4~": keyEnd, "8~": keyEnd,
	}[sequence]
}

package traffic

import (
	"strings"
	"testing"
)

// parse reads words such as "outdated blog !shop": flags, failing checks, and closed ones.
func parse(text string) (s Standing) {
	flags := map[string]*bool{
		"stopped": &s.Stopped, "cut-off": &s.CutOff, "down": &s.Down, "pinned": &s.Pinned, "outdated": &s.Outdated, "doubtful": &s.Doubtful,
		"new": &s.Newcomer,
	}
	for word := range strings.FieldsSeq(text) {
		switch key, closed := strings.CutPrefix(word, "!"); {
		case flags[word] != nil:
			*flags[word] = true
		case closed:
			s.Closed = append(s.Closed, key)
		default:
			s.Failing = append(s.Failing, key)
		}
	}
	return s
}

func TestBetter(t *testing.T) {
	for _, c := range []struct {
		holder, other    string
		better, replaces bool
	}{
		{"", "", false, true},
		{"blog", "blog", false, true},
		{"blog shop", "blog", true, true},
		{"blog", "shop", false, false},
		{"blog shop", "wiki", true, true},
		{"cut-off", "blog shop down", true, true},
		{"stopped", "outdated", true, true},
		{"blog shop down", "cut-off", false, false},
		{"blog", "stopped", false, false},
		{"blog", "!blog", false, true},
		{"!blog !shop", "blog", true, true},
		{"!blog pinned", "", false, true},
		{"shop !shop", "!shop", true, true},
		{"blog", "outdated", false, true},
		{"blog shop down", "outdated", true, true},
		{"blog outdated", "blog", true, true},
		{"outdated", "blog", false, false},
		{"new outdated", "blog", true, true},
		{"new outdated", "blog shop down", false, false},
		{"new outdated", "!blog !shop", false, false},
		{"blog", "doubtful", false, true},
		{"blog down", "doubtful", true, true},
	} {
		a, b := parse(c.holder), parse(c.other)
		if Better(b, a) != c.better || Replaces(b, a) != c.replaces || c.better && Better(a, b) {
			t.Errorf("%+v: better %v, replaces %v, the reverse %v", c, Better(b, a), Replaces(b, a), Better(a, b))
		}
	}
}

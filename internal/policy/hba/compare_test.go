package hba

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	const network = "host all all 10.0.0.0/24 md5"
	for name, c := range map[string]struct{ before, after, want string }{
		"wider":           {network, "host all all 0.0.0.0/0 md5", "[{-1 0}]"},
		"narrower":        {network, "host all all 10.0.0.0/28 md5", "[{0 -1}]"},
		"mask":            {"host all all 10.0.0.7 255.255.255.0 md5", network, "[]"},
		"mask with gaps":  {"host all all 10.0.0.0 255.255.0.255 md5", network, "[{-1 0} {0 -1}]"},
		"both families":   {"host a b all md5", "host a b ::/0 md5;host a b 0.0.0.0/0 md5", "[]"},
		"without TLS":     {"hostssl all all 10.0.0.0/24 md5", network, "[{-1 0}]"},
		"lost rejection":  {"host all bob all reject;" + network, network, "[{-1 0}]"},
		"late rejection":  {"host all bob all reject;" + network, network + ";host all bob all reject", "[{-1 0}]"},
		"final rejection": {network + ";host all all all reject", network, "[]"},
		"unreached rule":  {network + ";host a b 10.0.0.1/32 trust", network, "[]"},
		"shadowed":        {"local all all md5", "local all postgres peer;local all all md5", "[{0 0}]"},
		"lists":           {"local a,b c, d ident", "local a c,d peer;local b d,c peer", "[]"},
		"replication":     {"local all all peer", "local replication,all all peer", "[{-1 0}]"},
		"options":         {network + " clientcert=verify-full", network, "[{0 0}]"},
		"group":           {"local all +left reject;local all bob md5", "local all bob md5", "[{-1 0}]"},
		"same unknowns":   {"host sameuser +a .test md5;host all b samenet pam", "host sameuser +a .test md5;host all b samenet pam", "[]"},
		"malformed":       {"host all;local;", "", "[]"},
	} {
		got, err := Compare(strings.Split(c.before, ";"), strings.Split(c.after, ";"))
		if err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, %v; want %s", name, got, err, c.want)
		}
	}
}

func TestLimits(t *testing.T) {
	names := strings.Repeat("a,", 10_000) + "a"
	for _, lines := range [][]string{{"local " + names + " " + names + " md5"}, slices.Repeat([]string{"local all +a md5"}, 2000)} {
		if _, err := Compare(lines, lines); err == nil {
			t.Errorf("%d lines are compared", len(lines))
		}
	}
	var large []string
	for i := range 1000 {
		large = append(large, fmt.Sprintf("host db%d user%[1]d 10.0.0.0/8 md5", i))
	}
	if got, err := Compare(large, large[1:]); len(got) != 1 {
		t.Errorf("a large ordinary file: %v, %v", got, err)
	}
}

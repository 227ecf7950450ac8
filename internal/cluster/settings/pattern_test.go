package settings

import (
	"os/exec"
	"regexp"
	"testing"
)

// A translated pattern matches what the C library's own matches; bash asks that one.
func TestPatternsMatchAsPOSIX(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("bash is missing")
	}
	names := []string{"db1", "db2", "db11", "web", "a.b", `a\b`, "my-db1", "xdb1x", "", "]", "d", "B7"}
	for _, pattern := range []string{
		"db.*", "^db[0-9]+$", `\<db1\>`, "^db{,1}1$", "^d{1,2}b", `^a\.b$`, `^a[\.]b$`, "^[]]$", "[^]a-z]", "[[:digit:]]{2}", `^\w+$`, "(db|web)$", "^$", `[\]`,
		"^(my-)?db1$", "x|^d$", "[[:upper:]][0-9]",
	} {
		translated, err := FromPOSIX(pattern)
		if err != nil {
			t.Errorf("%s: %v", pattern, err)
			continue
		}
		re := regexp.MustCompile(translated)
		answers, err := exec.Command(bash, append([]string{"-c", `p=$1; shift; for n; do [[ $n =~ $p ]]; printf $?; done`, "match", pattern}, names...)...).Output()
		if err != nil || len(answers) != len(names) {
			t.Fatalf("%s: %q, %v", pattern, answers, err)
		}
		for i, name := range names {
			want := answers[i] == '0'
			if got := re.MatchString(name); got != want {
				t.Errorf("%s as %s matches %q: %v, want %v", pattern, translated, name, got, want)
			}
		}
	}
	for _, pattern := range []string{`(db)\1`, `db\d`, "[[=a=]]b", "(?i)db", "db(", "[a"} {
		if translated, err := FromPOSIX(pattern); err == nil {
			t.Errorf("%s passes as %s", pattern, translated)
		}
	}
}

func TestCompilePattern(t *testing.T) {
	for _, pattern := range []string{`^db\d$`, `\<db1\>`, "^db{,1}1$", "(?i)^DB1$", `^db[\d]$`} {
		if re, err := CompilePattern(pattern); err != nil || !re.MatchString("db1") {
			t.Errorf("%s does not match: %v", pattern, err)
		}
	}
}

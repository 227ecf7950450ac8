package syntax

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// sample returns the list of words in testdata/words, and the arguments of its scripts.
func sample(t *testing.T) (file string, words []string, commands [][]string) {
	t.Helper()
	file, err := filepath.Abs("testdata/words/keepalived.conf")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	c, err := Parse(Source{Name: file, Text: string(text), Dir: filepath.Dir(file), ID: "host1", Root: os.DirFS("/")})
	if err != nil || len(c.Problems) > 0 {
		t.Fatal(err, c)
	}
	for _, s := range c.Statements[0].Block[1].Block {
		words = append(words, s.Words...)
	}
	for _, s := range c.Statements[1:4] {
		argv, _, err := s.Block[0].Command()
		if err != nil {
			t.Fatal(err)
		}
		commands = append(commands, argv)
	}
	return file, words, commands
}

// TestGrammar has the results that TestAgreesWithKeepalived checks against the real program.
func TestGrammar(t *testing.T) {
	_, words, commands := sample(t)
	const want = `a|b|c|d|quoted # ! { }|glued|on|'single|quotes'|back\|slash|one|xone|oney|$Ay|$A|one|<>|$UNDEFINED|late.x|#!|host1|cut|` +
		"mine|not-theirs|first-one|second|third|up1|up2|down-1|down-2|back3|back2|back1|step0|step5|step10|hexf|hex10|" +
		"nested1p|nested1q|nested2p|nested2q|row1.2|row3.|ended2|file-a|z-inc|file-b|z-inc|z-more|b-inc|b-more|defined-there|last"
	if got := strings.Join(words, "|"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	const wantCommands = `[["/usr/bin/true" "a#b" "c d" "e f" "g h" "" "AA"] ["/usr/bin/true" "y z" "&&" "$HOME"] ["/usr/bin/true"]]`
	if got := fmt.Sprintf("%q", commands); got != wantCommands {
		t.Errorf("got  %s\nwant %s", got, wantCommands)
	}
}

var files = fstest.MapFS{
	"etc/k/self.conf":   {Data: []byte("include self.conf\n")},
	"etc/k/two.conf":    {Data: []byte("\ufeff\r\nfrom ${_PWD}\r\n")},
	"etc/k/open.conf":   {Data: []byte("begun {\n")},
	"etc/k/fifo":        {Mode: fs.ModeNamedPipe},
	"etc/k/d/sub/empty": {},
	"copy[1]/two.conf":  {Data: []byte("copied ${_PWD}\n")},
}

func source(text string) Source {
	return Source{Name: "main", Text: text, Dir: "/etc/k", ID: "host1", Root: files}
}

// show prints statements with their positions, and then the problems.
func show(c *Config) string {
	var out []string
	var walk func([]*Statement)
	walk = func(block []*Statement) {
		for _, s := range block {
			out = append(out, fmt.Sprintf("%v %s", s.Position, strings.Join(s.Words, ",")))
			if s.Block != nil {
				out = append(out, "{")
				walk(s.Block)
				out = append(out, "}")
			}
		}
	}
	walk(c.Statements)
	for _, p := range c.Problems {
		out = append(out, fmt.Sprintf("! %v %s", p.Position, p.Text))
	}
	return strings.Join(out, " ")
}

func TestStructureAndProblems(t *testing.T) {
	for text, want := range map[string]string{
		"a 1\n\n# c\n{ b\n} c":      "main:1 a,1 { main:4 b } main:5 c",
		"$V=a \\\r\n b\r\n\r\n$V":   "main:4 a main:4 b",
		"include two.conf":          "/etc/k/two.conf:2 from,/etc/k",
		"include open.conf\nin\n}":  "/etc/k/open.conf:1 begun { main:2 in }",
		"include d/*":               "",
		"a {\nb":                    `main:1 a { main:2 b } ! main:1 the block "a" is never closed; the file may be truncated`,
		"a\n}":                      "main:1 a ! main:2 a block ends that was not opened",
		"{ a }":                     "! main:1 a block begins without a keyword",
		"auth_pass \"secret":        "! main:1 a double quote is not closed",
		"a \xff\nb # \xff":          "main:2 b ! main:1 the line is not UTF-8",
		"$V=a \\\nb\n$V c":          `! main:3 text follows the multi-line variable "$V"`,
		"a ${_RANDOM 5 9}":          "main:1 a,5 ! main:1 ${_RANDOM} differs at each start of keepalived; it is replaced by its minimum",
		"include none.conf":         `! main:1 no file matches "none.conf"`,
		"include /none/*.conf":      `! main:1 no file matches "/none/*.conf"`,
		"includew d/*.conf":         `! main:1 no file matches "d/*.conf"`,
		"include self.conf":         `! /etc/k/self.conf:1 "/etc/k/self.conf" includes itself`,
		"include fifo":              `! main:1 cannot read "/etc/k/fifo": it is not a regular file`,
		"include d":                 `! main:1 cannot read "/etc/k/d": it is a directory`,
		"~SEQ(i, 1, -1, 3) a":       "! main:1 " + malformed,
		"~SEQ(i, 1, 0, 3) a":        "! main:1 " + malformed,
		"~LST({a}, {1, 2}) a":       "! main:1 " + malformed,
		"~LST(1, 2) a\n~SEQ(i, 2 a": "! main:1 " + malformed + " ! main:2 " + malformed,
	} {
		c, err := Parse(source(text))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := show(c); got != want {
			t.Errorf("%q:\ngot  %s\nwant %s", text, got, want)
		}
	}
}

const malformed = "the loop is malformed; write ~SEQ(NAME, START, STEP, END) or ~LST(NAME, VALUE, ...)"

// A copy from another host must not pick up this host's files.
func TestCopiedDirectory(t *testing.T) {
	src := source("include /etc/k/tw?.conf\ninclude /etc/other.conf")
	src.Dir, src.Origin = "/copy[1]", "/etc/k"
	c, err := Parse(src)
	const want = `/copy[1]/two.conf:1 copied,/etc/k ! main:2 "/etc/other.conf" is on another host and outside /etc/k; copy it and make the path relative`
	if err != nil || show(c) != want {
		t.Errorf("%v, %s", err, show(c))
	}
}

func TestLimits(t *testing.T) {
	for text, want := range map[string]string{
		"$A=$A\n$A":       "bytes when expanded",
		"$A=${A}${A}\n$A": "bytes when expanded",
		"~SEQ(i, 2000000000) ~SEQ(j, 2000000000)": "bytes when expanded",
		"include " + strings.Repeat("{a,b}", 40):  "bytes when expanded",
		"$A=\\\n$A\n$A":                           "levels of expansion",
		"~SEQ(i, 200000) a":                       "statements",
		"~SEQ(i, 2000) include d/sub/empty":       "included files",
		strings.Repeat("a {", 40):                 "levels of blocks",
	} {
		if _, err := Parse(source(text)); err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "main:") {
			t.Errorf("%q: got %v, want a limit on %s", text, err, want)
		}
	}
}

// FuzzParse: every text ends within the limits, each statement has a word and a position, and
// the line ends of Windows change nothing.
func FuzzParse(f *testing.F) {
	sample, err := os.ReadFile("testdata/words/keepalived.conf")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(sample))
	f.Add("include {*,d/*/[a-z]*}\n~LST({a,b},{1},{2,3}) x ${a} { \"\" }\ns '\\x4\\7\\cA\\\\' ${_RANDOM}")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := Parse(source(text))
		if err != nil {
			return
		}
		for todo := slices.Clone(c.Statements); len(todo) > 0; todo = append(todo[1:], todo[0].Block...) {
			s := todo[0]
			if argv, _, err := s.Command(); len(s.Words) == 0 || s.Line < 1 || err == nil && len(argv) == 0 {
				t.Fatalf("%+v", s)
			}
		}
		if other, err := Parse(source(strings.ReplaceAll(text, "\n", "\r\n"))); err == nil && show(other) != show(c) {
			t.Errorf("with LF: %s\nwith CR LF: %s", show(c), show(other))
		}
	})
}

package conf

import (
	"io/fs"
	"strings"
	"testing"
)

type memory map[string]string

func (m memory) Names(string) ([]string, error) { return nil, nil }

func (m memory) Read(path string) ([]byte, error) {
	if text, ok := m[path]; ok {
		return []byte(text), nil
	}
	return nil, fs.ErrNotExist
}

func TestValue(t *testing.T) {
	for line, want := range map[string]string{"A=1#c": "1", "a'b'\r\n": "b", `a 'it''s \'#\\' # c`: `it's '#\`, `a = '\"\t\1010'`: "\"\tA0"} {
		if got := Value(line, "a"); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestWalkIsBounded(t *testing.T) {
	includes := func(name string) string { return strings.Repeat("include "+name+"\n", 100) }
	for _, files := range []memory{{"a": includes("a")}, {"a": includes("b"), "b": includes("c"), "c": ""}, {"a": includes("b"), "b": strings.Repeat("#", 1<<20)}} {
		files["a"] += "port = 1"
		if text, err := Flatten(files, "a"); err == nil || Value(text, "port") != "1" {
			t.Errorf("got %d bytes and %v", len(text), err)
		}
	}
}

func TestEntriesMatchTheBlock(t *testing.T) {
	files := memory{"hba": "\r\ninclude \"more\"\r\n", "more": "\nhost \"a b\" all \\\r\n  all md5\r\n", "conf": `search_path = '"$user",  "#"' # c`}
	if got, err := ReadRules(files, "hba"); len(got) != 1 || got[0].Line != 2 || !Covers(`host "a b" all all md5`, got[0].Text) {
		t.Errorf("got %v, %v", got, err)
	}
	var s Server
	s.Settings = map[string]string{"search_path": `"$user",  "#"`}
	if got, err := ReadAssignments(files, "conf"); len(got) != 1 || !s.Configures(got[0].Text) {
		t.Errorf("got %v, %v", got, err)
	}
}

package patroni

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

var yamlCases = []struct{ text, want string }{
	{"a: {b: 1}\na: {c: 2}", "map[a:map[c:2]]"},
	{"a: &a {x: 1, y: 1}\nb: {x: 3, <<: [*a, {y: 2, z: 2}]}", "b:map[x:3 y:1 z:2]"},
	{"a: [no, 'no', On, 2024-01-02, 0600]\n1: ~\n---\n", "map[1:<nil> a:[false no true 2024-01-02 384]]"},
	{"a: 1\n---\n---\nb: 1", "after its first"},
	{"a: 1\nb: {{ template }}", "at line 2"},
	{"a: !vault x", "at line 1"},
	{"<<: 1", "at line 1"},
	{"- a", "at line 1"},
	{"%TAG ! long\n---\na: !b c", "%TAG"},
	{"\xff\xfea\x00", "UTF-8"},
	{"a: &a [*a, *a]", "exceeds"},
	{"a: &a {<<: *a}", "exceeds"},
	{strings.Repeat("k: 1\n", 4000), "map[k:1]"},
	{strings.Repeat("k: 1\n", 12_000), "exceeds"},
	{"a: |\n" + strings.Repeat(" b\n", 12_000), "exceeds"},
	{"a: &a " + strings.Repeat("x", 1000) + "\nb: [" + strings.Repeat("*a,", 300) + "]", "exceeds"},
}

func TestYAML(t *testing.T) {
	for _, c := range yamlCases {
		if got := fmt.Sprint(readYAML(c.text)); !strings.Contains(got, c.want) {
			t.Errorf("%.60q: got %.200s, want %s", c.text, got, c.want)
		}
	}
}

// FuzzConvert checks that no file crashes the import, or allocates out of proportion to the limits.
func FuzzConvert(f *testing.F) {
	for _, c := range yamlCases {
		f.Add(c.text[:min(len(c.text), 2000)], dynamicFile)
	}
	for _, c := range keyCases {
		f.Add(localFile+c.local, dynamicFile+c.dynamic)
	}
	f.Fuzz(func(t *testing.T, local, dynamic string) {
		in := Input{File: File{Name: "a.yml", Text: local}}
		if dynamic != "" {
			in.Dynamic = &File{Name: "shown", Text: dynamic}
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		text, _, err := Convert(in)
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 64<<20+1000*uint64(len(local)+len(dynamic)) {
			t.Errorf("%d bytes are allocated", used)
		}
		if (err == nil) != strings.HasPrefix(text, "postgres ") {
			t.Errorf("want either a block or an error: %q, %v", text, err)
		}
	})
}

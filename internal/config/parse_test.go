package config

import "testing"

// A person who saved or copied a file in an unusual way is told that, where it is.
func TestUnreadableTextIsNamed(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"c.hcl", "cluster \"c\" {}\nresource \"a\" {\n  agent = \"ocf:x:Stra\xdfe\"\n}\n", "c.hcl:3:22: this character is not valid UTF-8; save the file with the encoding UTF-8"},
		{"c.hcl.json", "{\"cluster\": {\"c\xfc\": {}}}", "c.hcl.json:1:16: this character is not valid UTF-8; save the file with the encoding UTF-8"},
		{"c.hcl", "\x1b[1mcluster\x1b[0m \"c\" {}\n", "c.hcl:1:1: this is a terminal control code; copy the text without colours"},
		{"c.hcl.json", "{\"cluster\": {\"c\": {}},}", "c.hcl.json:1:22: Trailing comma in object; JSON does not permit a trailing comma after the final property in an object."},
		{"c.hcl", "# a\u00a0b\ncluster\u00a0\"c\" {}\n", "c.hcl:2:8: this is a special space (U+00A0), as in text copied from a web page; replace each with a normal space"},
		{"c.hcl", "cluster \"c {}\nnode \"a\" {}\nnode \"b\" {}\n",
			`c.hcl:1:14: a quote is missing in this line; a string must end in its line; write a line break as \n`},
		{"c.hcl.json", " \n", `c.hcl.json:1:1: the configuration is empty; a cluster without resources is written: cluster "NAME" {}`},
	} {
		_, err := Parse(Source{Name: c.name, Text: []byte(c.text)})
		if err == nil || err.Error() != c.want {
			t.Errorf("%q: %v, want %s", c.text, err, c.want)
		}
	}
	// In a comment it does no harm.
	if _, err := Parse(Source{Name: "c.hcl", Text: []byte("# Stra\xdfe\ncluster \"c\" {}\n")}); err != nil {
		t.Error(err)
	}
}

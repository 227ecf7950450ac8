package config

import "testing"

// FuzzSet: no path or value from the command line crashes the editor or the reader.
func FuzzSet(f *testing.F) {
	const text = "resource \"web\" {\n  agent  = \"ha:process\"\n  params = { command = \"/bin/true\" }\n}\n"
	f.Add("resource.web.params.port", "80")
	f.Add("resource.web.op.monitor.interval", `["a", file("/b")]`)
	f.Add("cluster.no_quorum", `{ a = "${1}" }`)
	f.Fuzz(func(t *testing.T, path, value string) {
		Unset([]byte(text), path)
		if out, err := Set([]byte(text), path, value); err == nil {
			Parse(Source{Name: "set.hcl", Text: out})
		}
	})
}

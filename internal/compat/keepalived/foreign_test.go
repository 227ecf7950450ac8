package keepalived

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"linuxha/internal/config"
)

// input is the file "main" of the node alpha, in a directory with other files.
func input(text string, beside map[string]string) Input {
	root := fstest.MapFS{}
	for name, text := range beside {
		root["etc/keepalived/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	return Input{
		File: File{Name: "main", Text: text, Dir: "/etc/keepalived", Node: "alpha"}, Cluster: "web", Root: root,
		HasUser: func(name string) bool { return name == "root" || name == "nobody" || name == "www" },
		Beside: func(name string) (File, error) {
			if text, ok := beside[name]; ok {
				return File{Name: name, Text: text}, nil
			}
			return File{}, fs.ErrNotExist
		},
	}
}

// result is a conversion, as one line of text and one line per remark.
type result struct {
	text    string
	reports []string // the remarks that make the exit code 1
	notes   string   // the others, and those on the scripts that these tests do not supply
}

// convert also checks that the language accepts the result.
func convert(t *testing.T, in Input) result {
	t.Helper()
	cfg, remarks, err := Read(in)
	if err != nil {
		t.Fatal(err)
	}
	text := config.Format(cfg)
	if _, err := config.Parse(config.Source{Name: "imported.hcl", Text: text}); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	r := result{text: strings.Join(strings.Fields(string(text)), " ")}
	for _, remark := range remarks {
		if line := fmt.Sprintf("%s %s: %s", remark.Kind, remark.At, remark.Text); remark.Kind == config.SpelledOut || strings.HasPrefix(remark.Text, "it cannot be read here") {
			r.notes += line + "\n"
		} else {
			r.reports = append(r.reports, line)
		}
	}
	return r
}

// has checks that the text contains each part, and none that is marked with "!".
func (r result) has(t *testing.T, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if text, not := strings.CutPrefix(part, "!"); strings.Contains(r.text, text) == not {
			t.Errorf("want %s in:\n%s", part, r.text)
		}
	}
}

// reported checks that there is exactly one report for each prefix.
func (r result) reported(t *testing.T, prefixes ...string) {
	t.Helper()
	all := "\n" + strings.Join(r.reports, "\n")
	for _, prefix := range prefixes {
		if !strings.Contains(all, "\n"+prefix) {
			t.Errorf("no report %q in:%s", prefix, all)
		}
	}
	if len(r.reports) != len(prefixes) {
		t.Errorf("want %d reports:%s", len(prefixes), all)
	}
}

func TestWhatToDoInstead(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"corosync.conf", "totem {\n version: 2\n cluster_name: db\n}\nnodelist {\n node {\n  ring0_addr: 10.0.1.1\n  name: alpha\n }\n node {\n  ring0_addr: 10.0.1.2\n  ring1_addr: 10.0.2.2\n  name: beta\n }\n}\n",
			"on alpha:  ha init --name db --link 10.0.1.1 --node alpha\n  on beta:  ha join 10.0.1.1 --token TOKEN --link 10.0.1.2 --link 10.0.2.2 --node beta"},
		{"crm configure show", "node 1: alpha\nprimitive vip IPaddr2 \\\n\tparams ip=10.0.1.5\n", "cibadmin --query"},
		{"pcs config", "Cluster Name: db\nCorosync Nodes:\n alpha beta\n", "cibadmin --query"},
		{"drbd-reactor", "[[promoter]]\n[promoter.resources.db]\nstart = [\"db.mount\"]\n", "promotable clone"},
		{"nothing known", "hello\n", "neither a CIB"},
		{"pcs commands", "#!/bin/sh\npcs resource create vip IPaddr2 ip=10.0.1.5\n", "cibadmin --query"},
		{"endless", "$A=$A\nvrrp_instance $A\n", "main:2: the configuration has more than"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			out, _, err := Read(input(tt.text, nil))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q:\n%+v", err, tt.want, out)
			}
		})
	}
}

// TestNameLeavesOurs: what is written in our own language is not taken for another's.
func TestNameLeavesOurs(t *testing.T) {
	for _, text := range []string{"", "resource \"vip\" {\n  agent = \"ha:ip\"\n  params = { address = \"10.0.0.1/24\" }\n}\n", "# totem\ncluster \"a\" {}\n",
		"resource \"a\" {\n  params = {\n    keepalive = 2\n    include = 1\n    ip = 10.0.0.1\n    perl = \"A::B\"\n"} {
		if name := Name(text); name != "" {
			t.Errorf("%q is taken for %s", text, name)
		}
	}
}

package protect

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestAddFiles(t *testing.T) {
	for differ, want := range map[string]string{
		"":                       `paths    = ["/e"]`,
		"/e/other":               `no files block covers "/key";`,
		"/e/crt":                 `files differ between a and b: "/e/crt";`,
		"/e /e/1 /e/2 /e/3 /e/4": `"/e/3" and 1 more`,
	} {
		p := &Proposal{Resources: []string{"nginx"}}
		p.AddFiles([]Host{{UnitFacts: client.UnitFacts{ConfigDirectory: "/e", CertificateFiles: []string{"/e/crt", "/key"}}}}, &cluster.Config{}, func(string) (*client.FilesPlan, error) {
			n := client.NodeFiles{Node: "b"}
			for name := range strings.FieldsSeq(differ) {
				n.Changes = append(n.Changes, client.FileChange{Path: name})
			}
			return &client.FilesPlan{From: "a", Nodes: []client.NodeFiles{n}}, nil
		})
		if got := p.Text + strings.Join(p.Warnings, ""); !strings.Contains(got, want) || strings.Contains(p.Text, "exclude") {
			t.Errorf("%s: %s", differ, got)
		}
	}
}

package protect

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestAddFiles(t *testing.T) {
	for differ, want := range map[string]string{
		"":                           `paths    = ["/e"]`,
		"/e/d/x /e/d /e/d.conf /e/d": `exclude  = ["/e/d", "/e/d.conf"]`,
		"/e/other":                   `no files block covers "/key";`,
		"/e/crt":                     `no files block covers "/e/crt" "/key";`,
		"/e":                         "will not compare",
		`"/e/\n"`:                    "will not compare",
	} {
		p := &Proposal{Resources: []string{"nginx"}}
		p.AddFiles([]Host{{UnitFacts: client.UnitFacts{ConfigDirectory: "/e", CertificateFiles: []string{"/e/crt", "/key"}}}}, &cluster.Config{}, func(string) (*client.FilesPlan, error) {
			var n client.NodeFiles
			for name := range strings.FieldsSeq(differ) {
				n.Changes = append(n.Changes, client.FileChange{Path: name})
			}
			return &client.FilesPlan{Nodes: []client.NodeFiles{n}}, nil
		})
		if got := p.Text + strings.Join(p.Warnings, ""); !strings.Contains(got, want) {
			t.Errorf("%s: %s", differ, got)
		}
	}
}

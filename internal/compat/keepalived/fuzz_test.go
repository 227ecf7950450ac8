package keepalived

import (
	"slices"
	"testing"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"linuxha/internal/config"
)

// FuzzRead: no file crashes the import, nothing in a file can break the syntax of the result, and
// the result is accepted unless a remark says what to fix.
func FuzzRead(f *testing.F) {
	for _, c := range conversions {
		f.Add(c.text, instance("priority 50"))
	}
	f.Add(haresources, "")
	f.Add("deadtime 500ms\nauto_failback off\n", "")
	f.Add("totem {\n cluster_name: a\n}\nnodelist {\n node {\n name: alpha\n ring0_addr: 10.0.0.1\n }\n}\n", "")
	f.Add("vrrp_instance { virtual_ipaddress { { } \"\" } track_script { { } } }\nvrrp_script {}\nvrrp_sync_group { group { { } } }\n{}", "")
	f.Fuzz(func(t *testing.T, text, peer string) {
		in := input(text, nil)
		if peer != "" {
			in.Peers = []File{{Name: "peer", Node: "beta", Text: peer}}
		}
		cfg, remarks, err := Read(in)
		if err != nil || !utf8.ValidString(text) {
			return
		}
		out := config.Format(cfg)
		if _, diags := hclsyntax.ParseConfig(out, "out.hcl", hcl.InitialPos); diags.HasErrors() {
			t.Errorf("%v\n%s", diags, out)
		}
		_, err = config.Parse(config.Source{Name: "out.hcl", Text: out})
		if err != nil && !slices.ContainsFunc(remarks, func(r config.Remark) bool { return r.Kind == config.ToMend }) {
			t.Errorf("%v\n%s", err, out)
		}
	})
}

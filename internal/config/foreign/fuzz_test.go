package foreign

import (
	"testing"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// FuzzRead: no file crashes the import, and nothing in a file can break the syntax of the result.
func FuzzRead(f *testing.F) {
	f.Add(keepalived)
	f.Add("alpha IPaddr::10.0.1.5/24/eth0/10.0.1.255 \\\n  Filesystem::/dev/drbd0::/srv::ext3 mysql\nbeta 10.0.1.6 apache2\n")
	f.Add("totem {\n cluster_name: a\n}\nnodelist {\n node {\n name: alpha\n ring0_addr: 10.0.0.1\n }\n}\n")
	f.Add("vrrp_instance { virtual_ipaddress { { } \"\" } track_script { { } } }\nvrrp_script {}\nvrrp_sync_group { group { { } } }\n{}")
	f.Fuzz(func(t *testing.T, text string) {
		out, _, err := Read(text, "web", "alpha")
		if err != nil || !utf8.ValidString(text) {
			return
		}
		if _, diags := hclsyntax.ParseConfig(out, "out.hcl", hcl.InitialPos); diags.HasErrors() {
			t.Errorf("%v\n%s", diags, out)
		}
	})
}

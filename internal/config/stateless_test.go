package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// site returns a stateless site with more in the clone's meta and the address's block.
func site(meta, address, more string) string {
	return fmt.Sprintf(`
resource "nginx" { agent = "ocf:heartbeat:nginx" }
resource "db" { agent = "systemd:db" }
clone "web" {
  resource = "nginx"
  meta = { %s }
}
resource "vip" {
  agent = "ha:ip"
  %s
}
%s
`, meta, address, more)
}

const vrrpParams = `params = { address = "10.0.0.9/24", takeover = "vrrp", serves = "web" }`

func readSite(text string) (*config.Document, error) {
	return config.Read(config.Source{Name: "site.hcl", Text: []byte(text)})
}

func TestStatelessValidation(t *testing.T) {
	const stateless = "stateless = true"
	constraint := func(kind, body string) string {
		return site(stateless, vrrpParams, fmt.Sprintf("%s \"c\" {\n%s\n}", kind, strings.ReplaceAll(body, "; ", "\n")))
	}
	balanced := func(params string) string { return site("", `params = { address = "10.0.0.9/24", `+params+" }", "") }
	for _, c := range []struct{ name, text, want string }{
		{"a site", site(stateless, vrrpParams, ""), ""},
		{"a dependent of the clone", constraint("order", `first = "web"; then = "db"`), ""},
		{"balanced", balanced(`serves = "web", balance = "80 443", drain = "1min"`), ""},
		{"a bad port", balanced(`serves = "web", balance = "80,443"`), "is not a TCP port"},
		{"a long drain", balanced(`serves = "web", balance = "80", drain = "1h"`), "between 0 and 10 minutes"},
		{"a drain alone", balanced(`serves = "web", drain = "1s"`), "no effect without balance"},
		{"balance without a clone", balanced(`serves = "db", balance = "80"`), "to name a clone"},
		{"promotable", site(stateless+", promotable = true", vrrpParams, ""), "cannot be promotable"},
		{"unique", site(stateless+", clone_node_max = 2", vrrpParams, ""), "unique instances"},
		{"notify", site(stateless+", notify = true", vrrpParams, ""), "cannot use notify"},
		{"unfencing", site(stateless+`, requires = "unfencing"`, vrrpParams, ""), "cannot require unfencing"},
		{"on a primitive", site(stateless, vrrpParams+"\nmeta = { stateless = true }", ""), "option of clones"},
		{"serves a plain clone", site("", vrrpParams, ""), "web is not a stateless clone"},
		{"in a group", constraint("group", `members = ["vip", "db"]`), "cannot be in a group"},
		{"in a clone", constraint("clone", `resource = "vip"`), "cannot be in a clone"},
		{"ordered after a database", constraint("order", `first = "db"; then = "nginx"`), "cannot depend on db"},
		{"colocated with a database", constraint("colocation", `resource = "web"; with = "db"`), "cannot depend on db"},
		{"a dependent of the address", constraint("colocation", `resource = "db"; with = "vip"`), "does not decide where it is"},
		{"the same by a tag", constraint("order", `first = "t"; then = "db"`) + `tag "t" { references = ["vip"] }`, "does not decide where it is"},
		{"from a file", site(stateless, `params = { address = "10.0.0.9/24", takeover = file("/etc/ha/mode") }`, ""), "come from a file"},
		{"from a template", constraint("template", `agent = "ha:ip"; params = { takeover = "vrrp" }`), "come from a template"},
		{"under a condition", site(stateless, "params = { address = \"10.0.0.9/24\" }\nparams_set \"p\" {\nrule = \"date spec hours=22-23\"\nvalues = { takeover = \"vrrp\" }\n}", ""), "depend on a condition"},
	} {
		if _, err := readSite(c.text); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestStatelessAgainstTheCluster(t *testing.T) {
	read := func(text string) *cluster.Config {
		doc, err := readSite(text)
		if err != nil {
			t.Fatal(err)
		}
		return doc.Config
	}
	vrrp, fenced := read(site("stateless = true", vrrpParams, "")), read(site("stateless = true", `params = { address = "10.0.0.9/24" }`, ""))
	renamed := read(strings.Replace(site("stateless = true", `params = { address = "10.0.0.9/24" }`, ""), `"vip"`, `"vip2"`, 1))
	for _, c := range []struct {
		name     string
		format   int
		beta     cluster.NodeState
		from, to *cluster.Config
		want     string
		remark   bool
	}{
		{"older nodes", cluster.FormatStateless - 1, cluster.NodeOnline, &cluster.Config{}, vrrp, "need a newer version", false},
		{"to fence with a node away", cluster.Format, cluster.NodeOffline, vrrp, fenced, "while beta is offline", false},
		{"to fence under another name", cluster.Format, cluster.NodeOffline, vrrp, renamed, "while beta is offline", false},
		{"to vrrp with a node away", cluster.Format, cluster.NodeLost, fenced, vrrp, "while beta is lost", false},
		{"new with a node away", cluster.Format, cluster.NodeLost, &cluster.Config{}, vrrp, "does not guarantee a single holder", true},
		{"to vrrp", cluster.Format, cluster.NodeOnline, fenced, vrrp, "does not guarantee a single holder", true},
	} {
		s := &cluster.State{Format: c.format, Members: []cluster.Member{{Name: "alpha", State: cluster.NodeOnline}, {Name: "beta", State: c.beta}}}
		found := config.CheckStateless(c.to, s.WithConfig(*c.from))
		if len(found) == 0 || slices.ContainsFunc(found, func(p config.Problem) bool { return p.Remark != c.remark || !strings.Contains(p.Text, c.want) }) {
			t.Errorf("%s: got %v, want %q", c.name, found, c.want)
		}
	}
}

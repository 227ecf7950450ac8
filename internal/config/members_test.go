package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

func members(names ...string) []cluster.Member {
	var out []cluster.Member
	for i, n := range names {
		out = append(out, cluster.Member{Name: n, Links: []string{fmt.Sprintf("10.1.0.%d:694", i+1), fmt.Sprintf("[fd00::%d]:694", i+1)}})
	}
	return out
}

// What names a node or takes a host's address is checked against the members, and says
// where and what may be meant.
func TestCheckMembers(t *testing.T) {
	const text = `cluster "c" {}
node "delta" {}
fence_device "power" {
  agent = "fence_ipmilan"
  hosts = ["alpha", "bteta", "delta"]
}
resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.1.0.2/24" }
}
resource "six" {
  agent  = "ocf:heartbeat:IPv6addr"
  params = { ipv6addr = "fd00:0::2" }
}
location "here" {
  resource = "vip"
  node     = "Alpha"
  score    = 10
}
location "there" {
  resource = "vip"
  node     = "gamma"
  score    = -infinity
}
location "rule" {
  resource = "vip"
  rule "a" {
    score = -infinity
    when  = "node eq alhpa"
  }
}
`
	d, err := Read(Source{Name: "t.hcl", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	check := func(members []cluster.Member, want ...string) {
		t.Helper()
		var got []string
		for _, p := range CheckMembers(d.Config, members) {
			kind := "error"
			if p.Remark {
				kind = "remark"
			}
			got = append(got, kind+" "+d.Locate(p).Error())
		}
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("got\n%s\nwant, each the beginning of one\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	check(members("alpha", "beta"),
		`remark t.hcl:2:1: node delta: no node of this name has joined`,
		`error t.hcl:22:3: location there: there is no node "gamma"; there are alpha, beta, delta; declare a node that joins later with: node "gamma" {}`,
		`error t.hcl:25:1: location rule: there is no node "alhpa"; did you mean "alpha"?`,
		`error t.hcl:5:3: fence_device power: there is no node "bteta"; did you mean "beta"?`,
		`error t.hcl:9:14: resource vip: 10.1.0.2 is the cluster link address of beta`,
		`error t.hcl:13:14: resource six: fd00::2 is the cluster link address of beta`)
	// Of a cluster that has just begun, the others are likely to join later.
	check(members("alpha"),
		`remark t.hcl:2:1: node delta`, `remark t.hcl:22:3: location there`, `remark t.hcl:25:1: location rule`, `remark t.hcl:5:3: fence_device power`)
}

func TestNamesThatDifferByTheirNumber(t *testing.T) {
	cfg := &cluster.Config{Locations: []cluster.Location{{ID: "l", Node: "web4"}, {ID: "m", Node: "wbe1"}}}
	got := CheckMembers(cfg, members("web1", "web2"))
	if len(got) != 2 || strings.Contains(got[0].Hint, "did you mean") || got[1].Hint != `did you mean "web1"?` {
		t.Errorf("%+v", got)
	}
}

func TestOneAddressInTwoResources(t *testing.T) {
	ip := func(id, address, more string) string {
		return fmt.Sprintf("resource %q {\n agent = \"ha:ip\"\n params = { address = %q%s }\n}\n", id, address, more)
	}
	ipaddr2 := "resource \"old\" {\n agent = \"ocf:heartbeat:IPaddr2\"\n params = { ip = \"10.0.0.9\", nic = \"lo\" }\n}\n"
	for _, tt := range []struct{ name, text, want string }{
		{"the same", ip("a", "10.0.0.9/24", "") + ip("b", "10.0.0.9", ""), "t.hcl:7:13: resource b: resource a has the address 10.0.0.9 already"},
		{"among those of a virtual router", ip("a", "10.0.0.9/24", "") + ip("b", "10.0.0.8", `, takeover = "vrrp", vrrp_addresses = "10.0.0.7 10.0.0.9/24@e0:b"`), "resource a has the address 10.0.0.9 already"},
		{"others", ip("a", "10.0.0.9/24", "") + ip("b", "10.0.0.8/24", ""), ""},
		{"IPv6 in two spellings", ip("a", "fd00::1/64", "") + ip("b", "fd00:0:0::1", ""), "resource a has the address fd00::1 already"},
		{"on two links", ip("a", "10.0.0.9/24", `, link = "e0"`) + ip("b", "10.0.0.9/24", `, link = "e1"`), ""},
		{"behind a load balancer", ip("a", "10.0.0.9/24", "") + ipaddr2, ""},
		{"by two agents", strings.Replace(ipaddr2, `, nic = "lo"`, "", 1) + ip("a", "10.0.0.9/24", ""), "resource old has the address 10.0.0.9 already"},
		{"an interface that cannot be", strings.Replace(ipaddr2, `"lo"`, `"an-interface-of-17"`, 1), `"an-interface-of-17" is not an interface name`},
		{"a label that cannot be", strings.Replace(ipaddr2, `"lo"`, `"eth0", iflabel = "web-servers"`, 1), "the label eth0:web-servers is too long"},
		{"a label", strings.Replace(ipaddr2, `"lo"`, `"eth0:0", iflabel = "webserver1"`, 1), ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d, err := Read(Source{Name: "t.hcl", Text: []byte(tt.text)})
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for _, p := range CheckAddresses(d.Config) {
				got += d.Locate(p).Error()
			}
			if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("%q, want %q", got, tt.want)
			}
		})
	}
}

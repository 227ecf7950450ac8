package config

import (
	"fmt"
	"strings"
	"testing"
)

// Orders that close a circle are found wherever the scheduler would wait for ever, and
// only there: each case was compared with what 'ha simulate' does.
func TestCheckOrders(t *testing.T) {
	const resources = `
resource "a" { agent = "ocf:heartbeat:Dummy" }
resource "b" { agent = "ocf:heartbeat:Dummy" }
resource "c" { agent = "ocf:heartbeat:Dummy" }
resource "d" { agent = "ocf:heartbeat:Dummy" }
resource "vip" { agent = "ocf:heartbeat:Dummy" }
resource "www" { agent = "ocf:heartbeat:Dummy" }
`
	const site = `group "site" { members = ["vip", "www"] }`
	const farm = `clone "farm" { resource = "site" }`
	order := func(id, first, then string, more ...string) string {
		return fmt.Sprintf("order %q {\n first = %q\n then = %q\n %s\n}", id, first, then, strings.Join(more, "\n "))
	}
	set := func(id string, sets ...string) string {
		return fmt.Sprintf("order %q {\n set {\n %s\n }\n}", id, strings.Join(sets, "\n }\n set {\n "))
	}
	for _, tt := range []struct {
		name  string
		text  []string
		wrong []string // the beginnings of what is said
	}{
		{"a line", []string{order("o", "a", "b"), order("p", "b", "c"), order("q", "a", "c")}, nil},
		{"two", []string{order("o", "a", "b"), order("p", "b", "a")},
			[]string{"order p: it creates a cycle in which nothing can start: a waits for b, which waits for a; remove or reverse one of these orders: o, p"}},
		{"three", []string{order("o", "a", "b"), order("p", "b", "c"), order("q", "c", "a")}, []string{"order q: it creates a cycle in which nothing can start: a waits for c, which waits for b, which waits for a"}},
		{"two circles", []string{order("o", "a", "b"), order("p", "b", "a"), order("q", "c", "d"), order("r", "d", "c")}, []string{"order p", "order r"}},
		{"optional", []string{order("o", "a", "b"), order("p", "b", "a", `kind = "Optional"`)}, nil},
		{"optional as of old", []string{order("o", "a", "b"), order("p", "b", "a", `score = 0`)}, nil},
		{"serialize", []string{order("o", "a", "b"), order("p", "b", "a", `kind = "Serialize"`)}, nil},
		{"one way", []string{order("o", "a", "b"), order("p", "b", "a", `symmetrical = false`)}, []string{"order p"}},
		{"start one way, stop the other", []string{order("o", "a", "b", `symmetrical = false`), order("p", "a", "b", `first_action = "stop"`, `symmetrical = false`)}, nil},
		{"stops only", []string{order("o", "a", "b"), order("p", "a", "b", `first_action = "stop"`, `symmetrical = false`)},
			[]string{"order p: it creates a cycle in which nothing can start: the stop of b waits for the stop of a, which waits for the stop of b"}},
		{"against a group", []string{site, order("o", "www", "vip")},
			[]string{"order o: it creates a cycle in which nothing can start: vip waits for www, which waits for vip; the group site waits for its members, and each of them for the one before: remove or reverse this order"}},
		{"with a group", []string{site, order("o", "vip", "www")}, nil},
		{"against a group without order", []string{`group "site" {
 members = ["vip", "www"]
 meta = { ordered = false }
}`, order("o", "www", "vip")}, nil},
		{"a member before its group", []string{site, order("o", "www", "site")}, []string{"order o"}},
		{"a group before its member", []string{site, order("o", "site", "www")},
			[]string{"order o: it creates a cycle in which nothing can start: the stop of site waits for the stop of www, which waits for the stop of site"}},
		{"a group before its member, starts only", []string{site, order("o", "site", "www", "symmetrical = false")}, nil},
		{"around a group", []string{site, order("o", "site", "a"), order("p", "a", "www")}, []string{"order p: it creates a cycle in which nothing can start: www waits for a, which waits for site, which waits for www"}},
		{"into a group and out", []string{site, order("o", "a", "site"), order("p", "www", "b")}, nil},
		{"between a group's members", []string{site, order("o", "vip", "a"), order("p", "a", "www")}, nil},
		{"clone", []string{site, farm, order("o", "farm", "a"), order("p", "a", "farm")}, []string{"order p"}},
		{"in a clone", []string{site, farm, order("o", "www", "vip")}, nil},
		{"through what is in a clone", []string{site, farm, order("o", "vip", "a"), order("p", "a", "www")}, []string{"order p: it creates a cycle in which nothing can start: farm waits for a, which waits for farm"}},
		{"start, then promote", []string{`clone "db" {
 resource = "b"
 promotable = true
}`, order("o", "db", "a"), order("p", "a", "db", `first_action = "start"`, `then_action = "promote"`)}, nil},
		{"promote, then start", []string{`clone "db" {
 resource = "b"
 promotable = true
}`, order("o", "db", "a", `first_action = "promote"`, `then_action = "start"`), order("p", "a", "db")},
			[]string{"order p: it creates a cycle in which nothing can start: db waits for a, which waits for the promote of db, which waits for db"}},
		{"set", []string{set("o", `resources = ["a", "b", "c"]`), order("p", "c", "a")}, []string{"order p"}},
		{"set without order", []string{set("o", "resources = [\"a\", \"b\", \"c\"]\n sequential = false"), order("p", "c", "a")}, nil},
		{"sets", []string{set("o", `resources = ["a", "b"]`, `resources = ["c", "d"]`), order("p", "d", "a")}, []string{"order p"}},
		{"any of a set", []string{set("o", "resources = [\"a\", \"b\"]\n sequential = false\n require_all = false", `resources = ["c"]`), order("p", "c", "b", "symmetrical = false")}, nil},
		{"set against itself", []string{set("o", `resources = ["a", "b"]`, `resources = ["a"]`)}, []string{"order o"}},
		{"tag", []string{`tag "t" { references = ["a", "b"] }`, order("o", "t", "c"), order("p", "c", "b")}, []string{"order p"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cfg := parseText(t, "site.hcl", resources+strings.Join(tt.text, "\n"))
			if remarks := CheckOptionalOrders(cfg); (len(remarks) == 1 && remarks[0].Remark) != strings.Contains(tt.name, "optional") {
				t.Errorf("remarks on optional orders: %v", remarks)
			}
			got := CheckOrders(cfg)
			for i, p := range got {
				if i >= len(tt.wrong) || !strings.HasPrefix(p.String(), tt.wrong[i]) {
					t.Errorf("%s", p)
				}
			}
			if len(got) != len(tt.wrong) {
				t.Errorf("%d wrong, want %q", len(got), tt.wrong)
			}
		})
	}
}

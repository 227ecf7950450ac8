package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/explain"
)

const vrrpSite = `
resource "nginx" { agent = "systemd:nginx" }
clone "nginx-clone" {
  resource = "nginx"
  meta     = { stateless = true }
}
resource "nginx-ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.8", serves = "nginx-clone", takeover = "vrrp" }
}`

// webSite adds nginx on all nodes, with a VRRP address that alpha holds.
func (w *world) webSite() {
	w.add(vrrpSite)
	w.applyAll(w.state.Member("alpha").SetHeld([]string{"nginx-ip"}))
	w.local.Holds = event.AddressHeld{Resource: "nginx-ip", Holds: true}.Update(nil)
}

// order runs a command that must succeed, and settles.
func (w *world) order(line string) {
	w.t.Helper()
	if out, err := w.command(strings.Fields(line)...); err != nil {
		w.t.Fatalf("ha %s: %v\n%s", line, err, out)
	}
	w.settle()
}

// servedExplanation prints the daemon's own explanation of a resource.
func (w *world) servedExplanation(resource string) string {
	w.t.Helper()
	explanation, err := connect().Explain(w.t.Context(), resource)
	if err != nil || len(explanation.Placement) == 0 {
		w.t.Fatalf("%s: %+v, %v", resource, explanation, err)
	}
	var text strings.Builder
	printAccount(&text, *explanation)
	return text.String()
}

func TestExplain(t *testing.T) {
	const worker = `resource "worker" { agent = "systemd:worker" }` + "\n"
	constraint := func(kind, fields string) string {
		return fmt.Sprintf("%s %q {\n%s\n}\n", kind, "my-"+kind, strings.ReplaceAll(fields, ", ", "\n"))
	}
	with := func(blocks string) func(*world) { return func(w *world) { w.add(blocks) } }
	var all strings.Builder
	for _, tt := range []struct {
		name, arguments string
		cause           func(*world)
	}{
		{"a group with a location", "site", func(*world) {}},
		{"its scores", "a --scores", func(*world) {}},
		{"a standby and a ban", "site", func(w *world) {
			w.order("node standby beta --wait 0")
			w.order("resource ban b gamma --wait 0")
		}},
		{"a move", "site", func(w *world) {
			w.apply(cluster.Command{Move: &cluster.Move{Resource: "site", Node: "beta", Away: "beta"}})
			w.settle()
		}},
		{"a failed start", "site", func(w *world) {
			w.failsOn["start b beta"] = true
			w.order("resource ban site alpha --wait 0")
		}},
		{"a start fails everywhere", "site", func(w *world) {
			for _, node := range []string{"alpha", "beta", "gamma"} {
				w.failsOn["start d "+node] = true
			}
			w.text = strings.Replace(w.text, `"b", "c"]`, `"b", "c", "d"]`, 1)
			w.add(`resource "d" { agent = "ocf:test:d" }`)
		}},
		{"a page fails on two nodes", "pool", func(w *world) { w.failBlog(false, "alpha", "beta") }},
		{"a stopped group", "site", func(w *world) { w.order("resource stop site") }},
		{"a group with a stopped member", "site", func(w *world) { w.order("resource stop c") }},
		{"the member after a stopped one", "c", func(w *world) { w.order("resource stop b") }},
		{"unmanaged", "site", func(w *world) { w.order("resource unmanage site") }},
		{"on a lost node", "site", func(w *world) {
			w.order("resource ban site alpha --wait 0")
			w.silence(w.View().Resource("a").On[0].Node, cluster.NodeLost, "unreachable")
		}},
		{"a colocation", "worker", with(worker + constraint("colocation", `resource = "worker", with = "site", score = infinity`))},
		{"an anti-colocation", "worker", with(worker + constraint("colocation", `resource = "worker", with = "site", score = -infinity`))},
		{"a negative location", "worker", with(worker + constraint("location", `resource = "worker", node = "beta", score = -50`))},
		{"a missing ticket", "worker", with(worker + constraint("ticket", `ticket = "west", resource = "worker"`))},
		{"an order", "worker", func(w *world) {
			w.add(worker + constraint("order", `first = "site", then = "worker"`))
			w.order("resource stop site")
		}},
		{"a promotable clone", "db", func(w *world) { w.attribute("gamma", "master-pg", "-1") }},
		{"a web site", "nginx", (*world).webSite},
		{"its address, with a node in standby", "nginx-ip", func(w *world) {
			w.webSite()
			w.order("node standby gamma --wait 0")
		}},
		{"a web site with a lost node", "nginx", func(w *world) {
			w.webSite()
			w.silence("beta", cluster.NodeLost, "unreachable")
		}},
		{"a database", "orders", func(w *world) { w.database(`never_primary = ["gamma"]`, "beta") }},
		{"a database without quorum", "orders", func(w *world) {
			w.database("synchronous_min = 1", "beta", "gamma")
			w.loseQuorum()
		}},
	} {
		w := newWorld(t, "alpha", "beta", "gamma")
		tt.cause(w)
		out, err := w.command(strings.Fields("explain " + tt.arguments)...)
		if err != nil {
			t.Errorf("%s: %v", tt.name, err)
		}
		if served := w.servedExplanation(strings.Fields(tt.arguments)[0]); !strings.HasPrefix(out, served) {
			t.Errorf("%s: the web UI and 'ha top' get:\n%s\nbut 'ha explain' prints:\n%s", tt.name, served, out)
		}
		fmt.Fprintf(&all, "# %s\n$ ha explain %s\n%s\n", tt.name, tt.arguments, out)
	}
	golden(t, "explain.txt", all.String())
}

// TestExplainAnswersInEverySituation wants whole sentences about each resource, whatever has gone wrong.
func TestExplainAnswersInEverySituation(t *testing.T) {
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			w := s.build(t)
			now := &w.View().Status
			plan, err := w.Plan(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			for rest := now.Resources; len(rest) > 0; rest = slices.Concat(rest[1:], rest[0].Members) {
				account := explain.Of(w.state, now, plan, &rest[0])
				if len(account.Placement) == 0 {
					t.Errorf("nothing is said of %s", rest[0].ID)
				}
				for _, sentence := range slices.Concat(account.Placement, account.OtherNodes) {
					if hasGap := strings.Contains(sentence, "  ") || strings.HasSuffix(sentence, " ."); hasGap || strings.Contains(sentence, "INFINITY") {
						t.Errorf("%s: %q", rest[0].ID, sentence)
					}
				}
			}
		})
	}
}

func TestARefusalWithoutQuorumListsTheWholeRecovery(t *testing.T) {
	w := newWorld(t, "alpha", "beta", "gamma")
	w.loseQuorum()
	_, refusal := w.command("resource", "stop", "site", "--dry-run")
	if text := recoveryAfter(refusal); refusal == nil || text != "" {
		t.Errorf("a recovery of one command: %q after %v", text, refusal)
	}

	w = newWorld(t, "alpha", "beta", "gamma")
	w.database("synchronous_min = 1", "beta", "gamma")
	w.loseQuorum()
	_, refusal = w.command("postgres", "promote", "orders", "alpha", "--accept-loss")
	for _, step := range []string{"1. ha quorum force", "2. ha postgres promote orders alpha --accept-loss", "3. ha config set postgres.orders.synchronous_min=0"} {
		if text := recoveryAfter(refusal); !strings.Contains(text, step) {
			t.Errorf("%v lacks %q:\n%s", refusal, step, text)
		}
	}
	if text := recoveryAfter(&client.Refusal{Kind: cluster.RefusedInvalid}); text != "" {
		t.Errorf("wrong input leads to:\n%s", text)
	}
}

package ops

import (
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestRestartGuards(t *testing.T) {
	restart := client.Order{Do: "restart", Resource: "web"}
	w := newWorld(t, cluster.Format, `resource "app" {
  agent = "ocf:test:web"
  op "stop" { on_fail = "block" }
}
order "o" {
  first = "web"
  then  = "app"
}`)
	w.result("a", "app", "monitor", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "far"}, cluster.RefusedConflict, "does not run")
	w.give(client.Order{Do: "maintenance", Node: "a"})
	w.refused(restart, cluster.RefusedConflict, "ha node ready a")
	w.give(client.Order{Do: "maintenance-off", Node: "a"})
	well := w.s
	w.result("a", "app", "stop", 1)
	w.refused(restart, cluster.RefusedConflict, "cannot stop web")
	w.s = well
	w.give(restart)
	w.refused(restart, cluster.RefusedConflict, "under way")
	w.refused(client.Order{Do: "move", Resource: "web"}, cluster.RefusedConflict, "in progress")

	open := w.s
	if w.give(client.Order{Do: "start", Resource: "web"}); len(w.s.Restarts) > 0 {
		t.Error("a start does not cancel it")
	}
	w.s = open
	if Due(w.s, w.now.Add(cluster.RestartLimit)) != nil {
		t.Error("it times out early")
	}
	if w.must(Due(w.s, w.now.Add(cluster.RestartLimit+1))...); len(w.s.Restarts) > 0 {
		t.Error("it does not time out")
	}
}

// The other instances would stay stopped until the restart times out.
func TestARestartLetsAGuestShutDown(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "mail" {
  agent  = "ha:vm"
  params = { definition = file("/srv/mail.xml"), shutdown_timeout = "10min" }
}`)
	w.result("a", "mail", "monitor", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "mail"}, cluster.RefusedConflict, "no node can read a valid definition")
	w.must(w.s.Member("a").SetVMDefinitions(map[string]cluster.VMDefinition{"mail": {UUID: "1"}})...)
	w.give(client.Order{Do: "restart", Resource: "mail"})
	if len(w.s.Restarts) != 1 || Due(w.s, w.now.Add(11*time.Minute)) != nil {
		t.Error("it times out before the stop does")
	}
}

func TestRestartOfACloneWithABlockedInstance(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "copy" {
  agent = "ocf:test:web"
  op "stop" { on_fail = "block" }
}
clone "copies" { resource = "copy" }`)
	w.result("a", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "stop", 1)
	w.refused(client.Order{Do: "restart", Resource: "copies"}, cluster.RefusedConflict, "copy is blocked on b")
	w.refused(client.Order{Do: "standby", Node: "b", IfSafe: true}, cluster.RefusedUnsafe, "copy is blocked on b")
}

func TestNoRestartOfTheLastInstanceOfASite(t *testing.T) {
	w := newWorld(t, cluster.Format, `resource "copy" { agent = "ocf:test:web" }
clone "copies" { resource = "copy" }
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "copies" }
}`)
	w.result("a", "copy", "monitor", cluster.CodeOK)
	w.result("b", "copy", "start", 1)
	w.result("b", "copy", "stop", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "copies"}, cluster.RefusedConflict, "a has the only instance")
}

func TestARestartWaitsForItsFormat(t *testing.T) {
	w, restart := newWorld(t, cluster.FormatRestarts-1, ""), client.Order{Do: "restart", Resource: "web"}
	w.refused(restart, cluster.RefusedConflict, "older version")
}

func TestAMemberOfAClonedGroupRestartsOneNodeAtATime(t *testing.T) {
	w := newWorld(t, cluster.Format, `
resource "php" { agent = "ocf:test:web" }
resource "proxy" { agent = "ocf:test:web" }
group "stack" { members = ["php", "proxy"] }
clone "front" { resource = "stack" }
`)
	for _, node := range []string{"a", "b"} {
		w.result(node, "php", "monitor", cluster.CodeOK)
		w.result(node, "proxy", "monitor", cluster.CodeOK)
	}
	before := w.s
	if r := w.give(client.Order{Do: "restart", Resource: "proxy"}); w.s.Restarts[0].Resource != "proxy" || r.Problem == "" {
		t.Errorf("a later member: %+v", r)
	}
	w.s = before
	r := w.give(client.Order{Do: "restart", Resource: "php"})
	if x := w.s.Restarts[0]; r.Resource != "front" || len(x.Rolling) != 2 || len(x.Parts) != 2 {
		t.Errorf("%+v, %+v", r, x)
	}
}

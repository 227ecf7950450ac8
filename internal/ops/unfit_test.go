package ops

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func withValidatedApp(t *testing.T) *world {
	w := newWorld(t, cluster.Format, `resource "app" {
  agent    = "ocf:test:web"
  validate = "app -t"
}`)
	w.result("a", "app", "monitor", cluster.CodeOK)
	return w
}

func TestOnlyForceMovesToANodeWhereValidateFails(t *testing.T) {
	w, move := withValidatedApp(t), client.Order{Do: "move", Resource: "app", Node: "b"}
	w.attribute("b", "#validate-app", "failed app exited with 1")
	w.refused(move, cluster.RefusedConflict, "b is unfit: validate fails for app: app exited with 1; to move it anyway, name that node and add --force")
	w.refused(client.Order{Do: "standby", Node: "a", IfSafe: true}, cluster.RefusedUnsafe, "no node could run app")
	if _, err := w.try(client.Order{Do: "standby", Node: "a"}); err != nil {
		t.Errorf("a plain standby: %v", err)
	}
	move.Force = true
	if r := w.give(move); r.Problem != "" {
		t.Errorf("with force: %s", r.Problem)
	}
}

func TestNoRestartWhereValidateFails(t *testing.T) {
	w, restart := withValidatedApp(t), client.Order{Do: "restart", Resource: "app"}
	w.attribute("a", "#validate-app", "failed app exited with 1")
	w.refused(restart, cluster.RefusedUnsafe, "on a, validate fails for app")
	w.attribute("a", "#validate-app", "inconclusive validate timed out")
	w.give(restart)
}

package ops

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func TestForgettingADatabase(t *testing.T) {
	forget := client.Order{Do: "forget-database", Resource: "pg"}
	configured := withDatabase(t, "b")
	configured.refused(forget, client.RefusedConflict, "still configured")
	configured.refused(client.Order{Do: "forget-database", Resource: "dbs"}, client.RefusedNotFound, "no record")

	w := newWorld(t, cluster.Format, "")
	w.s.Databases = configured.s.Databases
	if loss := w.give(forget).Loss; !strings.Contains(loss, "last primary was a") || len(w.s.Databases) > 0 {
		t.Errorf("the warning is %q, and the records are %+v", loss, w.s.Databases)
	}
}

package executor

import (
	"testing"

	"linuxha/internal/core/event"
)

func TestHistoryKeepsRoleAndParameters(t *testing.T) {
	h := newHost(t, event.Recorded{})
	for i, step := range []struct{ action, digest, want string }{
		{"start", "a", "start a"},
		{"promote", "a", "promote a"},
		{"reload", "b", "promote b"},
		{"demote", "c", "demote b"},
		{"reload", "c", "reload c"},
	} {
		o := op("db", step.action, 0)
		o.OpDigest = step.digest
		h.order(1, uint64(i+1), o)
		h.done("db."+step.action, 0)
		if e := h.x.Results()[i].Entry; e.Operation+" "+e.OpDigest != step.want {
			t.Errorf("%s %s is recorded as %s %s, want %s", step.action, step.digest, e.Operation, e.OpDigest, step.want)
		}
	}
}

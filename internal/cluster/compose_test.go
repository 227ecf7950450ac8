package cluster

import (
	"fmt"
	"testing"
)

func TestACleanupForgetsMovesAndAcceptsNoOtherImages(t *testing.T) {
	w, host := newWorld(t, "a", "b"), inc("a", 1, "b1")
	w.inFormat(FormatCompose)
	recorded := func() string {
		r := ProjectRecordOf(w.s, "web")
		return fmt.Sprintln(len(r.Images), r.Moved, r.Accepted)
	}
	cleanup := Command{Forget: &HistoryForget{Failcount: true, Requested: "root"}}
	w.rejected("no resource", Command{Project: &ProjectRecord{Resource: "other"}})
	w.ok(grant("web", GrantStarted, host), result(host, 1, "web", "start", CodeOK))
	w.ok(Command{Project: &ProjectRecord{Resource: "web"}})
	w.ok(Command{Project: &ProjectRecord{Resource: "web", Images: []ProjectImage{{Service: "app"}}, Moved: []string{"app"}}})
	w.restore()
	w.want("the later record", recorded(), "1 [app] false\n")
	w.ok(cleanup)
	w.want("after a cleanup while it serves", recorded(), "1 [] false\n")
	w.ok(result(host, 2, "web", "stop", CodeOK))
	w.ok(Command{Forget: &HistoryForget{Failcount: true}}, Command{Forget: &HistoryForget{Requested: "root"}})
	w.want("after an expiry and a probe", recorded(), "1 [] false\n")
	w.ok(cleanup)
	w.want("after a cleanup while it is down", recorded(), "1 [] false\n")
}

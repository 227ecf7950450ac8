package cluster

import "testing"

func TestOnlyTheCleanupOfAStoppedServiceAcceptsOtherStorage(t *testing.T) {
	w, host := newWorld(t, "a", "b"), inc("a", 1, "b1")
	w.inFormat(FormatStorage)
	recorded := func() string {
		r := StorageRecordOf(w.s, "web")
		return r.FileSystems[""] + "," + r.MountedTwice
	}
	cleanup := Command{Forget: &HistoryForget{Failcount: true, Requested: "root"}}
	w.rejected("no resource", Command{Storage: &StorageRecord{Resource: "other"}})
	w.ok(grant("web", GrantStarted, host), result(host, 1, "web", "start", CodeOK))
	w.ok(Command{Storage: &StorageRecord{Resource: "web", MountedTwice: "b"}})
	w.ok(Command{Storage: &StorageRecord{Resource: "web", FileSystems: map[string]string{"": "1"}}})
	w.restore()
	w.want("both records", recorded(), "1,b")
	w.ok(cleanup)
	w.want("after a cleanup while it serves", recorded(), "1,")
	w.ok(result(host, 2, "web", "stop", CodeOK))
	w.ok(Command{Forget: &HistoryForget{Failcount: true}}, Command{Forget: &HistoryForget{Requested: "root"}})
	w.want("after an expiry and a probe", recorded(), "1,")
	w.ok(cleanup)
	w.want("after a cleanup while it is down", recorded(), ",")
}

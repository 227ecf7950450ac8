package cluster

import "testing"

func TestOnlyTheLastHostOfAGuestRecordsItsDisks(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.inFormat(FormatGuestDisks)
	record := func(node string) Command {
		return Command{GuestDisks: &GuestDisksChange{GuestDisks{UUID: "u", Resource: "web", Disks: []GuestDisk{{Image: node}}}, node}}
	}
	for _, nodes := range [][2]string{{"a", "b"}, {"b", "a"}} {
		host := inc(nodes[0], 1, "b1")
		w.ok(grant("web", GrantStarted, host), result(host, 1, "web", "start", CodeOK))
		w.rejected("does not run", record(nodes[1]))
		w.ok(result(host, 2, "web", "stop", CodeOK), Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}}})
		w.ok(record(nodes[0]))
		w.rejected("does not run", record(nodes[1]))
	}
}

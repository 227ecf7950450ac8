package cluster

import "time"

// Causes of a SoftBan. 'ha explain' shows them, so they are terms of the manual.
const (
	BanUnprepared = "cannot-start"
	BanCrashLoop  = "crash loop"
	BanUnhealthy  = "failed check"
	BanDeclined   = "declined migration"
)

// SoftBan keeps a resource from starting on a node while another node can run it.
type SoftBan struct {
	Resource string `json:"resource"` // by its name in histories
	Node     string `json:"node"`
	Cause    string `json:"cause,omitempty"` // "": lifted
	// Weak: it only decides among the nodes that the other bans leave, and comes after them.
	Weak bool `json:"weak,omitempty"`

	Until     time.Time `json:"until,omitzero"`      // zero: as long as its cause lasts
	RestartAt time.Time `json:"restart_at,omitzero"` // even if lifted, it does not start there earlier
	MigrateAt time.Time `json:"migrate_at,omitzero"` // even if lifted, it does not migrate there earlier
}

// softBans returns them in the reverse of the order in which they are lifted: a node where a resource
// keeps crashing is a better last resort than one where it would not start.
func (s *State) softBans(now time.Time) (bans []SoftBan) {
	for i := range s.Members {
		for _, id := range s.Members[i].Unprepared() {
			bans = append(bans, SoftBan{Resource: id, Node: s.Members[i].Name, Cause: BanUnprepared})
		}
	}
	bans = append(bans, s.declineBans(now)...)
	var failed []SoftBan
	for _, l := range s.CrashLoops(now) {
		failed = append(failed, SoftBan{Resource: l.Resource, Node: l.Node, Cause: BanCrashLoop, Until: l.BannedUntil, RestartAt: l.RestartAt})
	}
	for _, b := range append(failed, s.unhealthyStarts(now)...) {
		if s.runsCutOff(ConfiguredID(b.Resource)) { // a node where it once failed is better than one that no client reaches
			b.Cause = ""
		}
		bans = append(bans, b)
	}
	return append(bans, s.failedSpareBans()...)
}

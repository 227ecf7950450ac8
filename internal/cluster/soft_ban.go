package cluster

import "time"

// Causes of a SoftBan. 'ha explain' shows them, so they are terms of the manual.
const (
	BanUnprepared = "cannot-start"
	BanCrashLoop  = "crash loop"
	BanUnhealthy  = "failed check"
	BanUnfit      = "unfit node"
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

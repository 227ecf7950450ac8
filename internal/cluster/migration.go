package cluster

// Migration is a live migration that has begun.
type Migration struct {
	Resource string `json:"resource"`
	Target   string `json:"target"`
}

// MigrationOf returns the nodes between which a resource may migrate now, or "" twice.
func (s *State) MigrationOf(resource string) (source, target string) {
	for _, g := range s.GrantsOf(resource) {
		if len(g.Holders) == 2 {
			return g.Holders[0].Node, g.Holders[1].Node
		}
	}
	return "", ""
}

// removesMigrating rejects a configuration that lacks a resource in the middle of a migration. The
// scheduler does not probe for removed resources, so it would stay on the target, unmanaged.
func (s *State) removesMigrating(next *Config) *Rejection {
	for _, g := range s.Grants {
		if len(g.Holders) == 2 && s.FormatInUse() >= FormatGuests && s.Config.FindResource(g.Resource) != nil && next.FindResource(g.Resource) == nil {
			return reject(RefusedConflict, "%s cannot be removed while it migrates from %s to %s; run 'ha wait', and try again", g.Resource, g.Holders[0].Node, g.Holders[1].Node)
		}
	}
	return nil
}

// MigratedTo returns the target if the newest result is a successful migrate_to, and otherwise "".
// h may be nil.
func (h *ResourceHistory) MigratedTo() string {
	if h == nil || !h.Active() || h.Newest().Operation != "migrate_to" || h.Newest().Failed() {
		return ""
	}
	return h.Newest().MigrateTarget
}

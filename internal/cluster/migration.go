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

package cluster

// NoChronicle is the refusal of all that needs the chronicle before format 5.
const NoChronicle = "some node has an older version of ha, which keeps no record of outages and drills: update it first"

// Needs returns the oldest format that has the command, and what to tell people who ask for
// it before that is in use.
func (c *Command) Needs() (format int, refusal string) {
	switch {
	case c.Called != nil, c.Node != nil && c.Node.Readmit, c.Fence != nil && !c.Fence.Begun.IsZero():
		return FormatSuspects, "some node runs an older version of ha: upgrade it first"
	case c.Drill != nil:
		return 5, NoChronicle
	case c.Access.OfSession():
		return 5, SessionsTooNew
	case c.Access != nil, c.Keys != nil:
		return 4, AccessTooNew
	case c.TicketAttribute != nil:
		return 4, "some node has an older version of ha, which keeps no attributes of tickets: update it"
	case c.Outbox != nil:
		return 4, "alerts are not sent before every node runs a version of ha that knows them: upgrade the others"
	case c.Config != nil && (c.Config.Deadline != nil || c.Config.Trial != nil):
		return 4, noDeadlines
	case c.Stop != nil:
		return 3, "some node has an older version of ha, which cannot stop the whole cluster: update it, or stop the daemons one after the other"
	}
	return 1, ""
}

const noDeadlines = "some node has an older version of ha, which would not keep a deadline: update it first"

// TooNew refuses a command that not every member can read. It must not get into the log: an
// older member stops at such an entry.
func (s *State) TooNew(c *Command) *Rejection {
	if format, refusal := c.Needs(); s.FormatInUse() < format {
		return reject(RefusedConflict, "%s", refusal)
	}
	return nil
}

package cluster

// commandKind is a row of commandTable. It describes one member of Command.
type commandKind struct {
	isSet        func(*Command) bool
	apply        func(*applier, *Command) *Rejection
	permission   permissionRule
	requirements []requirement
}

// declareCommand makes a row. The rule and the requirements are called only for a command that has
// the member, so they need not check it for nil.
func declareCommand[T any](
	member func(*Command) *T,
	apply func(*applier, *T) *Rejection,
	permission permissionRule,
	requirements ...requirement,
) commandKind {
	return commandKind{
		isSet:        func(c *Command) bool { return member(c) != nil },
		apply:        func(a *applier, c *Command) *Rejection { return apply(a, member(c)) },
		permission:   permission,
		requirements: requirements,
	}
}

// kindOf returns the row of a command, and how many members the command has. A valid command has one.
func kindOf(c *Command) (kind *commandKind, members int) {
	for i := range commandTable {
		if commandTable[i].isSet(c) {
			kind = &commandTable[i]
			members++
		}
	}
	return kind, members
}

// requirement is a format that must be in use before a command may enter the log.
type requirement struct {
	format  int
	refusal string              // the error for a cluster that uses an older format
	applies func(*Command) bool // nil if every command of the kind needs the format
}

// noRequirement is what the commands of the first release need.
var noRequirement = requirement{format: 1}

// since requires a format for every command of a kind.
func since(format int, refusal string) requirement {
	return requirement{format: format, refusal: refusal}
}

// when limits a requirement to the commands with a certain content.
func (r requirement) when(applies func(*Command) bool) requirement {
	r.applies = applies
	return r
}

// whenConfig limits a requirement to the changes whose new configuration uses a feature.
func (r requirement) whenConfig(uses func(*Config) bool) requirement {
	return r.when(func(c *Command) bool { return uses(&c.Config.Config) })
}

// needs returns the requirement with the highest format that applies to c. If several have that
// format, the first one supplies the refusal.
func (k *commandKind) needs(c *Command) requirement {
	highest := noRequirement
	for _, r := range k.requirements {
		if r.format <= highest.format {
			continue
		}
		if r.applies == nil || r.applies(c) {
			highest = r
		}
	}
	return highest
}

// check rejects a command with this requirement if the cluster still uses an older format.
func (r requirement) check(s *State) *Rejection {
	if s.FormatInUse() < r.format {
		return reject(RefusedConflict, "%s", r.refusal)
	}
	return nil
}

// requirementOf covers all members of c, because an older daemon cannot read a command with a new
// member even if that command is invalid.
func requirementOf(c *Command) requirement {
	highest := noRequirement
	for i := range commandTable {
		kind := &commandTable[i]
		if !kind.isSet(c) {
			continue
		}
		if r := kind.needs(c); r.format > highest.format {
			highest = r
		}
	}
	return highest
}

// Needs returns the oldest format that has the command with all of its content, and the error for a
// request that comes before that format is in use.
func (c *Command) Needs() (format int, refusal string) {
	r := requirementOf(c)
	return r.format, r.refusal
}

// TooNew refuses a command that not every member can read. It must not get into the log: an
// older member stops at such an entry.
func (s *State) TooNew(c *Command) *Rejection {
	return requirementOf(c).check(s)
}

// RequestPermission specifies when the leader proposes a command that a node has requested, for
// itself or for an administrator. Each value permits more than the previous one.
type RequestPermission int

const (
	// RequestNever is for the leader's own decisions.
	RequestNever RequestPermission = iota
	// RequestUnlessStopping is for changes that must wait while the whole cluster stops.
	RequestUnlessStopping
	// RequestAlways is for commands that are also needed while the cluster stops.
	RequestAlways
)

// permissionRule returns the permission for a command that the daemon from has requested.
type permissionRule func(c *Command, from Incarnation) RequestPermission

func leaderOnly(*Command, Incarnation) RequestPermission     { return RequestNever }
func unlessStopping(*Command, Incarnation) RequestPermission { return RequestUnlessStopping }
func anyRequest(*Command, Incarnation) RequestPermission     { return RequestAlways }

// PermissionFor returns when the daemon from may request a command. A command with several members
// gets the widest of their permissions, which is harmless because Apply rejects it.
func PermissionFor(c *Command, from Incarnation) RequestPermission {
	permission := RequestNever
	for i := range commandTable {
		if kind := &commandTable[i]; kind.isSet(c) {
			permission = max(permission, kind.permission(c, from))
		}
	}
	return permission
}

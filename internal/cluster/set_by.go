package cluster

// Ids of values that no file has set. They stay until they are ended in the same way,
// whatever files say of the rest (SAFETY.md#overrides).
const (
	ByHand  = "by-hand"  // an administrator, by a command
	ByAgent = "by-agent" // resource agents, which keep there what only they understand
)

// ByHandTag is the tag of constraints that no file has set: they stay in the same way.
const ByHandTag = "set-by-hand"

package cluster

// This is the only definition of a majority (SAFETY.md#one-log), so that the core, the status and the
// forecasts cannot disagree.

// Majority returns the smallest number of votes that is more than half of the voters.
func Majority(voters int) int { return voters/2 + 1 }

// IsMajority reports whether votes are a majority of the voters. No voters have no majority.
func IsMajority(votes, voters int) bool { return votes >= Majority(voters) }

// VotesMissing returns how many more votes a majority needs.
func VotesMissing(votes, voters int) int { return max(0, Majority(voters)-votes) }

// FailuresTolerated returns how many voters may fail while the others remain a majority.
func FailuresTolerated(voters int) int { return max(0, voters-Majority(voters)) }

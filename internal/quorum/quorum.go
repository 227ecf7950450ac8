// Package quorum counts votes (SAFETY.md 1). It is the only place that defines a majority, so that
// the core, status and forecasts cannot disagree.
package quorum

// Majority returns the smallest number of votes that is more than half of the voters.
func Majority(voters int) int { return voters/2 + 1 }

// Reached reports whether votes are a majority of the voters. No voters have no majority.
func Reached(votes, voters int) bool { return votes >= Majority(voters) }

// Missing returns how many more votes a majority needs.
func Missing(votes, voters int) int { return max(0, Majority(voters)-votes) }

// Tolerated returns how many voters may fail while the others remain a majority.
func Tolerated(voters int) int { return max(0, voters-Majority(voters)) }

// Package readiness says what would become of each service if something failed now, and for
// how long it would be away. It asks the scheduler that the cluster itself asks, and adds what
// that does not know: who keeps quorum, who can be fenced, and how long things have taken.
// Package report has the types of its results.
package readiness

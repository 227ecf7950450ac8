package cluster

// HoldsUp is for tests that import the scheduler, and so cannot be in this package.
var HoldsUp = (*State).holdsUp

package cluster

import "time"

// Above has the functions of the packages that import this one, so that a test can follow an entry
// through them. above_test.go fills it in.
var Above struct {
	Apply  func(*State, uint64, *Entry) (*State, []*Rejection) // with the history
	Config func(*State) *Config
	Status func(*State, time.Time) *Status
}

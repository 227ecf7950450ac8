// Package panics turns a panic in a pure function into an error. Every node computes the same from
// the same input, so an uncontained bug would end all daemons of a cluster.
package panics

import (
	"fmt"
	"runtime"
	"strings"
)

// Catch calls f, and returns its panic as an error.
func Catch(f func()) (err error) {
	defer Recover(&err)
	f()
	return nil
}

// Recover must be deferred. It ends a panic, and stores the cause and its place in the source in *err.
func Recover(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("internal error at %s: %v", origin(), cause)
	}
}

// origin returns the innermost function of this module on the stack of a panic.
func origin() string {
	var callers [64]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers[:])])
	for {
		frame, more := frames.Next()
		if name, ours := strings.CutPrefix(frame.Function, "linuxha/internal/"); ours || !more {
			return fmt.Sprintf("%s:%d", name, frame.Line)
		}
	}
}

package agent

import (
	"fmt"
	"time"

	"golang.org/x/sync/singleflight"

	"linuxha/internal/core/event"
)

// startFilePatience is well below a probe's timeout.
const startFilePatience = 5 * time.Second

// startFileReads keeps a hung file system from blocking more than one thread for each file.
var startFileReads singleflight.Group

// readStartFile reads a file that is usually on shared storage. Only a start waits long for it.
func readStartFile(op event.Operation, path string) (string, error) {
	limit := startFilePatience
	if op.Action == "start" {
		limit = max(limit, op.Timeout)
	}
	select {
	case read := <-startFileReads.DoChan(path, func() (any, error) { return ReadSecret(path) }):
		return read.Val.(string), read.Err
	case <-time.After(limit):
		return "", fmt.Errorf("the storage of %s is not responding", path)
	}
}

package agent

import (
	"fmt"
	"time"

	"golang.org/x/sync/singleflight"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// startFilePatience is well below a probe's timeout.
const startFilePatience = 5 * time.Second

// startFileReads keeps a hung file system from blocking more than one thread for each file.
var startFileReads singleflight.Group

// readParam reads a parameter's file. An agent's StartFile is usually on shared storage, which may
// hang, so only a start waits long for it.
func readParam(op event.Operation, p cluster.NVPair) (string, error) {
	path := p.File
	if p.Name != builtin.CapabilitiesOf(op.Agent).StartFile {
		return ReadSecret(path)
	}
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

package plugin

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// OperationOf returns an operation with a use's parameters, their files read.
func OperationOf(use cluster.AgentUse, action string) (op event.Operation, err error) {
	op = event.Operation{Name: use.Resource, Resource: use.Resource, Instance: use.Resource, Action: action, Agent: use.Agent, Params: use.Params}
	op.Params, err = ResolveParams(op)
	return op, err
}

// ResolveParams reads the parameters that are files. A stop goes on without those that
// cannot be read: it must not fail for lack of a password.
func ResolveParams(op event.Operation) ([]cluster.NVPair, error) {
	params := slices.Clone(op.Params)
	startFile := builtin.CapabilitiesOf(op.Agent).StartFile
	if op.Interval > 0 || slices.Contains([]string{"stop", "migrate_to", "migrate_from", "reload", "reload-agent"}, op.Action) {
		// It is not even opened, because its storage may hang.
		params = slices.DeleteFunc(params, func(p cluster.NVPair) bool { return p.File != "" && p.Name == startFile })
	}
	for i := 0; i < len(params); i++ {
		if params[i].File == "" {
			continue
		}
		content, err := ReadParam(op, params[i])
		if err == nil {
			params[i].Value, params[i].File = content, ""
			continue
		}
		// A container's file is the registry's password, and its image is normally there already.
		startsContainer := op.Action == "start" && op.Agent == cluster.ContainerAgent
		dispensable := params[i].Name == startFile && (op.Action == "monitor" || startsContainer)
		if op.Action != "stop" && !dispensable {
			return nil, fmt.Errorf("parameter %s of %s: %w", params[i].Name, op.Name, err)
		}
		params = slices.Delete(params, i, i+1)
		i--
	}
	return params, nil
}

// startFilePatience is well below a probe's timeout.
const startFilePatience = 5 * time.Second

// startFileReads keeps a hung file system from blocking more than one thread for each file.
var startFileReads singleflight.Group

// ReadParam reads a parameter's file. An agent's StartFile is usually on shared storage, which may
// hang, so only a start waits long for it.
func ReadParam(op event.Operation, p cluster.NVPair) (string, error) {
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

// maxSecret bounds the content of a file that stands for a value, in bytes.
const maxSecret = 32 << 10

// ReadSecret reads a file that stands for a value; a line end at its end does
// not count.
func ReadSecret(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxSecret+1))
	if err != nil {
		return "", err
	}
	if len(data) > maxSecret {
		return "", fmt.Errorf("%s holds more than %d bytes", path, maxSecret)
	}
	return strings.TrimSuffix(strings.TrimSuffix(string(data), "\n"), "\r"), nil
}

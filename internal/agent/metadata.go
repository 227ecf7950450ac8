package agent

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/fence"
	"linuxha/internal/agent/lsb"
	"linuxha/internal/agent/metadata"
	"linuxha/internal/agent/ocf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/spawn"
)

// metadataTimeout bounds how long an agent may take to tell about itself.
const metadataTimeout = 30 * time.Second

// metadataCache holds what agents told, until their programs change.
type metadataCache struct {
	mu    sync.Mutex
	known map[string]cachedMetadata // by path
}

type cachedMetadata struct {
	size     int64
	modified time.Time
	metadata *cluster.AgentMetadata
}

// of tells whether the program has not changed since.
func (c *cachedMetadata) of(program os.FileInfo) bool {
	return c.size == program.Size() && c.modified.Equal(program.ModTime())
}

// Metadata returns what an agent says of itself; it is shared, and read-only.
func (r *Runner) Metadata(ctx context.Context, agent cluster.Agent) (*cluster.AgentMetadata, error) {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	switch agent.Class {
	case "ha":
		if d := builtin.Describe(agent); d != nil {
			return &d.AgentMetadata, nil
		}
		return nil, fmt.Errorf("there is no built-in agent %s; there are ha:%s", agent, strings.Join(builtin.Types(), ", ha:"))
	case "systemd":
		return r.systemd.Metadata(ctx, agent)
	case "service":
		if r.isUnit(ctx, agent) {
			return r.systemd.Metadata(ctx, agent)
		}
	}
	path, read, err := r.metadataSource(agent)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("metadata of %s: %w", agent, err)
	}
	r.metadata.mu.Lock()
	cached, ok := r.metadata.known[path]
	r.metadata.mu.Unlock()
	if ok && cached.of(info) {
		return cached.metadata, nil
	}
	m, err := read(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("metadata of %s: %w", agent, err)
	}
	r.metadata.mu.Lock()
	defer r.metadata.mu.Unlock()
	if r.metadata.known == nil {
		r.metadata.known = make(map[string]cachedMetadata)
	}
	r.metadata.known[path] = cachedMetadata{info.Size(), info.ModTime(), m}
	return m, nil
}

// KnownMetadata returns the metadata that was last read from an agent's program, or nil. It runs nothing.
func (r *Runner) KnownMetadata(agent cluster.Agent) *cluster.AgentMetadata {
	r.metadata.mu.Lock()
	defer r.metadata.mu.Unlock()
	for _, cached := range r.metadata.known {
		if cached.metadata.Agent == agent {
			return cached.metadata
		}
	}
	return nil
}

// isUnit tells whether service:NAME is a systemd unit.
func (r *Runner) isUnit(ctx context.Context, agent cluster.Agent) bool {
	return r.mayBeUnit(agent) && r.systemd.Has(ctx, agent.Type)
}

// Learn reads the metadata of a configuration's agents ahead of time. A fencing is not to
// wait for it, since agents in Python take a good part of a second; nor is a start, which
// notes the parameters that can be reloaded. It returns at once; a revision that was
// learnt already costs nothing.
func (r *Runner) Learn(revision uint64, config *cluster.Config) {
	if r.learnt.Swap(revision) == revision {
		return
	}
	isOCF := func(a cluster.Agent) bool { return a.Class == "ocf" }
	for _, kind := range []func(cluster.Agent) bool{cluster.Agent.IsFence, isOCF} {
		go func() {
			for _, agent := range agentsOf(config.Resources, kind, agentsOf(config.Templates, kind, nil)) {
				if _, err := r.Metadata(context.Background(), agent); err != nil {
					r.o.Log.Debug("an agent gives no metadata", "error", err)
				}
			}
		}()
	}
}

func agentsOf(resources []cluster.Resource, kind func(cluster.Agent) bool, found []cluster.Agent) []cluster.Agent {
	for i := range resources {
		if a := resources[i].Agent; kind(a) && !slices.Contains(found, a) {
			found = append(found, a)
		}
		found = agentsOf(resources[i].Children, kind, found)
	}
	return found
}

// metadataSource returns an agent's program and how to get its metadata.
func (r *Runner) metadataSource(agent cluster.Agent) (path string, read func(context.Context, string) (*cluster.AgentMetadata, error), err error) {
	switch agent.Class {
	case "ocf":
		path, err = ocf.Path(r.o.OCFRoot, agent)
		read = func(ctx context.Context, path string) (*cluster.AgentMetadata, error) {
			job := spawn.Job{Args: []string{path, "meta-data"}}
			job.Env = append(r.environ(), "OCF_ROOT="+r.o.OCFRoot)
			return told(ctx, job, agent)
		}
	case "stonith":
		path, err = fence.Path(r.o.FencePath, agent)
		read = func(ctx context.Context, path string) (*cluster.AgentMetadata, error) {
			job := spawn.Job{Args: []string{path}}
			job.Env = append(r.environ(), "PCMK_service=pacemaker-fenced")
			job.Stdin = strings.NewReader("action=metadata\n")
			return told(ctx, job, agent)
		}
	case "lsb", "service":
		path, err = lsb.Path(r.o.InitDir, cluster.Agent{Class: "lsb", Type: agent.Type})
		read = func(_ context.Context, path string) (*cluster.AgentMetadata, error) {
			file, err := os.Open(path)
			if err != nil {
				return nil, err
			}
			defer file.Close()
			script, err := io.ReadAll(io.LimitReader(file, metadata.MaxSize))
			if err != nil {
				return nil, err
			}
			return lsb.Metadata(agent, script), nil
		}
	default:
		err = fmt.Errorf("there are no agents of class %q; there are ocf, systemd, lsb, service, stonith and ha", agent.Class)
	}
	return path, read, err
}

// told runs a program that prints metadata. What it prints counts, not how it exits.
func told(ctx context.Context, job spawn.Job, agent cluster.Agent) (*cluster.AgentMetadata, error) {
	out := &spawn.Head{Limit: metadata.MaxSize + 1} // so that Parse reports the excess
	job.Stdout = out
	err := spawn.Run(ctx, job)
	m, bad := metadata.Parse(agent, []byte(out.String()))
	if bad != nil && err != nil {
		return nil, err
	}
	return m, bad
}

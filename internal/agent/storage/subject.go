package storage

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// subject is an exclusive primitive that has, or may have, storage.
type subject struct {
	Resource string
	Node     string   // on which it is inspected
	Mount    *Mount   // that it mounts
	Data     []string // its declared directories
	Left     []string // those that are declared to stay behind
	Volumes  []string // of a container: the other paths on the host to which it may write
	After    []string // the mount resources that start before it
	User     string   // its parameter of that name
	// Provided: an earlier resource may provide its device or its directories, as for DRBD, LVM and ZFS.
	Provided bool
	Banned   bool // from this node
	// IsProject: it is a Compose project, whose files belong to the users of its images and not of the host.
	IsProject bool

	use config.Use
}

func (s *subject) hasDisk() bool { return s.Mount != nil && s.Mount.isDisk() }

func (s *subject) hasData() bool { return s.Data != nil || s.Volumes != nil }

func (s *subject) usesStorage() bool { return s.Mount != nil || s.hasData() || s.After != nil }

// mayHaveLocalData reports whether it is a unit, which may write outside of its declared directories.
func (s *subject) mayHaveLocalData() bool {
	return s.use.Agent.MayBeUnit() && s.Mount == nil
}

// layout is the storage of one configuration.
type layout struct {
	revision uint64
	subjects []subject
	index    map[string]int // of subjects, by resource
	mounts   []Mount
}

// taskOf adds a container's paths to the layout's subject, because its image may arrive at any time.
func (i *Inspector) taskOf(ctx context.Context, state *cluster.State, id string) (t task, found bool) {
	l := i.layoutOf(ctx, state)
	t = task{subject: subject{Resource: id}, Mounts: l.mounts, Record: cluster.StorageRecordOf(state, id)}
	n, found := l.index[id]
	if found {
		t.subject = l.subjects[n]
	}
	if t.use.Agent == cluster.ContainerAgent {
		t.Volumes = t.containerData(i.host.ImageVolumes(ctx, t.use.AgentUse))
	}
	if t.IsProject {
		t.Volumes = t.undeclared(cluster.ProjectRecordOf(state, id).Data)
	}
	return t, found
}

func param(params []cluster.NVPair, name string) string {
	return cluster.Value([]cluster.AttrSet{{Pairs: params}}, name)
}

// mountOf returns nil for a resource that is not known to mount anything.
func (i *Inspector) mountOf(ctx context.Context, id string, agent cluster.Agent, params []cluster.NVPair) *Mount {
	if !cluster.IsMountAgent(agent) {
		return nil
	}
	force := param(params, "force_unmount")
	m := &Mount{
		Resource: id, Device: param(params, "device"), Directory: param(params, "directory"),
		Type: param(params, "fstype"), Options: param(params, "options"),
		Force:   force == "" || force == "safe" || force == "move" || settings.IsTrue(force),
		Builtin: agent == cluster.MountAgent,
	}
	if agent.MayBeUnit() {
		u := i.footprint(ctx, agent)
		m = &Mount{Resource: id, Device: u.What, Directory: u.Where, Type: u.Type, Options: u.Options, Unit: agent.Type}
	}
	if !filepath.IsAbs(m.Directory) {
		return nil
	}
	return m
}

func (i *Inspector) layoutOf(ctx context.Context, state *cluster.State) *layout {
	if l := i.layout.Load(); l != nil && l.revision == state.Revision {
		return l
	}
	l, complete := &layout{revision: state.Revision, index: map[string]int{}}, true
	uses := config.Uses(&state.Config)
	hasMounts := slices.ContainsFunc(uses, func(u config.Use) bool { return cluster.IsMountAgent(u.Agent) })
	for _, use := range uses {
		s := subject{Resource: use.Resource, Node: i.host.Node, use: use, Mount: i.mountOf(ctx, use.Resource, use.Agent, use.Params)}
		s.User, _, _ = strings.Cut(param(use.Params, "user"), ":")
		if s.Mount != nil {
			l.mounts = append(l.mounts, *s.Mount)
		}
		if use.Agent.MayBeUnit() && cluster.IsMountAgent(use.Agent) && (s.Mount == nil || s.Mount.Device == "") {
			complete = false // systemd may know more next time
		}
		if !cluster.InspectsStorage(state, use.Resource) {
			continue
		}
		s.Data, s.Left = cluster.DataDirectories(state, use.Resource), cluster.LeftBehind(state, use.Resource)
		s.IsProject = use.Agent == cluster.ComposeAgent
		mayHaveData := use.Agent.MayBeUnit() || use.Agent == cluster.ContainerAgent || s.IsProject
		usesStorage := s.Mount != nil || s.hasData() || mayHaveData
		mayOwnMountedFiles := hasMounts && s.User != ""
		if usesStorage || mayOwnMountedFiles {
			s.findProviders(&state.Config)
			s.Banned = !use.MayRun(i.host.Node)
			l.index[s.Resource] = len(l.subjects)
			l.subjects = append(l.subjects, s)
		}
	}
	if complete {
		i.layout.Store(l)
	}
	return l
}

func (s *subject) findProviders(cfg *cluster.Config) {
	providers, _ := config.Prerequisites(cfg, s.Resource)
	byScript := false
	for _, id := range providers {
		var agent cluster.Agent
		hasOwnData := false
		if r := cfg.FindResource(id); r != nil {
			agent, _ = cfg.ParamsOf(r)
			hasOwnData = strings.Contains(cluster.Value(r.Meta, settings.Data.Name), "/")
		}
		switch {
		case cluster.IsMountAgent(agent):
			s.After = append(s.After, id)
		case cluster.IsAddressAgent(agent):
		case hasOwnData: // an application only uses storage
		default:
			s.Provided = true
			byScript = byScript || !agent.MayBeUnit() && !agent.IsBuiltin()
		}
	}
	if s.Mount == nil { // the sockets before a service provide no directory, nor does the DRBD below its mount
		s.Provided = byScript && s.After == nil
	}
}

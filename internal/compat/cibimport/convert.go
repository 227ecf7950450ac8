// Package cibimport prepares a CIB for config.Adopt. Adopt keeps what Pacemaker's scheduler does with a
// configuration. This package keeps, or reports, what its fencer, its executor, Corosync and sbd do.
package cibimport

import (
	"fmt"
	"io/fs"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cibimport/guests"
	"linuxha/internal/compat/cibimport/sbd"
	"linuxha/internal/compat/corosync"
	"linuxha/internal/config"
)

// Options are the files beside the CIB, and a second result. Each may be nil.
type Options struct {
	SBD      *sbd.Settings
	Corosync *corosync.Settings
	Root     fs.FS // a node's files, for the scripts that the CIB names
	// Disabled receives the fence devices that are removed because Pacemaker does not use them.
	Disabled *cluster.Config
}

type converter struct {
	cfg     *cluster.Config
	remarks []config.Remark
}

func (c *converter) remark(kind config.RemarkKind, at, format string, args ...any) {
	c.remarks = append(c.remarks, config.Remark{Kind: kind, At: at, Text: fmt.Sprintf(format, args...)})
}

// CIB edits a configuration that was read from a CIB.
func CIB(cfg *cluster.Config, status *cluster.Status, o Options) []config.Remark {
	c := &converter{cfg: cfg}
	c.resolveParams()
	c.disabledDevices(o.Disabled)
	c.remarks = slices.Concat(c.remarks, sbd.Convert(cfg, o.SBD), guests.Convert(cfg, status))
	c.detection(o.Corosync)
	c.quorumPolicy()
	c.crashLoops()
	options := cfg.At(time.Time{})
	for _, path := range c.primitives() {
		c.secrets(path)
		if c.agent(path).IsFence() {
			c.device(path)
		} else {
			c.requirement(path, options)
			c.oldSoftware(path)
		}
	}
	for _, a := range cfg.Alerts {
		c.remark(config.Differs, "alert "+a.ID, "its script runs once, on the leader, and not on each node; if it acts on its own host, it must check CRM_alert_node")
	}
	c.calls(o.Root)
	c.status(status)
	return c.remarks
}

// path is a primitive after the group and clone that contain it.
type path []*cluster.Resource

func (p path) primitive() *cluster.Resource { return p[len(p)-1] }

func (c *converter) primitives() (paths []path) {
	c.cfg.EachPath(func(p []*cluster.Resource) {
		if path(p).primitive().Kind == cluster.Primitive {
			paths = append(paths, slices.Clone(p))
		}
	})
	return paths
}

func (c *converter) agent(p path) cluster.Agent {
	agent, _ := c.cfg.ParamsOf(p.primitive())
	return agent
}

func (c *converter) title(p path) string {
	if c.agent(p).IsFence() {
		return "fence_device " + p.primitive().ID
	}
	return "resource " + p.primitive().ID
}

// sources returns the resources of a path, and the template of its primitive.
func (c *converter) sources(p path) []*cluster.Resource {
	if i := slices.IndexFunc(c.cfg.Templates, func(t cluster.Resource) bool { return t.ID == p.primitive().Template }); i >= 0 {
		return append(slices.Clone(p), &c.cfg.Templates[i])
	}
	return p
}

func (c *converter) nodes() (names []string) {
	for _, n := range c.cfg.Nodes {
		if n.Kind == cluster.NodeCluster && !n.NoVote {
			names = append(names, n.Name)
		}
	}
	return names
}

func (c *converter) detection(file *corosync.Settings) {
	if file != nil {
		c.remarks = append(c.remarks, file.Convert(c.cfg)...)
	} else if cluster.Value(c.cfg.Options, settings.Infrastructure.Name) == "corosync" {
		c.remark(config.Differs, "cluster", "Corosync's token timeout and quorum settings are not in the CIB, so a host that pauses for a few seconds is fenced; "+
			"import again with --corosync /etc/corosync/corosync.conf")
	}
}

func (c *converter) quorumPolicy() {
	switch policy := c.cfg.At(time.Time{}).Cluster().NoQuorum; {
	case policy == settings.QuorumIgnore && len(c.nodes()) > 2: // of two nodes, one gets quorum by fencing the other
		c.remark(config.Differs, "cluster", "with no-quorum-policy=ignore, a minority keeps its services running, but no longer fences or starts anything until 'ha quorum force'")
	case policy == settings.QuorumIgnore && len(c.nodes()) == 2:
		c.remark(config.Differs, "cluster", "with no-quorum-policy=ignore, a node that boots alone after a power cut starts the services; "+
			"under ha it waits for the other node or for 'ha quorum force', unless you add a tie-breaker")
	case policy == settings.QuorumDemote:
		c.remark(config.Differs, "cluster", "with no-quorum-policy=demote, Pacemaker stops the resources that are not promotable, and ha leaves them running; to stop all, use stop")
	}
}

// crashLoops writes Pacemaker's default below all other defaults.
func (c *converter) crashLoops() {
	option := settings.MigrationThreshold
	unconditional := slices.DeleteFunc(slices.Clone(c.cfg.ResourceDefaults), func(s cluster.AttrSet) bool { return s.Rule != nil })
	if settings.Says(unconditional, option.Name) {
		return
	}
	c.cfg.ResourceDefaults = append(c.cfg.ResourceDefaults, cluster.AttrSet{ID: "pacemaker-threshold", Score: -settings.Infinity, Pairs: []cluster.NVPair{option.As(cluster.Infinity)}})
	c.remark(config.SpelledOut, "defaults", "migration_threshold = infinity as in Pacemaker; remove it to move a resource that keeps crashing")
}

func (c *converter) requirement(p path, options *cluster.Evaluation) {
	switch o := options.Resource(p); {
	case o.Requires == settings.RequireNothing:
		c.remark(config.Differs, c.title(p), "despite requires=nothing it starts only with quorum; a clone with stateless = true needs none")
	case o.Requires == settings.RequireQuorum && options.Cluster().Fencing && (p[0].Kind != cluster.Clone || o.Promotable || o.Unique):
		c.remark(config.Differs, c.title(p), "despite requires=quorum it is recovered from a lost node only after that node is fenced")
	}
}

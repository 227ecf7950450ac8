package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// Catalog knows the agents of this host. It needs no daemon, and writes nothing.
type Catalog struct{ runner *Runner }

// OpenCatalog looks where a Runner does by default.
func OpenCatalog() *Catalog {
	r := &Runner{}
	r.o.places()
	r.systemd = systemd.New(systemd.Options{})
	return &Catalog{r}
}

// Close ends the connection to systemd.
func (c *Catalog) Close() { c.runner.systemd.Close() }

// List returns the agents that are installed, by class and name. None of them is run.
func (c *Catalog) List(ctx context.Context) (out []cluster.Agent) {
	o := &c.runner.o
	for _, d := range builtin.All() {
		out = append(out, d.Agent)
	}
	programs := func(agent cluster.Agent, dir, prefix string) {
		for _, agent.Type = range filesOf(dir, prefix) {
			if _, _, err := c.runner.metadataSource(agent); err == nil && !slices.Contains(out, agent) {
				out = append(out, agent)
			}
		}
	}
	root := filepath.Join(o.OCFRoot, "resource.d")
	providers, _ := os.ReadDir(root) // then none is installed
	for _, p := range providers {
		programs(cluster.Agent{Class: "ocf", Provider: p.Name()}, filepath.Join(root, p.Name()), "")
	}
	for _, dir := range o.FencePath {
		programs(cluster.Agent{Class: "stonith"}, dir, "fence_")
	}
	for _, unit := range slices.Sorted(slices.Values(c.runner.systemd.Units(ctx))) {
		if name, ok := strings.CutSuffix(unit, ".service"); ok {
			out = append(out, cluster.Agent{Class: "systemd", Type: name})
		}
	}
	programs(cluster.Agent{Class: "lsb"}, o.InitDir, "")
	return out
}

// Metadata returns what an agent says of itself. The error names a similar one, if there is any.
func (c *Catalog) Metadata(ctx context.Context, agent cluster.Agent) (*cluster.AgentMetadata, error) {
	m, err := c.runner.Metadata(ctx, agent)
	if err != nil {
		if hint := c.runner.meant(ctx, agent); hint != "" {
			err = fmt.Errorf("%w; %s", err, hint)
		}
	}
	return m, err
}

package cli

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
	"linuxha/internal/view/redact"
)

// reportTime is how long each part of a report may take.
const reportTime = 20 * time.Second

func newReport() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "report [FILE]",
		Short: "Collect diagnostics for a support request, without secrets",
		Long: `Write a tar.gz with the status, events, configuration and its history, links and fencing history.
For each node it includes its own view, system information, the last 4 MiB of its log, and the last
200 journal lines of up to 20 units, failed ones first. Neither ssh nor quorum is needed. Without a
daemon, only this host's files are collected.

Keys are never read. Everything that is hidden from viewers is redacted, also in logs: parameters
and attributes that might hold a secret, alert recipients, join tokens, and values after words like
"password=". Names, addresses and unrecognized secrets remain, so review the files before you share
them.

The exit code is 3 if the report was written but is incomplete.`,
		Example: "  ha report\n  ha report --last 2h /tmp/failover.tar.gz",
		Args:    cobra.MaximumNArgs(1),
	}
	o := addOutputFile(cmd)
	last := addPeriod(cmd, "last", "period of events and journal entries to include (default 7d)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := needAdmin(cmd.Context()); err != nil {
			return err
		}
		r := &supportReport{files: map[string]string{}, values: map[string]any{}, configs: map[string]*cluster.Config{}, since: time.Now().Add(-cmp.Or(*last, 7*24*time.Hour))}
		r.collect(cmd.Context(), cmd.ErrOrStderr())
		name := stamped("ha-report")
		data, err := r.archive(cmd.Context(), name)
		if err == nil {
			err = o.write(args, name+".tar.gz", data, fmt.Sprintf("%d files, %d KiB; review them before you share them", len(r.files), len(data)>>10+1), r.missing)
		}
		if err == nil && len(r.missing) > 0 {
			err = &ExitError{Code: ExitTrouble}
		}
		return err
	}
	return cmd
}

// supportReport gathers what it can: it is wanted most when the cluster answers least.
type supportReport struct {
	since   time.Time
	state   *cluster.State             // nil if the daemon does not answer
	configs map[string]*cluster.Config // by file name
	values  map[string]any             // by the name of their JSON file

	mu      sync.Mutex // guards what follows while nodes are asked
	files   map[string]string
	missing []string
}

// got tells whether there is no error, and otherwise notes what is missing.
func (r *supportReport) got(what string, err error) bool {
	if err != nil {
		r.missing = append(r.missing, fmt.Sprintf("the report lacks %s: %v", what, err))
		r.files["missing.txt"] = strings.Join(r.missing, "\n") + "\n"
	}
	return err == nil
}

func (r *supportReport) addJSON(name string, v any, err error) {
	if r.got(name, err) {
		r.values[name] = v
	}
}

// filter returns the filter for the secrets of all that was collected.
func (r *supportReport) filter(ctx context.Context, catalog *agent.Catalog) *redact.Filter {
	known := map[cluster.Agent]*cluster.AgentMetadata{}
	sources := []any{r.state}
	for _, cfg := range r.configs {
		sources = append(sources, cfg)
	}
	return redact.New(func(a cluster.Agent) *cluster.AgentMetadata {
		if _, asked := known[a]; !asked {
			known[a], _ = catalog.Metadata(ctx, a) // without it, all of the agent's parameters are hidden
		}
		return known[a]
	}, sources...)
}

func (r *supportReport) addHost(node string, files map[string]string) {
	for name, text := range files {
		r.files[path.Join("nodes", path.Base(node), path.Base(name))] = text
	}
}

func (r *supportReport) collect(ctx context.Context, progress io.Writer) {
	s, err := connect().Status(ctx)
	if !r.got("the daemon's data", err) || len(s.Nodes) == 0 && !r.got("the other nodes", errors.New("this one has no state")) {
		root := daemon.Root(rootDir)
		r.addHost(daemon.DefaultNode(), daemon.HostFiles(ctx, root, Version, r.since))
		if doc, err := readConfig(root.Configuration(), variableFlags{}); r.got("the configuration", err) {
			r.configs["cluster.hcl"] = doc.Config
		}
		return
	}
	fmt.Fprintf(progress, "querying %d nodes\n", len(s.Nodes))
	var text strings.Builder
	printStatus(&text, style{}, s)
	r.files["status.txt"] = text.String()
	if state, err := connect().State(ctx); r.got("the configuration and the events", err) {
		r.state, r.configs["cluster.hcl"] = state, &state.Config
		r.addJSON("fencings.json", append([]cluster.Fencing{}, state.Fencings...), nil)
		r.addJSON("events.json", slices.DeleteFunc(state.Events, func(e cluster.Event) bool { return e.Time.Before(r.since) }), nil)
		if p, err := connect().Plan(ctx, &state.Config); r.got("the plan", err) {
			r.addJSON("plan.json", map[string]any{"actions": p.Actions, "reasons": p.Plan.Reasons, "remarks": p.Remarks}, nil)
		}
	}
	kept, err := connect().History(ctx)
	r.addJSON("history.json", kept, err)
	for _, f := range kept { // all of them: an old secret may stand in an old line of a log
		if doc, _, err := readRevision(ctx, fmt.Sprint(f.Revision)); r.got(fmt.Sprint("revision ", f.Revision), err) {
			r.configs[fmt.Sprintf("history/%d.hcl", f.Revision)] = doc.Config
		}
	}
	ctx, cancel := context.WithTimeout(ctx, reportTime)
	defer cancel()
	hosts := make([]client.HostView, len(s.Nodes))
	var asking sync.WaitGroup
	for i, n := range s.Nodes {
		asking.Go(func() {
			v, err := connect().AskHost(ctx, n.Name, client.HostQuestion{Since: r.since})
			r.mu.Lock()
			defer r.mu.Unlock()
			if !r.got("the files of "+n.Name, err) {
				v = &client.HostView{Node: n.Name, Addresses: n.Addresses, Error: &client.Refusal{}}
			}
			hosts[i] = *v
			r.addHost(n.Name, v.Files)
		})
	}
	asking.Wait()
	r.addJSON("links.json", linkEnds(hosts), nil)
}

// archive packs the files into a directory, and hides the secrets in each.
func (r *supportReport) archive(ctx context.Context, dir string) ([]byte, error) {
	var data bytes.Buffer
	packed := gzip.NewWriter(&data)
	files := tar.NewWriter(packed)
	catalog := agent.OpenCatalog()
	defer catalog.Close()
	filter := r.filter(ctx, catalog)
	for name, cfg := range r.configs {
		r.files[name] = string(config.Format(redact.Copy(filter, cfg)))
	}
	for name, v := range r.values {
		var text strings.Builder
		if r.got(name, printJSON(&text, redact.Copy(filter, v))) {
			r.files[name] = text.String()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.files)) {
		text := filter.Text(r.files[name])
		if err := files.WriteHeader(&tar.Header{Name: dir + "/" + name, Mode: 0o600, Size: int64(len(text)), ModTime: time.Now().Truncate(time.Second)}); err != nil {
			return nil, err
		}
		if _, err := io.WriteString(files, text); err != nil {
			return nil, err
		}
	}
	err := errors.Join(files.Close(), packed.Close())
	return data.Bytes(), err
}

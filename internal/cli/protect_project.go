package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// This file has the steps that 'ha protect' adds for a Compose project.

// pullTime is how long the command waits for the spares to get the images.
const pullTime = 30 * time.Minute

// withDirectories replaces each argument that is a path by the directory of its project. No unit's name has a slash.
func withDirectories(args []string) ([]string, error) {
	args = slices.Clone(args)
	for i, arg := range args {
		isComposeFile := slices.Contains([]string{".yml", ".yaml"}, filepath.Ext(arg))
		if !strings.Contains(arg, "/") && arg != "." && !isComposeFile {
			continue
		}
		directory, err := filepath.Abs(arg)
		if err != nil {
			return nil, err
		}
		if info, err := os.Stat(directory); err == nil && !info.IsDir() {
			directory = filepath.Dir(directory)
		}
		args[i] = directory
	}
	return args, nil
}

// findProject is findUnits for a project.
func findProject(cmd *cobra.Command, directory string, cfg *cluster.Config) (protect.Unit, error) {
	u := protect.Unit{Name: directory}
	if _, err := awaitAllOnline(cmd, cluster.FormatCompose); err != nil {
		return u, err
	}
	hosts, err := protectHosts(cmd, true)
	if err != nil {
		return u, err
	}
	if u.Hosts, err = askHosts(cmd.Context(), hosts, client.UnitQuestion{Name: directory, FindData: true}); err != nil {
		return u, err
	}
	return protect.FindProject(u, cfg)
}

// moveVolumes precedes the change of the configuration, whose resource expects the links.
func (o *proposal) moveVolumes(ctx context.Context, u protect.Unit, move client.VolumeMove) error {
	if move.Job = rand.Text(); move.To != "" {
		fmt.Fprintf(o.progress(), "Stopping %s to copy its volumes.\n", u.Alias)
	}
	for {
		facts, err := askUnit(ctx, u.Active()[0].Name, client.UnitQuestion{Name: u.Name, Move: &move})
		if err != nil || !facts.Project.Busy {
			return err
		}
		if !cadence.Sleep(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// pushFiles gives the spares the files of a new project.
func (o *proposal) pushFiles(set string) error {
	var failure error
	_, err := waitFor(o.cmd, verifyTime, func(ctx context.Context) ([]string, error) {
		if _, failure = filesPlan(ctx, client.FilesRequest{Action: client.FilesPush, Set: set, Force: true}); failure != nil {
			return []string{"the push of its files"}, nil // A node may not have the block yet.
		}
		return nil, nil
	})
	if err != nil {
		return fmt.Errorf("%w: %v; run 'ha files push %s'", err, failure, set)
	}
	return nil
}

// awaitImages waits for the first attempt of each node to pull them. The outcome shows any that has failed.
func (o *proposal) awaitImages(u protect.Unit, p *protect.Proposal) {
	waitFor(o.cmd, pullTime, func(ctx context.Context) (waits []string, err error) {
		state, err := connect().State(ctx)
		if err != nil || p.Judge(state).Failed {
			return nil, err
		}
		hosts, err := askHosts(ctx, u.Hosts, client.UnitQuestion{Name: u.Name})
		for _, h := range hosts {
			if h.Project.Busy {
				waits = append(waits, h.Name+" to have the images")
			}
		}
		return waits, err
	})
}

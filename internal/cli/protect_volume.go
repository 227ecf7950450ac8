package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/config"
)

// This file has the steps that 'ha protect --disk' adds.

// firstSyncTime is how long the command waits for the second copy.
const firstSyncTime = 7 * 24 * time.Hour

// findDisks returns the disks that the values of --disk name, under their stable paths.
func findDisks(ctx context.Context, values []string, hosts []protect.Host) ([]client.VolumeDisk, error) {
	disks, err := protect.AssignDisks(values, hosts)
	if err != nil {
		return nil, usage("%w", err)
	}
	for i, disk := range disks {
		if disks[i], err = describeDisk(ctx, disk); err != nil {
			return nil, err
		}
	}
	return disks, nil
}

func isCreated(state *cluster.State, id string) bool {
	return cluster.IsVolume(state, id) && volume.Exists(cluster.VolumeRecord(state, id))
}

// checkMove makes every check that can precede the first change, and describes the move.
func (o *proposal) checkMove(r protect.Request, p *protect.Proposal, units []protect.Unit, edited *cluster.Config) error {
	const name = "the new configuration"
	ctx := o.cmd.Context()
	final, err := config.Parse(config.Source{Name: "the running configuration", Text: config.Format(edited)}, config.Source{Name: name, Text: []byte(p.Text)})
	if err == nil {
		p.Move.Enter(final)
		_, err = config.Parse(config.Source{Name: name, Text: config.Format(final)})
	}
	if err != nil {
		return unusable(name, err)
	}
	state, err := connect().State(ctx)
	if err != nil {
		return err
	}
	var blank []client.VolumeDisk
	data := &client.VolumeData{Directories: p.Present(p.Move.Directories)}
	if !isCreated(state, p.Volume) {
		creation := client.VolumeRequest{ID: p.Volume, Do: client.VolumeCreate, Disks: r.Disks, Link: r.Link, Encryption: r.Encryption, DryRun: true}
		answer, err := askVolume(ctx, p.Move.Node, creation)
		if err != nil {
			return err
		}
		blank, data.Size = r.Disks, answer.Size
	} else if err := o.awaitMounted(p.Move); err != nil {
		return err
	}
	for _, u := range units {
		h := u.Active()[0]
		data.Units = slices.Concat(data.Units, []string{u.Name}, h.Parts, h.Triggers)
	}
	withAccounts := r.Disks
	if units[0].IsProject() {
		withAccounts = nil // The users of a container are those of its image.
		for _, id := range units[0].Active()[0].Project.Containers {
			data.Units = append(data.Units, id, "docker-"+id+".scope") // These name its cgroup, by either driver.
		}
	}
	answer, err := askVolume(ctx, p.Move.Node, client.VolumeRequest{ID: p.Volume, Do: client.VolumeCopyIn, Disks: withAccounts, Data: data, DryRun: true})
	if err != nil {
		return err
	}
	p.DescribeMove(blank, answer.Progress.Total)
	return nil
}

// moveToVolume continues when the configuration has the service and the volume.
func (o *proposal) moveToVolume(r protect.Request, move *protect.Move) error {
	ctx := o.cmd.Context()
	unfinished := func(err error) error {
		return fmt.Errorf("%w\n%s still runs on %s, and cannot fail over; repeat this command to continue, or undo it with 'ha unprotect %[2]s'", err, r.Unit, move.Node)
	}
	state, err := connect().State(ctx)
	if err != nil {
		return unfinished(err)
	}
	if !isCreated(state, move.Volume) {
		fmt.Fprintln(o.progress(), "Formatting the disks.")
		if _, err := askVolume(ctx, move.Node, client.VolumeRequest{ID: move.Volume, Do: client.VolumeCreate, Disks: r.Disks}); err != nil {
			return unfinished(err)
		}
	}
	if err := o.awaitMounted(move); err != nil {
		return unfinished(err)
	}
	if err := o.moveData(move, client.VolumeCopyIn, move.Stop, move.Enter); err != nil {
		return err
	}
	if _, err := waitFor(o.cmd, protectTime, pendingWork()); err != nil {
		return err
	}
	if !isRunning(ctx, move) {
		return fmt.Errorf("%s has not started on its volume; 'ha explain %[1]s' shows why", r.Unit)
	}
	fmt.Fprintf(o.progress(), "%s runs again. If you interrupt this command now, the cluster completes the mirror by itself.\n", r.Unit)
	return nil
}

// awaitSoftdog waits until the new watchdogs count as fencing.
func (o *proposal) awaitSoftdog() error {
	_, err := waitFor(o.cmd, time.Minute, func(ctx context.Context) (waits []string, err error) {
		forecast, err := connect().Readiness(ctx, false)
		if err != nil {
			return nil, err
		}
		state, err := connect().State(ctx)
		if err != nil {
			return nil, err
		}
		for _, f := range forecast.Fencing {
			if m := state.Member(f.Node); m != nil && !state.IsWitness(m) && !f.Works {
				waits = append(waits, fmt.Sprintf("the watchdog of %s (%s)", f.Node, f.Why))
			}
		}
		return waits, nil
	})
	return err
}

package cli

import (
	"fmt"

	"linuxha/client"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

// leaveVolumes copies the data of some units from their volumes to the serving node, and removes the volumes
// from the configuration. It returns false after a dry run that has found a volume.
func (o *proposal) leaveVolumes(names []string) (proceed bool, err error) {
	for _, name := range names {
		if err := o.resumeInterrupted(name); err != nil {
			return false, err
		}
	}
	moves, err := o.planMovesBack(names)
	if err != nil {
		return false, fmt.Errorf("nothing was changed: %w", err)
	}
	if moves == nil || *o.dryRun {
		return moves == nil, nil
	}
	if err := o.ask("continue?"); err != nil {
		return false, err
	}
	// That question and the check of --base have covered the removal of the units too.
	*o.yes, o.cmd.Flag("base").Changed = true, false
	for _, move := range moves {
		if err := o.leaveVolume(move); err != nil {
			return false, err
		}
	}
	_, err = waitFor(o.cmd, protectTime, pendingWork())
	return err == nil, err
}

// planMovesBack makes the checks of the whole command, and shows what it will do.
func (o *proposal) planMovesBack(names []string) ([]*protect.Move, error) {
	running, err := wholeConfig(o.cmd.Context())
	if err != nil {
		return nil, err
	}
	cfg, err := editableCopy(running)
	if err != nil {
		return nil, err
	}
	units := unitsNamed(cfg, names)
	moves, err := protect.MovesBack(cfg, units)
	if err != nil || moves == nil {
		return nil, err
	}
	if err := o.checkBase(running); err != nil {
		return nil, err
	}
	for _, move := range moves {
		if move.Directories != nil && move.IsStopped(&running.Config) {
			return nil, fmt.Errorf("%s is stopped, and would be started on the copy of its data; first run 'ha resource start %s'", move.Unit, move.Service)
		}
		move.Leave(cfg)
	}
	removal, err := protect.Remove(cfg, units...)
	if err != nil {
		return nil, err
	}
	h := &handover{units: units, mounts: removal.Mounts, active: map[string][]string{}}
	if err := h.inspect(o.cmd, removal); err != nil {
		return nil, err
	}
	var lines []string
	for _, move := range moves {
		described, err := o.checkMoveBack(move)
		if err != nil {
			return nil, err
		}
		lines = append(lines, described...)
	}
	for _, line := range lines {
		fmt.Fprintln(o.progress(), line)
	}
	printLosses(o.progress(), removal)
	return moves, nil
}

// checkMoveBack sets the node of a move, and returns the sentences that describe it.
func (o *proposal) checkMoveBack(move *protect.Move) ([]string, error) {
	removed := fmt.Sprintf("The volume %s leaves the configuration. Its disks are not erased.", move.Volume)
	if move.Directories == nil {
		return []string{removed}, nil
	}
	v, err := servedVolume(o.cmd.Context(), move.Volume)
	if err != nil {
		return nil, err
	}
	move.Node = v.Primary
	data := &client.VolumeData{Directories: move.Directories}
	answer, err := askVolume(o.cmd.Context(), move.Node, client.VolumeRequest{ID: move.Volume, Do: client.VolumeCopyOut, Data: data, DryRun: true})
	if err != nil {
		return nil, err
	}
	elsewhere := "On the other nodes, a drop-in keeps the units from starting without that data."
	if move.IsProject {
		elsewhere = "Do not start the project on any other node, which lacks that data."
	}
	return []string{
		move.Describe(answer.Progress.Total),
		fmt.Sprintf("%s will then have %s on its own disk. %s", move.Node, readiness.List(move.Directories), elsewhere),
		removed,
	}, nil
}

func (o *proposal) leaveVolume(move *protect.Move) error {
	if move.Directories == nil {
		return editConfig(o.cmd.Context(), 0, "remove the unused volume "+move.Volume, move.Leave)
	}
	stop := func(cfg *cluster.Config) {
		cfg.Locations = append(cfg.Locations, move.Pin(cfg)...)
		move.Stop(cfg)
		move.Unmount(cfg)
	}
	ctx := o.cmd.Context()
	wasRunning := isRunning(ctx, move)
	if err := o.moveData(move, client.VolumeCopyOut, stop, move.Leave); err != nil {
		return err
	}
	if err := o.resume(ctx, move); err != nil {
		return err
	}
	if wasRunning && !isRunning(ctx, move) {
		return fmt.Errorf("%s has its data on the local disk of %s, but has not started there; see 'ha explain %[1]s', and then repeat this command", move.Unit, move.Node)
	}
	return nil
}

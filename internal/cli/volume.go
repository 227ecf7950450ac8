package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent/mirror"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/status"
)

func newVolume() *cobra.Command {
	cmd := &cobra.Command{Use: "volume", Short: "Operate a mirrored volume: create, rebuild, promote, grow, verify, snapshot and forget (experimental)"}
	cmd.AddCommand(newCreateVolume(), newRebuildVolume(), newPromoteVolume(), newGrowVolume(), newVerifyVolume(), newSnapshotVolume(), newForgetVolume())
	return cmd
}

// newAgentVolume is the face under which DRBD runs this binary as its fence-peer handler.
func newAgentVolume() *cobra.Command {
	return &cobra.Command{
		Use:    mirror.HandlerCommand + " SOCKET VOLUME",
		Short:  "Wait until the daemon lets a volume's writes continue; run by DRBD",
		Hidden: true,
		Args:   cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			return &ExitError{Code: mirror.CallDaemon(args[0], args[1])}
		},
	}
}

func printVolumes(out io.Writer, st style, volumes []client.Volume) {
	if len(volumes) > 0 {
		fmt.Fprintln(out)
	}
	for _, v := range volumes {
		fmt.Fprintf(out, "volume %s: %s\n", st.bold(v.ID), status.VolumeText(v))
	}
}

func volumeNamed(ctx context.Context, id string) (*client.Volume, error) {
	s, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	if v := status.Volume(s, id); v != nil && len(v.Copies) > 0 {
		return v, nil
	}
	return nil, usage("there is no volume %q; 'ha status' lists the volumes, and 'ha apply' adds a volume block", id)
}

// servedVolume is volumeNamed for a command that the primary carries out.
func servedVolume(ctx context.Context, id string) (*client.Volume, error) {
	v, err := volumeNamed(ctx, id)
	if err == nil && v.Primary == "" {
		return nil, fmt.Errorf("%s has no primary; 'ha explain %[1]s' shows why", id)
	}
	return v, err
}

// volumeCommand is a command of 'ha volume' with the flags that all of them have.
type volumeCommand struct {
	*cobra.Command
	yes, dryRun *bool
	wait        *time.Duration
	// index is that of the asked node's state after the request. Until this node has it, the status is outdated.
	index uint64
}

func newVolumeCommand(cmd *cobra.Command, waitsFor string) *volumeCommand {
	return &volumeCommand{
		Command: cmd,
		yes:     cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation"),
		dryRun:  cmd.Flags().Bool("dry-run", false, "make the checks, and change nothing"),
		wait:    cmd.Flags().Duration("wait", 24*time.Hour, "how long to wait until "+waitsFor+"; 0: do not wait"),
	}
}

func (c *volumeCommand) ask(node string, request client.VolumeRequest) (answer *client.VolumeAnswer, err error) {
	answer, c.index, err = askVolumeAt(c.Context(), node, request)
	return answer, err
}

func askVolume(ctx context.Context, node string, request client.VolumeRequest) (*client.VolumeAnswer, error) {
	answer, _, err := askVolumeAt(ctx, node, request)
	return answer, err
}

// describeDisk returns a disk under a path that survives a reboot.
func describeDisk(ctx context.Context, disk client.VolumeDisk) (client.VolumeDisk, error) {
	answer, err := askVolume(ctx, disk.Node, client.VolumeRequest{Do: client.VolumeDescribeDisk, Disks: []client.VolumeDisk{disk}})
	if err != nil {
		return disk, err
	}
	return answer.Disks[0], nil
}

// askVolumeAt also returns the index of the node's state after the request.
func askVolumeAt(ctx context.Context, node string, request client.VolumeRequest) (*client.VolumeAnswer, uint64, error) {
	v, err := connect().AskHost(ctx, node, client.HostQuestion{Volume: &request})
	if err != nil {
		return nil, 0, err
	}
	if v.Volume == nil {
		return nil, 0, fmt.Errorf("%s runs an older version of ha, which has no volumes; upgrade it", node)
	}
	return v.Volume, v.Index, nil
}

// carryOut sends a request after its confirmation. It returns false after a dry run.
func (c *volumeCommand) carryOut(node string, request client.VolumeRequest, consequence string) (done bool, err error) {
	confirmed, err := c.confirmRequest(node, request, consequence)
	if confirmed == nil {
		return false, err
	}
	_, err = c.ask(node, *confirmed)
	return err == nil, err
}

// confirmRequest has a node check a request, shows its consequence, and returns the request with the
// disks that were shown. It returns nil after a dry run.
func (c *volumeCommand) confirmRequest(node string, request client.VolumeRequest, consequence string) (*client.VolumeRequest, error) {
	request.DryRun = true
	answer, err := c.ask(node, request)
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(c.OutOrStdout(), consequence)
	for _, disk := range answer.Disks {
		fmt.Fprintf(c.OutOrStdout(), "  %s  %s  %s\n", disk.Node, disk.Path, protect.DiskSize(disk.Size))
	}
	if *c.dryRun {
		return nil, nil
	}
	if !*c.yes {
		if err := confirm(c.Command, "continue?"); err != nil {
			return nil, err
		}
	}
	request.DryRun, request.Disks = false, answer.Disks
	return &request, nil
}

// await prints the state of a volume until it is as wanted.
func (c *volumeCommand) await(id string, wanted func(client.Volume) bool) error {
	if *c.wait <= 0 {
		fmt.Fprintln(c.OutOrStdout(), "requested; 'ha status' shows the progress")
		return nil
	}
	return awaitVolume(c.Context(), c.OutOrStdout(), id, *c.wait, c.index, wanted)
}

func isMirrored(v client.Volume) bool {
	return !slices.ContainsFunc(v.Copies, func(c client.VolumeCopy) bool { return c.State != client.VolumeCopyCurrent })
}

func newCreateVolume() *cobra.Command {
	c := newVolumeCommand(&cobra.Command{
		Use:   "create VOLUME",
		Short: "Format the blank disks of a volume block, and mirror them",
		Long: `Write DRBD's metadata and an empty ext4 file system to the disks that a volume block names. A disk that is
in use or not blank is refused before anything changes. If the command is interrupted, repeat it.`,
		Example: "  ha volume create db-data",
		Args:    cobra.ExactArgs(1),
	}, "both copies are current")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		v, err := volumeNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		request := client.VolumeRequest{ID: v.ID, Do: client.VolumeCreate}
		done, err := c.carryOut(v.Copies[0].Node, request, "These blank disks will be formatted and mirrored.")
		if !done {
			return err
		}
		return c.await(v.ID, isMirrored)
	}
	return c.Command
}

func newRebuildVolume() *cobra.Command {
	c := newVolumeCommand(&cobra.Command{
		Use:   "rebuild VOLUME NODE",
		Short: "Overwrite a node's copy with the data of the primary",
		Long: `Overwrite a node's copy while the other node serves, for example after a disk was replaced. The disk must be
blank, or have that node's copy. To replace a host, join the new one, and name it here with --disk.`,
		Example: `  ha volume rebuild db-data beta
  ha volume rebuild db-data gamma --disk /dev/vg0/db`,
		Args: cobra.ExactArgs(2),
	}, "both copies are current")
	disk := c.Flags().String("disk", "", "use the disk with this `path`, and change disks in the volume block")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		id, node := args[0], args[1]
		request := client.VolumeRequest{ID: id, Do: client.VolumeRebuild}
		if cmd.Flags().Changed("disk") {
			if err := builtin.CheckVolumeDisk(*disk); err != nil {
				return usage("--disk: %v", err)
			}
			described, err := describeDisk(cmd.Context(), client.VolumeDisk{Node: node, Path: *disk})
			if err != nil {
				return err
			}
			*disk, request.Disks = described.Path, []client.VolumeDisk{described}
		}
		confirmed, err := c.confirmRequest(node, request, "This disk will be overwritten with the data of the primary:")
		if confirmed == nil {
			return err
		}
		if *disk != "" {
			if _, err := give(cmd.Context(), client.Order{Do: "volume-disk", Resource: id, Node: node, Disk: *disk}); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "disks of %s now has %s = %q; change that in your configuration file too\n", id, node, *disk)
		}
		if _, err := c.ask(node, *confirmed); err != nil {
			return err
		}
		// The failures of the former disk would delay the start.
		if _, err := give(cmd.Context(), client.Order{Do: "cleanup", Resource: id, Node: node}); err != nil {
			return err
		}
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		if slices.ContainsFunc(s.Nodes, func(n client.Node) bool { return n.Name == node && n.Standby }) {
			fmt.Fprintf(cmd.OutOrStdout(), "%s is in standby; the resync begins after: ha node online %[1]s\n", node)
			return nil
		}
		return c.await(id, isMirrored)
	}
	return c.Command
}

func newPromoteVolume() *cobra.Command {
	c := newVolumeCommand(&cobra.Command{
		Use:   "promote VOLUME NODE --accept-loss",
		Short: "Promote a copy that may lack acknowledged writes",
		Long: `Promote a copy although the other node may have newer writes. That node must be off, or have stopped the volume.
Prefer to bring it back: the cluster then continues by itself, without loss. Otherwise its copy is set aside, so that
its writes can be salvaged, until 'ha volume rebuild'.`,
		Example: "  ha volume promote db-data beta --accept-loss",
		Args:    cobra.ExactArgs(2),
	}, "it is the primary")
	accept := c.Flags().Bool("accept-loss", false, "accept that acknowledged writes may be lost")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		id, node := args[0], args[1]
		if !*accept && !*c.dryRun {
			return usage("this command can lose writes, and needs --accept-loss; for a switchover, run 'ha resource move' on the service")
		}
		consequence := fmt.Sprintf("%s will be promoted on %s. Writes that only the other copy has will be lost.", id, node)
		done, err := c.carryOut(node, client.VolumeRequest{ID: id, Do: client.VolumeAcceptLoss}, consequence)
		if !done {
			return err
		}
		return c.await(id, func(v client.Volume) bool { return v.Primary == node })
	}
	return c.Command
}

func newGrowVolume() *cobra.Command {
	c := newVolumeCommand(&cobra.Command{
		Use:     "grow VOLUME",
		Short:   "Grow a volume and its file system, after both disks were enlarged",
		Long:    "Grow the mirror to the size of the smaller disk, and then its file system. The service keeps running. Both copies must be current.",
		Example: "  ha volume grow db-data",
		Args:    cobra.ExactArgs(1),
	}, "both copies are current again")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		v, err := servedVolume(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		answer, err := c.ask(v.Primary, client.VolumeRequest{ID: v.ID, Do: client.VolumeGrow, DryRun: *c.dryRun})
		out := cmd.OutOrStdout()
		switch {
		case err != nil:
			return err
		case *c.dryRun:
			fmt.Fprintf(out, "%s has %s, and would grow to the size of its smaller disk\n", v.ID, protect.DiskSize(answer.FormerSize))
			return nil
		case answer.Size > answer.FormerSize:
			fmt.Fprintf(out, "%s has grown from %s to %s\n", v.ID, protect.DiskSize(answer.FormerSize), protect.DiskSize(answer.Size))
		default: // DRBD also grows when it reconnects, and then this command has grown only the file system.
			fmt.Fprintf(out, "%s and its file system have %s, the size of the smaller disk; for more, enlarge the disks of both nodes\n", v.ID, protect.DiskSize(answer.Size))
		}
		return c.await(v.ID, isMirrored)
	}
	return c.Command
}

func newVerifyVolume() *cobra.Command {
	c := newVolumeCommand(&cobra.Command{
		Use:   "verify VOLUME",
		Short: "Compare the two copies of a volume while it serves",
		Long: `Compare all blocks of the two copies, and exit with 3 if they differ. That is a problem until a --repair.
DRBD cannot tell which copy is right, so both nodes save both versions. --repair, or any later resync, overwrites
the differing blocks with those of the node that is then the primary.`,
		Example: `  ha volume verify db-data
  ha volume verify db-data --repair`,
		Args: cobra.ExactArgs(1),
	}, "a repair has ended")
	repair := c.Flags().Bool("repair", false, "overwrite the differing blocks with those of the primary")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		v, err := servedVolume(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		request := &client.VolumeRequest{ID: v.ID, Do: client.VolumeVerify, Repair: *repair, DryRun: *c.dryRun}
		if *repair { // The question comes first, because the comparison can take hours.
			consequence := fmt.Sprintf("Blocks that differ will be overwritten with those of %s, even if the other copy is the right one.", v.Primary)
			if request, err = c.confirmRequest(v.Primary, *request, consequence); request == nil {
				return err
			}
		}
		endProgress := showComparison(cmd, v.ID)
		answer, err := c.ask(v.Primary, *request)
		endProgress()
		out := cmd.OutOrStdout()
		switch {
		case err != nil:
			return err
		case *c.dryRun:
			fmt.Fprintf(out, "the copies of %s would be compared\n", v.ID)
			return nil
		case answer.Different == 0:
			fmt.Fprintf(out, "the copies of %s are equal\n", v.ID)
			return nil
		}
		fmt.Fprintf(out, "the copies of %s differ in %d KiB\n", v.ID, answer.Different>>10)
		for _, file := range answer.Files {
			fmt.Fprintf(out, "  in %q\n", file)
		}
		if *repair {
			return c.await(v.ID, isMirrored)
		}
		fmt.Fprintf(out, "to keep the blocks of %s, run: ha volume verify %s --repair\n", v.Primary, v.ID)
		return &ExitError{Code: ExitTrouble}
	}
	return c.Command
}

// showComparison prints the progress of a volume's comparison, until the function that it returns is called.
func showComparison(cmd *cobra.Command, id string) (end func()) {
	ctx, cancel := context.WithCancel(cmd.Context())
	var showing sync.WaitGroup
	showing.Go(func() {
		for shown := -1; cadence.Sleep(ctx, time.Second); {
			if v, err := volumeNamed(ctx, id); err == nil && v.Comparing && v.ComparedPercent != shown {
				shown = v.ComparedPercent
				fmt.Fprintf(cmd.ErrOrStderr(), "comparing the copies of %s, %d %%\n", id, shown)
			}
		}
	})
	return func() {
		cancel()
		showing.Wait()
	}
}

func newForgetVolume() *cobra.Command {
	return forgetCommand("forget-volume", "forget %s?", "%s is forgotten; its data is still on the disks\n", &cobra.Command{
		Use:   "forget VOLUME",
		Short: "Delete the cluster's record of a removed volume, so that its name can be used again",
		Long: `Delete the cluster's record of a volume whose block was removed. No disk is changed, but the cluster can never
use their data again. A block of that name is then a new volume, which needs blank disks.`,
		Example: "  ha volume forget db-data",
	})
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/host/cadence"
)

const (
	// snapshotRoot has the mount points of snapshots. They are the same in every run, because backup tools
	// find the previous backup by its paths.
	snapshotRoot = "/run/ha-snapshots"
	// snapshotGrace is how long the command may take to end after its snapshot has become invalid.
	snapshotGrace = 10 * time.Second
)

func newSnapshotVolume() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshot VOLUME -- COMMAND...",
		Short: "Run a command, such as a backup, on a snapshot of the spare's copy",
		Long: `Run a command as root on the spare, in a read-only image of the volume that is as consistent as after a power
cut. Both copies stay current meanwhile. The image is the command's working directory, and $HA_SNAPSHOT_DEVICE
is its block device. No other process sees that mount.

The exit code is that of the command. It is 1 if the snapshot is refused or becomes invalid, as after a
failover or an overflow of its store; the command is then terminated, and its output must not be used.`,
		Example: `  ha volume snapshot db-data -- restic backup .
  ha volume snapshot db-data -- sh -c 'e2fsck -fn $HA_SNAPSHOT_DEVICE'`,
		Args: cobra.MinimumNArgs(2),
	}
	var options client.SnapshotOptions
	mebibytes := cmd.Flags().Uint32("size", 0, "`MiB` for the blocks that are overwritten meanwhile (default: a tenth of the volume, and at least 1024)")
	cmd.Flags().StringVar(&options.Store, "store", "", "keep those blocks in this `directory` (default /var/tmp)")
	cmd.Flags().DurationVar(&options.Limit, "limit", 0, "end the snapshot after this time (default 12h)")
	ifSpare := cmd.Flags().Bool("if-spare", false, "on the primary, do nothing and exit with 0; for a timer that runs on both nodes")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.ArgsLenAtDash() != 1 {
			return usage("put -- between the volume and the command, as in: ha volume snapshot %s -- restic backup .", args[0])
		}
		if os.Getenv("HA_SERVER") != "" || os.Geteuid() != 0 {
			return usage("run this command as root on the volume's spare, and without HA_SERVER")
		}
		v, err := volumeNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		if *ifSpare && v.Primary == s.Node {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s is the primary of %s, so it takes no snapshot\n", s.Node, v.ID)
			return nil
		}
		if v.Different > 0 {
			const warning = "warning: the copies of %s differ in %d KiB, so this one may be damaged; see 'ha status'\n"
			fmt.Fprintf(cmd.ErrOrStderr(), warning, v.ID, v.Different>>10)
		}
		options.Size = int64(*mebibytes) << 20
		user := snapshotUser{node: s.Node, request: client.VolumeRequest{ID: v.ID, Snapshot: options}}
		return user.run(cmd.Context(), args[1:])
	}
	return cmd
}

// snapshotUser runs one command on one snapshot.
type snapshotUser struct {
	node    string
	request client.VolumeRequest
}

func (u *snapshotUser) ask(ctx context.Context, action client.VolumeAction) (*client.VolumeSnapshot, error) {
	request := u.request
	request.Do = action
	answer, err := askVolume(ctx, u.node, request)
	if err != nil {
		return nil, err
	}
	return answer.Snapshot, nil
}

func (u *snapshotUser) run(ctx context.Context, args []string) error {
	program, err := exec.LookPath(args[0])
	if err == nil {
		program, err = filepath.Abs(program) // The command runs in another directory.
	}
	if err != nil {
		return fmt.Errorf("no snapshot was taken: %w", err)
	}
	snapshot, err := u.ask(ctx, client.VolumeTakeSnapshot)
	if err != nil {
		return err
	}
	u.request.Snapshot.Name = snapshot.Name

	running, cancel := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer cancel()
	go func() {
		u.awaitEnd(running)
		cancel()
	}()
	command := exec.CommandContext(running, program, args[1:]...)
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	command.WaitDelay = snapshotGrace
	command.Dir = filepath.Join(snapshotRoot, u.request.ID)
	command.Env = append(command.Environ(), "HA_SNAPSHOT_DEVICE="+snapshot.Device)
	failure := runOnDevice(command, snapshot.Device)

	verdict, err := u.ask(context.WithoutCancel(ctx), client.VolumeReleaseSnapshot)
	if err != nil {
		return fmt.Errorf("cannot tell whether the snapshot stayed valid, so do not use the output of %s: %w", args[0], err)
	}
	if verdict.Invalid != "" {
		return fmt.Errorf("the snapshot became invalid, so do not use the output of %s: %s", args[0], verdict.Invalid)
	}
	if exit, hasRun := errors.AsType[*exec.ExitError](failure); hasRun && exit.Exited() {
		return &ExitError{Code: exit.ExitCode()}
	}
	return failure
}

// awaitEnd returns when the snapshot is known to be invalid. A daemon that is only busy does not end a backup.
func (u *snapshotUser) awaitEnd(ctx context.Context) {
	for cadence.Sleep(ctx, time.Second) {
		if snapshot, err := u.ask(ctx, client.VolumeCheckSnapshot); err == nil && snapshot.Invalid != "" {
			return
		}
	}
}

// runOnDevice mounts a device at a command's directory, in a mount namespace that ends with the command.
func runOnDevice(command *exec.Cmd, device string) error {
	if err := os.MkdirAll(command.Dir, 0o755); err != nil {
		return err
	}
	defer os.Remove(snapshotRoot) // It stays if another volume has a snapshot.
	defer os.Remove(command.Dir)
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // The namespace belongs to this thread, which ends with the goroutine.
		result <- mountAndRun(command, device)
	}()
	return <-result
}

func mountAndRun(command *exec.Cmd, device string) error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	// As a slave, the namespace keeps no file system mounted that the cluster unmounts.
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("detach the mount namespace: %w", err)
	}
	// The device is writable, so ext4 replays its journal even for a read-only mount.
	if err := unix.Mount(device, command.Dir, "ext4", unix.MS_RDONLY, "errors=remount-ro"); err != nil {
		return fmt.Errorf("mount the snapshot: %w", err)
	}
	defer unix.Unmount(command.Dir, unix.MNT_DETACH)
	namespace, err := os.Readlink("/proc/thread-self/ns/mnt")
	if err != nil {
		return err
	}
	command.Cancel = func() error {
		terminateIn(namespace)
		return nil
	}
	return command.Run()
}

// terminateIn signals the other processes in a mount namespace, because a shell does not pass a signal on to its
// command. A process group would take the terminal away from them.
func terminateIn(namespace string) {
	processes, _ := os.ReadDir("/proc") // The command is killed later in any case.
	for _, entry := range processes {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		if its, _ := os.Readlink("/proc/" + entry.Name() + "/ns/mnt"); its == namespace {
			_ = syscall.Kill(pid, syscall.SIGTERM) // It may have ended.
		}
	}
}

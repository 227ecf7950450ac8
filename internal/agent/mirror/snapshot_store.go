package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// A snapshot's store keeps the former content of each block that is written during its life. It is a
// deleted file on a loop device that detaches itself, so the kernel frees it with the snapshot, also after a crash.

const (
	defaultStoreDirectory = "/var/tmp"
	// leastDefaultStore is the default size of a store, unless the volume is smaller, or its tenth is larger.
	leastDefaultStore = 1 << 30
	leastStore        = 1 << 20
	// storeReserve stays free beside a store, because the cluster's log may be on the same file system.
	storeReserve = 1 << 30
)

// defaultStoreSize returns bytes. A store of the volume's size cannot overflow.
func defaultStoreSize(volumeSize int64) int64 {
	const partialChunk = 1 << 20
	return min(volumeSize+partialChunk, max(volumeSize/10, leastDefaultStore))
}

// storeRequest asks for a store of size bytes, or for all the room that there is if that is at least least.
type storeRequest struct {
	directory   string
	size, least int64
}

// fit returns the size of the store if its directory has so many bytes free.
func (r storeRequest) fit(free int64) (int64, error) {
	room := (free - storeReserve) >> 20 << 20
	if room < r.least {
		return 0, fmt.Errorf("%s has %d MiB free, and the snapshot needs %d MiB beside a reserve of %d MiB; "+
			"free some space, or give 'ha volume snapshot' another --store or a smaller --size", r.directory, free>>20, r.least>>20, storeReserve>>20)
	}
	return min(r.size, room), nil
}

// checkStoreDirectory refuses storage that the cluster moves. No stop could unmount that, because a store has no process.
func checkStoreDirectory(cfg *cluster.Config, directory string) error {
	for _, mountPoint := range clusterMountPoints(cfg) {
		if cluster.PathWithin(resolved(directory), mountPoint) {
			return fmt.Errorf("the snapshot cannot be kept in %s, because the cluster may have to unmount %s; choose a local disk", directory, mountPoint)
		}
	}
	return nil
}

var storeWorker = spawn.Worker{Name: "ha-volume-store", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serveStore}

func init() { storeWorker.Main() }

type storeReply struct{ Device, Error string }

// serveStore holds a new store until the daemon closes the socket.
func serveStore(socket *os.File, args []string) {
	r := storeRequest{directory: args[0]}
	_, _ = fmt.Sscan(args[1], &r.size, &r.least) // The daemon has written them.
	device, err := newStore(r)
	if err != nil {
		_ = json.NewEncoder(socket).Encode(storeReply{Error: err.Error()}) // The daemon notices a missing reply.
		return
	}
	defer device.Close()
	if json.NewEncoder(socket).Encode(storeReply{Device: device.Name()}) == nil {
		_, _ = io.Copy(io.Discard, socket) // An error also means that the daemon has let go.
	}
}

func newStore(r storeRequest) (*os.File, error) {
	directory := r.directory
	var space unix.Statfs_t
	if err := unix.Statfs(directory, &space); err != nil {
		return nil, fmt.Errorf("cannot keep the snapshot in %s: %w", directory, err)
	}
	size, err := r.fit(int64(space.Bavail) * int64(space.Bsize))
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(directory, "ha-snapshot-")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil {
		return nil, err
	}
	if err := unix.Fallocate(int(file.Fd()), 0, 0, size); err != nil {
		return nil, fmt.Errorf("reserve %d MiB in %s: %w", size>>20, directory, err)
	}
	return attachLoop(file)
}

// attachLoop returns a loop device that the kernel detaches when its last user closes it.
func attachLoop(file *os.File) (*os.File, error) {
	control, err := os.Open("/dev/loop-control")
	if err != nil {
		return nil, err
	}
	defer control.Close()
	config := unix.LoopConfig{Fd: uint32(file.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	for {
		number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return nil, fmt.Errorf("find a free loop device: %w", err)
		}
		device, err := os.OpenFile("/dev/loop"+strconv.Itoa(number), os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		if err = unix.IoctlLoopConfigure(int(device.Fd()), &config); err == nil {
			return device, nil
		}
		device.Close()
		if !errors.Is(err, unix.EBUSY) { // Otherwise another program has just taken it.
			return nil, fmt.Errorf("attach %s: %w", device.Name(), err)
		}
	}
}

// withStore calls use with the device of a new store, which lasts for as long as anything has it open.
func withStore(ctx context.Context, wanted storeRequest, use func(device string) error) error {
	worker, err := storeWorker.Start(wanted.directory, fmt.Sprint(wanted.size, wanted.least))
	if err != nil {
		return err
	}
	defer worker.Close()
	stop := context.AfterFunc(ctx, func() { worker.Close() })
	defer stop()
	var r storeReply
	if err := json.NewDecoder(worker).Decode(&r); err != nil {
		return fmt.Errorf("create the snapshot's store in %s: %w", wanted.directory, errors.Join(err, ctx.Err()))
	}
	if r.Error != "" {
		return errors.New(r.Error)
	}
	return use(r.Device)
}

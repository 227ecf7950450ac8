package mirror

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
)

// blockSize is the unit of DRBD's bitmap. A block has the same number on the volume and on both disks.
const blockSize = 4096

// openDirect opens a disk past the page cache, which DRBD's writes bypass.
func openDirect(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|unix.O_DIRECT, 0)
}

// alignedBlock returns zeros in memory that suits direct I/O. The caller unmaps it.
func alignedBlock() ([]byte, error) {
	return unix.Mmap(-1, 0, blockSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
}

// readBlocks may hang, so only workers call it.
func readBlocks(disk *os.File, numbers []int64) (contents [][]byte, err error) {
	aligned, err := alignedBlock()
	if err != nil {
		return nil, err
	}
	defer unix.Munmap(aligned)
	for _, number := range numbers {
		if _, err := disk.ReadAt(aligned, number*blockSize); err != nil {
			return nil, err
		}
		contents = append(contents, bytes.Clone(aligned))
	}
	return contents, nil
}

var blocksWorker = spawn.Worker{Name: "ha-volume-read", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serveBlocks}

func init() { blocksWorker.Main() }

type blocksReply struct {
	Contents [][]byte
	Error    string
}

// serveBlocks answers one list of block numbers.
func serveBlocks(socket *os.File, args []string) {
	var numbers []int64
	if json.NewDecoder(socket).Decode(&numbers) != nil {
		return
	}
	var r blocksReply
	disk, err := openDirect(args[0])
	if err == nil {
		r.Contents, err = readBlocks(disk, numbers)
	}
	if err != nil {
		r.Error = err.Error()
	}
	_ = json.NewEncoder(socket).Encode(r) // The daemon notices a missing reply.
}

// readFromDisk is readBlocks for the daemon.
func readFromDisk(ctx context.Context, disk string, numbers []int64) ([][]byte, error) {
	worker, err := blocksWorker.Start(disk)
	if err != nil {
		return nil, err
	}
	defer worker.Close()
	stop := context.AfterFunc(ctx, func() { worker.Close() })
	defer stop()
	var r blocksReply
	if err = json.NewEncoder(worker).Encode(numbers); err == nil {
		err = json.NewDecoder(worker).Decode(&r)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", disk, errors.Join(err, ctx.Err()))
	}
	if r.Error != "" {
		return nil, errors.New(r.Error)
	}
	return r.Contents, nil
}

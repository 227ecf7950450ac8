package disk

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
)

// Direct I/O cannot be interrupted, and a process with a thread in it can neither exit nor exec. So
// each disk is accessed by a worker process, and a hung disk never blocks a daemon's reload or stop.

const workerName = "ha-disk"

var workerProgram = spawn.Worker{Name: workerName, Serve: runWorker}

func init() { workerProgram.Main() }

func runWorker(socket *os.File, args []string) {
	if len(args) != 1 {
		return
	}
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM) // a daemon that is stopping still needs its disks
	_ = spawn.ProtectSelf()                                        // the daemon reports what the kernel refuses
	serve(args[0], socket)
}

type operation int

const (
	opOpen operation = iota
	opCurrent
	opRead
	opWrite
	opClose
)

type workerRequest struct {
	Op     operation
	Offset int64
	Length int    // opRead
	Data   []byte // opWrite
}

type workerReply struct {
	Data    []byte
	Current bool
	// An error is one of these.
	Errno syscall.Errno
	EOF   bool
	Text  string
}

func (r *workerReply) setError(op operation, err error) {
	errno, isErrno := errors.AsType[syscall.Errno](err)
	switch {
	case err == io.EOF:
		r.EOF = true
	case isErrno && op != opOpen: // openDirect explains its own errors
		r.Errno = errno
	case err != nil:
		r.Text = err.Error()
	}
}

func (r *workerReply) error() error {
	switch {
	case r.EOF:
		return io.EOF
	case r.Errno != 0:
		return r.Errno
	case r.Text != "":
		return errors.New(r.Text)
	}
	return nil
}

// serve is the worker. It returns when the daemon has closed the socket.
func serve(path string, socket *os.File) {
	requests, replies := gob.NewDecoder(socket), gob.NewEncoder(socket)
	buffer := aligned(areaSize)
	var disk *os.File
	for {
		var q workerRequest
		var reply workerReply
		err := requests.Decode(&q)
		if err != nil {
			return
		}
		switch q.Op {
		case opOpen:
			disk, err = openDirect(path, 0)
		case opCurrent:
			opened, err1 := disk.Stat()
			named, err2 := os.Stat(path)
			reply.Current = err1 == nil && err2 == nil && os.SameFile(opened, named)
		case opRead:
			var n int
			n, err = disk.ReadAt(buffer[:q.Length], q.Offset)
			reply.Data = buffer[:n]
		case opWrite:
			err = writeInOrder(disk, buffer[:copy(buffer, q.Data)], q.Offset, socket)
		case opClose:
			err = disk.Close()
		}
		if reply.setError(q.Op, err); replies.Encode(reply) != nil {
			return
		}
	}
}

// writeInOrder keeps a worker that has outlived its daemon from replacing a block that the next
// daemon has written. The lock makes the newer write wait for one in progress, and a write that
// has not begun is dropped.
func writeInOrder(disk *os.File, block []byte, offset int64, socket *os.File) error {
	if offset != scratchBlock*blockSize { // which both nodes write, and none reads
		lock := func(kind int16) error {
			return unix.FcntlFlock(disk.Fd(), unix.F_OFD_SETLKW, &unix.Flock_t{Type: kind, Start: offset, Len: blockSize})
		}
		if lock(unix.F_WRLCK) == nil { // a file system without locks still has the rings
			defer lock(unix.F_UNLCK)
		}
	}
	if n, _, err := unix.Recvfrom(int(socket.Fd()), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT); n == 0 && err == nil {
		return errors.New("the daemon has ended")
	}
	_, err := disk.WriteAt(block, offset)
	return err
}

// worker is the daemon's end of a worker process.
type worker struct {
	path     string
	socket   *os.File // nil: no process runs
	requests *gob.Encoder
	replies  *gob.Decoder
}

// maxWorkers bounds the processes for one disk: each test of a hung disk leaves one behind.
const maxWorkers = 8

var workerCounts sync.Map // by path

func (w *worker) count() *atomic.Int32 {
	n, _ := workerCounts.LoadOrStore(w.path, new(atomic.Int32))
	return n.(*atomic.Int32)
}

func (w *worker) start() error {
	ours, err := workerProgram.Start(w.path)
	if err != nil {
		return err
	}
	w.count().Add(1)
	w.socket, w.requests, w.replies = ours, gob.NewEncoder(ours), gob.NewDecoder(ours)
	return nil
}

var errWorkerEnded = errors.New("has lost its " + workerName + " process")

func (w *worker) call(q workerRequest) (reply workerReply, err error) {
	if w.socket == nil || w.requests.Encode(q) != nil || w.replies.Decode(&reply) != nil {
		w.Release()
		return workerReply{}, errWorkerEnded
	}
	return reply, reply.error()
}

func (w *worker) Open() error {
	if w.socket == nil {
		if w.count().Load() >= maxWorkers {
			return errSilent
		}
		if err := w.start(); err != nil {
			return fmt.Errorf("cannot be opened, because its %s process does not start (%w)", workerName, err)
		}
	}
	_, err := w.call(workerRequest{Op: opOpen})
	return err
}

func (w *worker) Current() bool {
	reply, _ := w.call(workerRequest{Op: opCurrent}) // Open replaces a worker that has ended
	return reply.Current
}

func (w *worker) ReadAt(b []byte, offset int64) (int, error) {
	reply, err := w.call(workerRequest{Op: opRead, Offset: offset, Length: len(b)})
	return copy(b, reply.Data), err
}

func (w *worker) WriteAt(b []byte, offset int64) (int, error) {
	if _, err := w.call(workerRequest{Op: opWrite, Offset: offset, Data: b}); err != nil {
		return 0, err
	}
	return len(b), nil
}

func (w *worker) Close() error {
	_, err := w.call(workerRequest{Op: opClose})
	return err
}

func (w *worker) Release() {
	if w.socket != nil {
		_ = w.socket.Close()
		w.socket = nil
		w.count().Add(-1)
	}
}

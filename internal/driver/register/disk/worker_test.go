package disk

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// The lock stands for the write of another worker. Meanwhile this worker's daemon ends.
func TestAWorkerDropsTheWriteOfAFormerDaemon(t *testing.T) {
	w := &worker{path: blankFiles(t, 1)[0]}
	must(t, w.Open())
	defer w.Release()
	other, err := os.OpenFile(w.path, os.O_RDWR, 0)
	must(t, err)
	must(t, unix.FcntlFlock(other.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
	must(t, w.requests.Encode(workerRequest{Op: opWrite, Offset: blockSize, Data: bytes.Repeat([]byte("late"), blockSize/4)}))
	must(t, unix.Shutdown(int(w.socket.Fd()), unix.SHUT_WR))
	must(t, other.Close())
	must(t, w.replies.Decode(&workerReply{}))
	if content, err := os.ReadFile(w.path); err != nil || bytes.Contains(content, []byte("late")) {
		t.Errorf("the block was written (%v)", err)
	}

	if w.Current() {
		t.Error("the worker has not ended")
	}
	if must(t, w.Open()); !w.Current() {
		t.Error("the worker was not replaced")
	}
}

func TestWorkersAreBounded(t *testing.T) {
	path := blankFiles(t, 1)[0]
	var last *worker
	for range maxWorkers {
		last = &worker{path: path}
		must(t, last.Open())
		defer last.Release()
	}
	if err := (&worker{path: path}).Open(); err != errSilent {
		t.Errorf("one more: %v", err)
	}
	last.Release()
	must(t, last.Open())
}

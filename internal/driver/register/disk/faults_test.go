package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"
)

var errFault = errors.New("injected fault")

// flaky is a disk that both nodes share. Requests fail at random, and a write that has failed
// arrives after the next one that succeeds.
type flaky struct {
	*os.File
	mu   sync.Mutex
	late map[int64][]byte
}

func (f *flaky) Open() error   { return nil }
func (f *flaky) Current() bool { return true }
func (f *flaky) Close() error  { return nil }
func (f *flaky) Release()      {}

func (f *flaky) ReadAt(b []byte, at int64) (int, error) {
	time.Sleep(rand.N(200 * time.Microsecond)) // varies the order of the nodes' requests
	if rand.N(10) == 0 {
		return 0, errFault
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.File.ReadAt(b, at)
}

func (f *flaky) WriteAt(b []byte, at int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if rand.N(5) == 0 {
		f.late[at] = bytes.Clone(b)
		return 0, errFault
	}
	n, err := f.File.WriteAt(b, at)
	delete(f.late, at) // the rings do not cover a write that is a whole turn late
	for at, b := range f.late {
		_, lateErr := f.File.WriteAt(b, at)
		err = errors.Join(err, lateErr)
	}
	clear(f.late)
	return n, err
}

// Both nodes count up, and restart often. No number may be won twice.
func TestOneWinnerDespiteFaults(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 3} {
		paths, disks := newSet(t, n), map[string]*flaky{}
		for _, path := range paths {
			f, err := os.OpenFile(path, os.O_RDWR, 0)
			must(t, err)
			defer f.Close()
			disks[path] = &flaky{File: f, late: map[int64][]byte{}}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var won sync.Map
		var both sync.WaitGroup
		for slot := range slots {
			both.Go(func() {
				for count := 0; count < 40; {
					r, _ := open(paths, slot, func(path string) file { return disks[path] })
					for range 3 {
						data, version, err := r.Read(ctx, "")
						if err != nil {
							continue
						}
						count = 0
						_, _ = fmt.Sscan(string(data), &count) // 0 without a record
						if r.Swap(ctx, "", version, fmt.Append(nil, count+1, slot)) != nil {
							continue
						}
						if _, twice := won.LoadOrStore(count+1, true); twice {
							t.Errorf("%d disks: %d was won twice", n, count+1)
						}
					}
					if _ = r.Close(); ctx.Err() != nil {
						t.Errorf("%d disks: no progress after %d", n, count)
						return
					}
				}
			})
		}
		both.Wait()
	}
}

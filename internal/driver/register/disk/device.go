package disk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// slow is how long a disk may take for a job before it is reported.
const slow = time.Second

var errOtherSet = errors.New("was not initialised together with the other disks; " + resetAdvice)

// job asks a disk for its content, after an optional write.
type job struct {
	ctx     context.Context
	write   *write
	results chan<- result // has room for every disk
}

// write is one block for the disks of a set.
type write struct {
	set    [16]byte
	ring   int
	ballot uint64 // 0: the scratch block
	value  value
}

type result struct {
	device *device
	image  image
	err    error
}

// device does all I/O on one disk in one goroutine, which a hung disk can block for ever.
type device struct {
	path string
	jobs chan job // only the newest job waits

	// Owned by the goroutine.
	file    file
	area    []byte
	label   label
	written [slots][2]uint64 // the last ballot written to each ring of the disk with that label

	mu        sync.Mutex
	busySince time.Time
	lastErr   error
}

func (d *device) run(closed <-chan struct{}) {
	defer d.file.Release()
	for {
		select {
		case <-closed:
			return
		case j := <-d.jobs:
			if j.ctx.Err() != nil {
				continue
			}
			d.mu.Lock()
			d.busySince = time.Now()
			d.mu.Unlock()
			im, err := d.do(j)
			if err != nil {
				_ = d.file.Close() // a disk that comes back can be another kernel device
			}
			d.finish(j, err)
			j.results <- result{d, im, err}
		}
	}
}

func (d *device) finish(j job, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if took := time.Since(d.busySince); err == nil && took > slow {
		err = fmt.Errorf("took %s to respond", took.Round(100*time.Millisecond))
	}
	// That a disk can be read does not show that it can be written again.
	if _, unwritable := errors.AsType[writeError](d.lastErr); err != nil || !unwritable || j.write != nil {
		d.lastErr = err
	}
	d.busySince = time.Time{}
}

type writeError struct{ error }

// submit replaces the job that waits, if any, and reports whether the disk was idle. It has one caller at a time.
func (d *device) submit(j job) (idle bool) {
	d.mu.Lock()
	idle = d.busySince.IsZero()
	d.mu.Unlock()
	select {
	case <-d.jobs:
	default:
	}
	d.jobs <- j
	return idle
}

// problem is nil if the disk works, as far as is known.
func (d *device) problem() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.busySince.IsZero() && time.Since(d.busySince) >= slow {
		return errSilent
	}
	return d.lastErr
}

var errSilent = errors.New("does not respond; check the connection to the storage")

func (d *device) do(j job) (image, error) {
	// Read first: a disk that has been given another use is never written.
	im, err := d.read()
	w := j.write
	switch {
	case err != nil || w == nil:
		return im, err
	case im.label.Set != w.set:
		return image{}, errOtherSet
	case j.ctx.Err() != nil:
		return image{}, errSilent
	}
	block := scratchBlock
	if w.ballot != 0 {
		block = blockOf(w.ring, w.ballot)
	}
	sector{Block: uint8(block), Label: im.label, Ballot: w.ballot, Value: w.value}.encode(d.area)
	if _, err := d.file.WriteAt(d.area[:blockSize], int64(block)*blockSize); err != nil {
		return image{}, writeError{ioError("written", err)}
	}
	if w.ballot != 0 {
		d.written[w.ballot%slots][w.ring] = w.ballot
	}
	after, err := d.read()
	if err == nil && after.label != im.label {
		return image{}, errOtherSet
	}
	return after, err
}

// read returns the disk's content, if the disk still has all that this node wrote to it.
func (d *device) read() (image, error) {
	if !d.file.Current() {
		_ = d.file.Close()
		if err := d.file.Open(); err != nil {
			return image{}, err
		}
	}
	im, err := readImage(d.file, d.area)
	if err != nil {
		return image{}, err
	}
	if im.label != d.label {
		d.label, d.written = im.label, [slots][2]uint64{}
	}
	for slot, rings := range d.written {
		for ring, ballot := range rings {
			if im.highest[slot][ring] < ballot {
				return image{}, errors.New("has lost data that this node wrote (was it restored from a snapshot?); " + resetAdvice)
			}
		}
	}
	return im, nil
}

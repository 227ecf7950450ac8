package mirror

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/host/atomicfile"
)

// A comparison marks the blocks that differ, and DRBD keeps the marks until a resync overwrites one
// version. It also marks a block that has changed while it was being written, and keeps the mark of a
// block that was written again. So the primary reads the marked blocks from both disks, and reports and
// saves those that still differ.

const (
	// differentSuffix is that of the file with the number of bytes that differ, which outlasts the daemon.
	differentSuffix = ".different"
	// maxRechecked and maxSaved bound the blocks that are read again, and those that are saved. Any
	// further ones count as different.
	maxRechecked = 32768
	maxSaved     = 1024
	// settledFile lies among the saved blocks once an administrator has chosen a version.
	settledFile = "repaired"
	// recheckPause is the time after which marked blocks are read again.
	recheckPause = 5 * time.Minute
	recheckTime  = 3 * time.Minute
)

// The questions of a recheck.
const (
	aboutBlocks     topic = "blocks"      // what the node's disk has in some blocks
	aboutSaveBlocks topic = "save-blocks" // has it save both versions of blocks that differ
	aboutRepair     topic = "repair"      // tells it that an administrator has chosen a version
)

// comparedBlock is one block of both copies, which are in the order of the record.
type comparedBlock struct {
	Number   int64     `json:"number"`
	Versions [2][]byte `json:"versions,omitzero"`
}

func (b comparedBlock) differs() bool { return !bytes.Equal(b.Versions[0], b.Versions[1]) }

func (b comparedBlock) equals(other comparedBlock) bool {
	return b.Number == other.Number && slices.EqualFunc(b.Versions[:], other.Versions[:], bytes.Equal)
}

// rechecks lets one recheck run at a time, and remembers the last one.
type rechecks struct {
	mu     sync.Mutex
	marked int64 // in KiB
	at     time.Time
	// isHarmless is true if no marked block has differed again.
	isHarmless bool
	blocks     []comparedBlock // the first ones that did

	// hasUnsettled is true while this node has saved blocks that no repair has followed. It needs no lock.
	hasUnsettled atomic.Bool
}

// different returns the number of bytes in which the copies are known to differ.
func (d *drbd) different() int64 {
	size, _ := strconv.ParseInt(d.read(differentSuffix), 10, 64) // Without the file, it is 0.
	return size
}

// watchDifferences also finds the marks of a comparison whose command was interrupted, or that preceded a reboot.
func (in *instance) watchDifferences(ctx context.Context) {
	for awaitTick(ctx) {
		in.rechecks.hasUnsettled.Store(hasUnsettledBlocks(builtin.SavedBlocks(in.id)))
		switch s := in.lastSeen(); {
		case !s.Exists:
		case !s.Primary || s.outOfSync == 0 || s.Connection != volume.Established:
			in.forgetDifferences()
		case in.comparisons.lastProgress().IsRunning: // It rechecks at its end.
		case s.isMirrored() && volume.IsWhole(in.view().Record) && in.rechecks.isDue(s.outOfSync):
			if _, err := in.recheck(ctx); err != nil && ctx.Err() == nil {
				in.host.Log.Warn("cannot recheck and save the blocks that differ", "volume", in.id, "error", err)
			}
		}
	}
}

func (r *rechecks) isDue(marked int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return marked != r.marked || !r.isHarmless && time.Since(r.at) >= recheckPause
}

func (r *rechecks) lastBlocks() []comparedBlock {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.blocks
}

func (in *instance) forgetDifferences() {
	if !in.rechecks.mu.TryLock() { // A recheck has seen a newer status.
		return
	}
	defer in.rechecks.mu.Unlock()
	in.rechecks.marked, in.rechecks.blocks = 0, nil
	_ = removeIfExists(in.file(differentSuffix)) // The next look tries again.
}

// savingTime is the part of recheckTime that remains for saving and reporting the blocks.
const savingTime = 30 * time.Second

// recheck returns the number of bytes that differ, saves those blocks, and has the cluster report them.
// A marked block that it cannot read again counts as different.
func (in *instance) recheck(ctx context.Context) (int64, error) {
	in.rechecks.mu.Lock()
	defer in.rechecks.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, recheckTime)
	defer cancel()
	status, err := in.kernelStatus(ctx)
	if err != nil {
		return 0, err
	}
	if !status.isMirrored() {
		return 0, fmt.Errorf("the mirror of %s has changed; repeat the comparison when both copies are current", in.id)
	}
	record := in.view().Record
	reading, endReading := context.WithTimeout(ctx, recheckTime-savingTime)
	defer endReading()
	blocks, different, err := in.findDifferences(reading, record, status.outOfSync<<10)
	in.rechecks.marked, in.rechecks.at = status.outOfSync, time.Now()
	in.rechecks.isHarmless, in.rechecks.blocks = different == 0, blocks
	if err != nil {
		err = fmt.Errorf("DRBD has marked %d KiB of %s as different, which cannot all be read again: %w", status.outOfSync, in.id, err)
	}
	if unsaved := in.saveOnBothNodes(ctx, record, blocks); unsaved != nil {
		err = errors.Join(err, fmt.Errorf("the copies of %s differ in %d KiB, and saving both versions has failed: %w", in.id, different>>10, unsaved))
	}
	if different > in.different() {
		in.announceDifferences(ctx, different, len(blocks), err)
	}
	return different, errors.Join(err, in.write(differentSuffix, strconv.FormatInt(different, 10)))
}

// findDifferences returns the first blocks that still differ, and how many of the marked bytes may do so.
// After an error, it returns what it knows so far.
func (in *instance) findDifferences(ctx context.Context, record volume.Record, marked int64) (blocks []comparedBlock, different int64, err error) {
	if marked == 0 {
		return nil, 0, nil
	}
	numbers, err := in.markedBlocks(ctx, record.Minor, int(min(marked/blockSize, maxRechecked)))
	if err != nil {
		return nil, marked, err
	}
	different = marked
	for batch := range slices.Chunk(numbers, maxSaved) {
		first, err := in.compareBlocks(ctx, record, batch)
		if err != nil {
			return blocks, different, err
		}
		second, err := in.compareBlocks(ctx, record, batch)
		if err != nil {
			return blocks, different, err
		}
		lasting := lastingDifferences(first, second)
		different -= int64(len(batch)-len(lasting)) * blockSize
		if blocks = append(blocks, lasting...); len(blocks) >= maxSaved {
			return blocks[:maxSaved], different, nil
		}
	}
	return blocks, different, nil
}

// saveOnBothNodes provides for the loss of either host.
func (in *instance) saveOnBothNodes(ctx context.Context, record volume.Record, blocks []comparedBlock) error {
	if len(blocks) == 0 {
		return nil
	}
	_, peer := volume.CopiesOf(record, in.host.Node)
	_, err := ask(ctx, in.host, peer.Node, question{Volume: in.id, About: aboutSaveBlocks, Blocks: blocks})
	return errors.Join(err, saveBlocks(ctx, builtin.SavedBlocks(in.id), record, blocks))
}

// settleOnBothNodes ends the warning of the saved blocks, and keeps them.
func (in *instance) settleOnBothNodes(ctx context.Context, record volume.Record) error {
	_, peer := volume.CopiesOf(record, in.host.Node)
	_, err := ask(ctx, in.host, peer.Node, question{Volume: in.id, About: aboutRepair})
	return errors.Join(err, settleBlocks(builtin.SavedBlocks(in.id)))
}

func settleBlocks(directory string) error {
	if !hasUnsettledBlocks(directory) {
		return nil
	}
	return atomicfile.Write(filepath.Join(directory, settledFile), nil, 0o600)
}

func hasUnsettledBlocks(directory string) bool {
	entries, _ := os.ReadDir(directory) // Without the directory, there are none.
	isSettled := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == settledFile })
	return len(entries) > 0 && !isSettled
}

// lastingDifferences leaves out a block that was written between two readings. A write under way may
// have reached only one disk, and it makes the copies equal.
func lastingDifferences(first, second []comparedBlock) (lasting []comparedBlock) {
	for i, block := range second {
		if block.differs() && block.equals(first[i]) {
			lasting = append(lasting, block)
		}
	}
	return lasting
}

// compareBlocks first syncs the file system, which writes again what has changed during its last write.
func (in *instance) compareBlocks(ctx context.Context, record volume.Record, numbers []int64) ([]comparedBlock, error) {
	if _, err := run(ctx, nil, "blockdev", "--flushbufs", devicePath(record.Minor)); err != nil {
		return nil, err
	}
	blocks := make([]comparedBlock, len(numbers))
	for i, number := range numbers {
		blocks[i].Number = number
	}
	if err := in.addOwnVersions(ctx, record, blocks); err != nil {
		return nil, err
	}
	_, peer := volume.CopiesOf(record, in.host.Node)
	r, err := ask(ctx, in.host, peer.Node, question{Volume: in.id, About: aboutBlocks, Blocks: blocks})
	if err == nil && len(r.Blocks) != len(blocks) {
		err = fmt.Errorf("%s has returned %d of %d blocks", peer.Node, len(r.Blocks), len(blocks))
	}
	return r.Blocks, err
}

func (in *instance) addOwnVersions(ctx context.Context, record volume.Record, blocks []comparedBlock) error {
	own := slices.IndexFunc(record.Copies[:], func(c volume.Copy) bool { return c.Node == in.host.Node })
	_, disk := in.attached()
	if own < 0 || disk == "" {
		return fmt.Errorf("this node has no attached copy of %s", in.id)
	}
	var numbers []int64
	for _, block := range blocks {
		numbers = append(numbers, block.Number)
	}
	contents, err := readFromDisk(ctx, disk, numbers)
	for i, content := range contents {
		blocks[i].Versions[own] = content
	}
	return err
}

// answerRecheck is the spare's part of a recheck.
func (in *instance) answerRecheck(ctx context.Context, q question) (reply, error) {
	record := in.view().Record
	switch q.About {
	case aboutSaveBlocks:
		return reply{}, saveBlocks(ctx, builtin.SavedBlocks(in.id), record, q.Blocks)
	case aboutRepair:
		return reply{}, settleBlocks(builtin.SavedBlocks(in.id))
	}
	return reply{Blocks: q.Blocks}, in.addOwnVersions(ctx, record, q.Blocks)
}

// saveBlocks writes the files NUMBER-HASH.NODE. With the hash, a later difference in the same block
// overwrites no version, and a repeated recheck adds no file.
func saveBlocks(ctx context.Context, directory string, record volume.Record, blocks []comparedBlock) error {
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return err
	}
	if err := removeIfExists(filepath.Join(directory, settledFile)); err != nil {
		return err
	}
	for _, block := range blocks {
		hash := sha256.Sum256(slices.Concat(block.Versions[:]...))
		for i, content := range block.Versions {
			path := filepath.Join(directory, fmt.Sprintf("%d-%x.%s", block.Number, hash[:4], record.Copies[i].Node))
			if saved, _ := os.ReadFile(path); bytes.Equal(saved, content) {
				continue
			}
			if err := atomicfile.WriteUnsynced(path, content, 0o600); err != nil {
				return err
			}
		}
	}
	_, err := run(ctx, nil, "sync", "--file-system", directory)
	return err
}

// announceDifferences records an event, which remains when a resync has overwritten one version.
func (in *instance) announceDifferences(ctx context.Context, different int64, saved int, notSaved error) {
	text := fmt.Sprintf("the copies of %s differ in %d KiB; both versions of %d KiB are saved in %s",
		in.id, different>>10, saved*blockSize>>10, builtin.SavedBlocks(in.id))
	if notSaved != nil {
		text = notSaved.Error()
	}
	event := cluster.Event{Kind: "resource", Severity: "warning", Node: in.host.Node, Resource: in.id, Text: text}
	if err := in.host.Daemon.Commit(ctx, cluster.Command{Event: &event}); err != nil {
		in.host.Log.Warn("cannot record an event", "event", text, "error", err)
	}
}

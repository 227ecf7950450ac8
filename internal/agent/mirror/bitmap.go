package mirror

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

const (
	// bitmapTime is how long DRBD may take to write its bitmap after a comparison, and drbdmeta to read it.
	bitmapTime = time.Minute
	// maxDump is enough for the first maxRechecked blocks, however they are spread.
	maxDump = 8 << 20
)

// markedBlocks returns the numbers of the first blocks that DRBD has marked as out of sync.
func (d *drbd) markedBlocks(ctx context.Context, minor, count int) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, bitmapTime)
	defer cancel()
	_, disk := d.attached()
	for {
		dump := &spawn.Head{Limit: maxDump}
		// The option only permits the read from a disk that DRBD has open.
		job := spawn.Job{Args: metaCommand(minor, d.backingDevice(disk), "dump-md", "--force"), Dir: "/", Stdout: dump}
		if err := spawn.Run(ctx, job); err != nil {
			return nil, fmt.Errorf("drbdmeta cannot read the bitmap: %w", err)
		}
		blocks := parseBitmap(dump.String(), count)
		if len(blocks) == count {
			return blocks, nil
		}
		if !cadence.Sleep(ctx, time.Second) {
			return nil, fmt.Errorf("the bitmap on the disk has only %d of %d blocks", len(blocks), count)
		}
	}
}

// parseBitmap returns the first set bits in the output of 'drbdmeta dump-md'. That has words of 64 bits,
// each in the form "0x...;" or "COUNT times 0x...;". The lowest bit of a word is its first block.
func parseBitmap(dump string, most int) (blocks []int64) {
	const wordSize = 64
	_, bitmap, _ := strings.Cut(dump, "\nbm {")
	var first int64 // the first block of the next word
	for line := range strings.Lines(bitmap) {
		for entry := range strings.SplitSeq(line, ";") {
			word, times, ok := parseBitmapEntry(entry)
			if !ok {
				continue
			}
			end := first + times*wordSize
			for block := first; word != 0 && block < end && len(blocks) < most; block++ {
				if word>>(block%wordSize)&1 == 1 {
					blocks = append(blocks, block)
				}
			}
			first = end
		}
	}
	return blocks
}

func parseBitmapEntry(entry string) (word uint64, times int64, ok bool) {
	count, digits, isRepeated := strings.Cut(strings.TrimSpace(entry), " times ")
	if !isRepeated {
		count, digits = "1", count
	}
	times, countErr := strconv.ParseInt(count, 10, 64)
	word, wordErr := strconv.ParseUint(digits, 0, 64)
	return word, times, countErr == nil && wordErr == nil
}

package disk

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

// scanned is how much of each end of a large disk must be blank. Every known format keeps its
// signature far closer to an end.
const scanned = 128 << 20

// requireZeros fails if the disk has data after the first used bytes.
func requireZeros(f io.ReaderAt, used, size int64) error {
	buffer := aligned(1 << 20)
	chunk := int64(len(buffer))
	for at := int64(0); at < size; at += chunk {
		if at >= scanned {
			at = max(at, (size-scanned)/chunk*chunk)
		}
		n, err := f.ReadAt(buffer, at)
		if int64(n) < min(chunk, size-at) {
			return ioError("read", err)
		}
		skip := min(max(used-at, 0), int64(n))
		if rest := bytes.TrimLeft(buffer[skip:n], "\x00"); len(rest) > 0 {
			return fmt.Errorf("holds other data (at byte %d), which is never overwritten; 'wipefs' lists its signatures. "+
				"Use a blank disk, or fill this one with zeros if you are sure that it is unused", at+int64(n-len(rest)))
		}
	}
	return nil
}

func zeros(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }

// onlyTiebreaker reports whether the area has a tie-breaker's blocks, and otherwise only zeros. The
// header alone shows nothing: fdisk and mdadm leave it in place.
func onlyTiebreaker(area []byte) bool {
	for block := range slices.Chunk(area, blockSize) {
		if !zeros(block) && !(bytes.HasPrefix(block, []byte(magic)) && zeros(block[sectorSize:])) {
			return false
		}
	}
	return !zeros(area) && zeros(area[headerSize:sectorSize])
}

// sbd has a header in sector 0, and two sectors for each of up to 255 slots: the node and its
// mailbox. Both are one byte (in use; the message) followed by a node name.
const (
	sbdMagic       = "SBD_SBD_"
	sbdEntrySize   = 1 + 64
	sbdLastMessage = 5
	maxSBDSize     = 2 << 20 // with sectors of 4 KiB
)

// parseSBD returns the size of sbd's data at the start of a disk, or 0 if there is none or it is
// mixed with other data.
func parseSBD(start []byte) (size int, nodes []string) {
	if !bytes.HasPrefix(start, []byte(sbdMagic)) {
		return 0, nil
	}
	sectors, sectorSize := 1+2*int(start[9]), int(binary.BigEndian.Uint32(start[12:]))
	if !slices.Contains([]int{512, 1024, 2048, 4096}, sectorSize) || sectors*sectorSize > len(start) {
		return 0, nil
	}
	for i := range sectors {
		s := start[i*sectorSize:][:sectorSize]
		if !zeros(s[sbdEntrySize:]) || i > 0 && s[0] > sbdLastMessage {
			return 0, nil
		}
		if i%2 == 1 && s[0] != 0 {
			name, _, _ := bytes.Cut(s[1:], []byte{0})
			nodes = append(nodes, string(name))
		}
	}
	return sectors * sectorSize, nodes
}

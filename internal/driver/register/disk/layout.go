package disk

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"unsafe"

	"linuxha/internal/cluster/tiebreaker"
)

// The layout is described in PROTOCOL.md. Block 0 is the header. Each slot has a ring of promises
// and a ring of values, so that a write that arrives late cannot replace a newer one.
const (
	magic      = "HATIEBRK"
	format     = 1
	blockSize  = 4096 // the unit of I/O: a multiple of every sector size
	sectorSize = 512  // the part of a block that is used, because a disk writes it atomically
	slots      = 2
	ringSize   = 16

	scratchBlock = 1 + slots*2*ringSize // written by Check, and never read
	areaSize     = (scratchBlock + 1) * blockSize
)

var (
	errNoHeader = errors.New("is not initialised; see 'ha tiebreaker init --help'")
	errDamaged  = errors.New("is damaged")
	castagnoli  = crc32.MakeTable(crc32.Castagnoli)
)

// label identifies a disk: it is number Number, from 1, of the Count disks that were initialised together.
type label struct {
	Set           [16]byte
	Number, Count uint8
}

// value is one version of the record. The zero value is no record.
type value struct {
	// Swaps has, for each slot, the first ballot of its latest swap that led to this value. From
	// it a writer that was interrupted learns whether its swap took effect.
	Swaps  [slots]uint64
	Length uint16
	Data   [tiebreaker.MaxRecord]byte
}

func (v value) version(set [16]byte) string {
	if v == (value{}) {
		return ""
	}
	content, _ := binary.Append(set[:], binary.LittleEndian, v)
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:16])
}

// sector is the start of every block. The header has no ballot, and a promise has no value.
type sector struct {
	Magic    [8]byte
	Checksum uint32 // of the rest of the sector
	Format   uint8
	Block    uint8
	Label    label
	Ballot   uint64
	Value    value
}

const (
	checksumAt = len(magic)
	formatAt   = checksumAt + 4
	headerSize = 32 // up to Ballot
)

func (s sector) encode(block []byte) {
	clear(block[:blockSize])
	s.Magic, s.Format = [8]byte([]byte(magic)), format
	_, _ = binary.Encode(block[:sectorSize], binary.LittleEndian, s) // it fits
	binary.LittleEndian.PutUint32(block[checksumAt:], crc32.Checksum(block[formatAt:sectorSize], castagnoli))
}

func decode(block []byte) (s sector, intact bool) {
	_, _ = binary.Decode(block, binary.LittleEndian, &s)
	return s, string(s.Magic[:]) == magic && int(s.Value.Length) <= len(s.Value.Data) &&
		s.Checksum == crc32.Checksum(block[formatAt:sectorSize], castagnoli)
}

// The rings of a slot.
const (
	promises = iota
	values
)

// A ballot is 2 × round + slot, so the two writers never use the same one.
func ballotAbove(highest uint64, slot int) uint64 { return (highest/slots+1)*slots + uint64(slot) }

func blockOf(ring int, ballot uint64) int {
	return 1 + (int(ballot%slots)*2+ring)*ringSize + int(ballot/slots%ringSize)
}

// view is what has been read from one or more disks. The highest promise and the highest value are
// kept separately: the newest promise says nothing about the value.
type view struct {
	promise uint64 // a value is also a promise
	ballot  uint64 // of value
	value   value
}

func (v *view) merge(o view) {
	v.promise = max(v.promise, o.promise)
	if o.ballot > v.ballot {
		v.ballot, v.value = o.ballot, o.value
	}
}

// image is the content of one intact disk.
type image struct {
	view
	label   label
	highest [slots][2]uint64 // the highest ballot in each ring
}

func parse(area []byte) (image, error) {
	header, intact := decode(area)
	switch {
	case !bytes.HasPrefix(area, []byte(magic)):
		return image{}, errNoHeader
	case intact && header.Format != format:
		return image{}, fmt.Errorf("has format %d, which this version of ha cannot read; upgrade this node", header.Format)
	}
	im := image{label: header.Label}
	for block := range scratchBlock {
		s, intact := decode(area[block*blockSize:])
		if !intact || s.Label != im.label || int(s.Block) != block {
			return image{}, fmt.Errorf("%w (block %d is invalid); %s", errDamaged, block, resetAdvice)
		}
		if block == 0 {
			continue
		}
		slot, ring := (block-1)/ringSize/2, (block-1)/ringSize%2
		im.highest[slot][ring] = max(im.highest[slot][ring], s.Ballot)
		im.promise = max(im.promise, s.Ballot)
		if ring == values {
			im.merge(view{ballot: s.Ballot, value: s.Value})
		}
	}
	return im, nil
}

const resetAdvice = "see 'ha tiebreaker init --help' on how to reset or replace it"

// aligned returns a buffer that O_DIRECT accepts.
func aligned(size int) []byte {
	b := make([]byte, size+blockSize)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) % blockSize)
	return b[skip : skip+size]
}

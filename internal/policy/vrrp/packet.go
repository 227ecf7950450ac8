// Package vrrp is the Virtual Router Redundancy Protocol, versions 2 (RFC 3768) and 3 (RFC 5798
// and 9568): its packets and its election. It has no clock or I/O. Times are arguments, all read
// from one monotonic clock.
package vrrp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	// Protocol is VRRP's IP protocol number.
	Protocol = 112
	// TTL is that of every advertisement. A lower one shows that a router has forwarded it.
	TTL = 255
	// MaxPassword is the length of version 2's authentication data.
	MaxPassword = 8

	headerSize        = 8
	typeAdvertisement = 1
	authPassword      = 1
)

// The standard multicast groups.
var (
	Group4 = netip.MustParseAddr("224.0.0.18")
	Group6 = netip.MustParseAddr("ff02::12")
)

// Advert is an advertisement.
type Advert struct {
	Version   uint8
	ID        uint8
	Priority  uint8
	Interval  time.Duration
	Addresses []netip.Addr // of the family of the packet
	Password  string       // version 2 only
	// BareChecksum makes Marshal omit the pseudo-header from version 3 over IPv4, as in RFC 9568.
	BareChecksum bool
}

// Envelope holds the fields of the IP header that VRRP depends on.
type Envelope struct {
	From, To netip.Addr
	TTL      int
}

// IntervalRange returns the unit in which a version states its interval, and the longest interval.
func IntervalRange(version uint8) (unit, longest time.Duration) {
	if version == 2 {
		return time.Second, 255 * time.Second
	}
	return 10 * time.Millisecond, 4095 * 10 * time.Millisecond
}

// Marshal returns the payload of an IP packet between two addresses.
func (a Advert) Marshal(from, to netip.Addr) []byte {
	unit, _ := IntervalRange(a.Version)
	b := []byte{a.Version<<4 | typeAdvertisement, a.ID, a.Priority, byte(len(a.Addresses)), 0, 0, 0, 0}
	binary.BigEndian.PutUint16(b[4:], uint16(a.Interval/unit))
	for _, addr := range a.Addresses {
		b = append(b, addr.AsSlice()...)
	}
	var covered []byte
	if a.Version == 2 {
		if a.Password != "" {
			b[4] = authPassword
		}
		var password [MaxPassword]byte
		copy(password[:], a.Password)
		b = append(b, password[:]...)
	} else if !a.BareChecksum || from.Is6() {
		covered = pseudoHeader(from, to, len(b))
	}
	binary.BigEndian.PutUint16(b[6:], checksum(covered, b))
	return b
}

// Parse reads and checks the payload of an IP packet.
func Parse(b []byte, e Envelope) (Advert, error) {
	switch {
	case e.TTL != TTL:
		return Advert{}, fmt.Errorf("its TTL is %d, not %d", e.TTL, TTL)
	case len(b) < headerSize:
		return Advert{}, errors.New("it is truncated")
	case b[0]&0xf != typeAdvertisement:
		return Advert{}, fmt.Errorf("its type is %d", b[0]&0xf)
	}
	a := Advert{Version: b[0] >> 4, ID: b[1], Priority: b[2]}
	unit, _ := IntervalRange(a.Version)
	size := e.From.BitLen() / 8
	end := headerSize + int(b[3])*size
	length := end
	switch {
	case a.Version == 2 && e.From.Is4():
		a.Interval, length = time.Duration(b[5])*unit, end+MaxPassword
	case a.Version == 3:
		a.Interval = time.Duration(binary.BigEndian.Uint16(b[4:])&0xfff) * unit
	default:
		return Advert{}, fmt.Errorf("its version is %d", a.Version)
	}
	switch {
	case len(b) < length:
		return Advert{}, errors.New("it is truncated")
	case !checksumValid(a.Version, b, e):
		return Advert{}, errors.New("its checksum is wrong")
	case a.Interval == 0:
		return Advert{}, errors.New("it has no interval")
	case a.Version == 2 && b[4] > authPassword:
		return Advert{}, errors.New("it uses AH authentication, which is not supported")
	case a.Version == 2 && b[4] == authPassword:
		a.Password = strings.TrimRight(string(b[end:length]), "\x00")
	}
	for raw := range slices.Chunk(b[headerSize:end], size) {
		addr, _ := netip.AddrFromSlice(raw)
		a.Addresses = append(a.Addresses, addr)
	}
	return a, nil
}

// ErrOtherRouter is the mismatch of an advertisement that concerns other addresses.
var ErrOtherRouter = errors.New("it belongs to another virtual router with the same ID")

// Mismatch returns why a router that sends a must ignore theirs, or nil. One common address is
// enough, so that the list can be changed host by host without two masters.
func (a Advert) Mismatch(theirs Advert) error {
	common := func(addr netip.Addr) bool { return slices.Contains(a.Addresses, addr) }
	switch {
	case theirs.ID != a.ID || len(a.Addresses)+len(theirs.Addresses) > 0 && !slices.ContainsFunc(theirs.Addresses, common):
		return ErrOtherRouter
	case theirs.Version != a.Version:
		return fmt.Errorf("its version is %d, not %d", theirs.Version, a.Version)
	case theirs.Password != a.Password:
		return errors.New("its password differs")
	case a.Version == 2 && theirs.Interval != a.Interval:
		return fmt.Errorf("its interval is %v, not %v", theirs.Interval, a.Interval)
	}
	return nil
}

// checksumValid accepts both forms of version 3 over IPv4: keepalived includes a pseudo-header,
// and RFC 9568 does not.
func checksumValid(version uint8, b []byte, e Envelope) bool {
	return e.From.Is4() && checksum(nil, b) == 0 || version == 3 && checksum(pseudoHeader(e.From, e.To, len(b)), b) == 0
}

// pseudoHeader has the same sum as the pseudo-header of either IP version.
func pseudoHeader(from, to netip.Addr, length int) []byte {
	return slices.Concat(from.AsSlice(), to.AsSlice(), []byte{0, Protocol, byte(length >> 8), byte(length)})
}

// checksum is the Internet checksum (RFC 1071) of a header of even length and a payload.
func checksum(header, payload []byte) uint16 {
	var sum uint32
	for i, octet := range slices.Concat(header, payload) {
		sum += uint32(octet) << (8 * (1 - i%2))
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum&0xffff + sum>>16)
}

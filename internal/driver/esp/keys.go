package esp

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	algorithm = "rfc4106(gcm(aes))"
	// secretSize is that of a key for AES-256, and of GCM's salt.
	secretSize = 32 + 4
	tagBits    = 128
	// replayWindow is by how many packets the network may reorder.
	replayWindow = 1024
)

// Key encrypts one direction of a path.
type Key struct {
	// ID is the SPI, by which a packet names its key.
	ID     uint32 `json:"id"`
	Secret []byte `json:"secret"`
	// Lifetime is the time after which the kernel deletes the key, unless it is 0.
	Lifetime time.Duration `json:"lifetime,omitempty"`
}

// NewKey returns a random key. A key must be passed to SendWith only once, and so cannot be derived or
// stored: the kernel would begin to count its packets again, and GCM must never repeat a number.
func NewKey() Key {
	random := make([]byte, 4+secretSize)
	rand.Read(random)
	const unreserved = 1 << 8
	return Key{ID: binary.BigEndian.Uint32(random)>>1 | unreserved, Secret: random[4:]}
}

// Accept lets the peer send with a new key. Of its former keys, only the one with the ID inUse stays, so
// that no packet is lost during the change. AcceptOnly ends the change.
func (p Path) Accept(key Key, inUse uint32) error {
	return p.Reversed().addKey(key, func(state netlink.XfrmState) bool {
		return p.Reversed().isSentBy(state) && uint32(state.Spi) != inUse
	})
}

// AcceptOnly deletes the peer's other keys. The peer must already send with this one.
func (p Path) AcceptOnly(id uint32) error {
	states, err := p.states()
	if err != nil {
		return err
	}
	return deleteStates(slices.DeleteFunc(states, func(state netlink.XfrmState) bool {
		isFormer := p.Reversed().isSentBy(state) && uint32(state.Spi) != id
		return !isFormer
	}))
}

// SendWith replaces this host's key with one that the peer has accepted. It also deletes the keys of the
// port's former addresses, so that a former peer is no longer accepted.
func (p Path) SendWith(key Key) error {
	return p.addKey(key, func(state netlink.XfrmState) bool { return !p.Reversed().isSentBy(state) })
}

// Keys returns the ID of the key with which this host sends, or 0, and whether it accepts any of the peer.
func (p Path) Keys() (sending uint32, accepts bool, err error) {
	states, err := p.states()
	for _, state := range states {
		if p.isSentBy(state) {
			sending = uint32(state.Spi)
		}
	}
	return sending, slices.ContainsFunc(states, p.Reversed().isSentBy), err
}

// HasReceived reports whether an authentic packet with a key has arrived from the peer.
func (p Path) HasReceived(id uint32) (bool, error) {
	state, err := netlink.XfrmStateGet(p.Reversed().state(Key{ID: id}))
	if err != nil {
		return false, fmt.Errorf("read an ESP key: %w", err)
	}
	return state.Statistics.Packets > 0, nil
}

// addKey adds a key for the packets from Own to Peer, and then deletes the port's obsolete keys.
func (p Path) addKey(key Key, isObsolete func(netlink.XfrmState) bool) error {
	states, err := p.states()
	if err != nil {
		return err
	}
	if err := netlink.XfrmStateAdd(p.state(key)); err != nil {
		return fmt.Errorf("add an ESP key, which needs the modules %s, gcm and seqiv: %w", p.module(), err)
	}
	return deleteStates(slices.DeleteFunc(states, func(state netlink.XfrmState) bool { return !isObsolete(state) }))
}

func (p Path) module() string {
	if p.Own.Is4() {
		return "esp4"
	}
	return "esp6"
}

// state has extended sequence numbers, because a busy link uses up 32 bits within hours.
func (p Path) state(key Key) *netlink.XfrmState {
	return &netlink.XfrmState{
		Src: p.Own.AsSlice(), Dst: p.Peer.AsSlice(),
		Proto: netlink.XFRM_PROTO_ESP, Mode: netlink.XFRM_MODE_TRANSPORT, Reqid: p.requestID(),
		Spi: int(key.ID), Aead: &netlink.XfrmStateAlgo{Name: algorithm, Key: key.Secret, ICVLen: tagBits},
		ESN: true, ReplayWindow: replayWindow,
		Limits: netlink.XfrmStateLimits{TimeHard: uint64(key.Lifetime / time.Second)},
	}
}

// isSentBy reports whether a state has a key for the packets from Own to Peer.
func (p Path) isSentBy(state netlink.XfrmState) bool {
	from, _ := netip.AddrFromSlice(state.Src)
	to, _ := netip.AddrFromSlice(state.Dst)
	return from.Unmap() == p.Own && to.Unmap() == p.Peer
}

// states omits the states without an ID, by which the kernel asks an IKE daemon for a key.
func (p Path) states() ([]netlink.XfrmState, error) {
	states, err := netlink.XfrmStateList(netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list the ESP keys, which needs the module xfrm_user: %w", err)
	}
	return slices.DeleteFunc(states, func(state netlink.XfrmState) bool {
		return state.Reqid != p.requestID() || state.Spi == 0
	}), nil
}

func deleteStates(states []netlink.XfrmState) error {
	for _, state := range states {
		if err := netlink.XfrmStateDel(&state); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("delete an ESP key: %w", err)
		}
	}
	return nil
}

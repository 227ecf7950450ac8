package link

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"

	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/keys"
)

// A datagram is a header in the clear, which the seal covers, and the sealed
// heartbeat. There is no handshake: the key is derived from the cluster key, the
// sender, its incarnation and a salt drawn at its start, so one datagram is
// enough to be heard, and no key meets a nonce twice.
//
//	magic 'H', version, key id, link (1 byte each) · salt (16 bytes) ·
//	incarnation counter, datagram counter (8 bytes each) · length of name, name
const (
	magic         = 'H'
	headerVersion = 1
	linkAt        = 3 // where the header has the number of the link
	saltSize      = 16
	fixedHeader   = 4 + saltSize + 8 + 8 + 1
	maxDatagram   = fixedHeader + maxText + maxPacket + 16
)

type salt [saltSize]byte

// newAEAD derives the key of one sender's incarnation.
func newAEAD(key keys.Key, node string, counter uint64, s salt) (cipher.AEAD, error) {
	info := string(binary.BigEndian.AppendUint64([]byte("ha heartbeat\x00"+node+"\x00"), counter))
	derived, err := hkdf.Key(sha256.New, key.Secret[:], s[:], info, 32)
	if err != nil {
		return nil, fmt.Errorf("derive heartbeat key: %w", err)
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, fmt.Errorf("derive heartbeat key: %w", err)
	}
	return cipher.NewGCM(block)
}

// nonce is unique under a sender's key: each link counts its datagrams.
func nonce(link byte, number uint64) []byte {
	n := make([]byte, 12)
	n[0] = link
	binary.BigEndian.PutUint64(n[4:], number)
	return n
}

// sealer seals one incarnation's heartbeats. It belongs to the sending thread.
type sealer struct {
	node    string
	counter uint64
	salt    salt
	key     keys.Key
	aead    cipher.AEAD
	sent    [heartbeat.MaxLinks]uint64 // datagrams, by link
	plain   []byte
	out     []byte
}

// seal returns the datagram of p and m for a link, padded with zeros to at least size bytes.
// It is valid until the next call.
func (s *sealer) seal(link int, p *heartbeat.Packet, m mtuProbe, size int) ([]byte, error) {
	var err error
	if s.plain, err = appendPacket(s.plain[:0], p, m); err != nil {
		return nil, err
	}
	missing := size - (fixedHeader + len(s.node) + len(s.plain) + s.aead.Overhead())
	s.plain = append(s.plain, make([]byte, max(missing, 0))...)
	s.sent[link]++
	b := append(s.out[:0], magic, headerVersion, s.key.ID, byte(link))
	b = append(b, s.salt[:]...)
	b = binary.BigEndian.AppendUint64(b, s.counter)
	b = binary.BigEndian.AppendUint64(b, s.sent[link])
	b = appendText(b, s.node)
	s.out = s.aead.Seal(b, nonce(byte(link), s.sent[link]), s.plain, b)
	return s.out, nil
}

// Why a datagram was refused.
var (
	errForeign = errors.New("not a heartbeat of this cluster")
	errReplay  = errors.New("a heartbeat that was received before")
	errOld     = errors.New("a heartbeat of a former incarnation")
)

// session is what a receiver knows of a sender's newest incarnation.
type session struct {
	counter uint64
	salt    salt
	keyID   byte
	aead    cipher.AEAD
	windows [heartbeat.MaxLinks]window
}

// opener opens peers' datagrams. Callers serialise its use.
type opener struct {
	ring     *keys.Ring
	sessions map[string]*session
	plain    []byte // reused
}

// use changes the ring, and forgets senders whose key is not in it any more.
func (o *opener) use(ring *keys.Ring) {
	if ring == o.ring {
		return
	}
	maps.DeleteFunc(o.sessions, func(_ string, s *session) bool {
		was, _ := o.ring.Find(s.keyID)
		is, _ := ring.Find(s.keyID)
		return is != was
	})
	o.ring = ring
}

// open checks a datagram that came in on a link and returns its content.
// Nothing is remembered of a datagram that does not check.
func (o *opener) open(link int, datagram []byte) (p heartbeat.Packet, m mtuProbe, err error) {
	if len(datagram) > maxDatagram {
		return p, m, errForeign
	}
	r := reader{b: datagram}
	fixed := r.take(fixedHeader - 1)
	name := string(r.take(int(r.byte())))
	if !r.ok() || fixed[0] != magic || fixed[1] != headerVersion || int(fixed[linkAt]) != link {
		return p, m, errForeign
	}
	header := datagram[:fixedHeader+len(name)]
	keyID, number := fixed[2], binary.BigEndian.Uint64(fixed[4+saltSize+8:])
	counter := binary.BigEndian.Uint64(fixed[4+saltSize:])
	s := o.sessions[name]
	switch {
	case s != nil && counter < s.counter:
		return p, m, errOld
	case s == nil || counter > s.counter || salt(fixed[4:4+saltSize]) != s.salt || keyID != s.keyID:
		key, ok := o.ring.Find(keyID)
		if !ok {
			return p, m, errForeign
		}
		same := s != nil && counter == s.counter
		if same && salt(fixed[4:4+saltSize]) != s.salt {
			return p, m, errForeign // one incarnation draws one salt
		}
		aead, err := newAEAD(key, name, counter, salt(fixed[4:4+saltSize]))
		if err != nil {
			return p, m, err
		}
		fresh := &session{counter: counter, salt: salt(fixed[4 : 4+saltSize]), keyID: keyID, aead: aead}
		if same {
			fresh.windows = s.windows // the key was changed, the datagrams are counted on
		}
		s = fresh
	}
	plain, err := s.aead.Open(o.plain[:0], nonce(byte(link), number), r.b, header)
	if err != nil {
		return p, m, errForeign
	}
	o.plain = plain
	if p, m, err = decodePacket(plain); err != nil {
		return p, m, err
	}
	if p.Node != name || p.Counter != counter {
		return p, m, errForeign
	}
	if !s.windows[link].accept(number) {
		return p, m, errReplay
	}
	o.sessions[name] = s
	return p, m, nil
}

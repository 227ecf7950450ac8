package vrrp

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"
)

var (
	vip4, vip6 = netip.MustParseAddr("10.0.0.100"), netip.MustParseAddr("fd00::100")
	via4       = Envelope{From: netip.MustParseAddr("10.0.0.1"), To: Group4, TTL: TTL}
	via6       = Envelope{From: netip.MustParseAddr("fe80::1"), To: Group6, TTL: TTL}
)

// The bytes were computed apart from this package, from the RFCs' diagrams.
var samples = []struct {
	advert   Advert
	envelope Envelope
	bytes    string
}{
	{Advert{2, 51, 100, time.Second, []netip.Addr{vip4}, "secret", false}, via4, "213364010101331a0a0000647365637265740000"},
	{Advert{2, 51, 0, 255 * time.Second, []netip.Addr{vip4, vip4.Next()}, "", false}, via4, "2133000200ffc9020a0000640a0000650000000000000000"},
	{Advert{3, 51, 250, 100 * time.Millisecond, []netip.Addr{vip4}, "", false}, via4, "3133fa01000adfcc0a000064"},
	{Advert{3, 255, 1, 40950 * time.Millisecond, []netip.Addr{vip6}, "", false}, via6, "31ff01010fffc0e0fd000000000000000000000000000100"},
}

func TestPackets(t *testing.T) {
	for _, s := range samples {
		b := s.advert.Marshal(s.envelope.From, s.envelope.To)
		if got := hex.EncodeToString(b); got != s.bytes {
			t.Errorf("%+v is\n%s, want\n%s", s.advert, got, s.bytes)
		}
		if got, err := Parse(b, s.envelope); err != nil || !reflect.DeepEqual(got, s.advert) {
			t.Errorf("%+v is read as %+v, %v", s.advert, got, err)
		}
		for bit := range 8 * len(b) {
			b[bit/8] ^= 1 << (bit % 8)
			if _, err := Parse(b, s.envelope); err == nil {
				t.Errorf("%+v passes with bit %d flipped", s.advert, bit)
			}
			b[bit/8] ^= 1 << (bit % 8)
		}
	}
}

func TestParseChecks(t *testing.T) {
	// edited returns a sample with one byte changed, and a checksum without a pseudo-header.
	edited := func(sample, at int, value byte) []byte {
		b, _ := hex.DecodeString(samples[sample].bytes)
		b[at], b[6], b[7] = value, 0, 0
		binary.BigEndian.PutUint16(b[6:], checksum(nil, b))
		return b
	}
	for _, c := range []struct {
		packet   []byte
		envelope Envelope
		want     string
	}{
		{edited(2, 1, 51), via4, ""}, // the checksum of RFC 9568
		{edited(3, 1, 51), via6, "checksum"},
		{edited(2, 1, 51), Envelope{via4.From, via4.To, 254}, "TTL is 254"},
		{edited(2, 0, 0x32), via4, "type"},
		{edited(2, 0, 0x41), via4, "version"},
		{edited(3, 0, 0x21), via6, "version"},
		{edited(2, 3, 2), via4, "truncated"},
		{edited(2, 5, 0), via4, "no interval"},
		{edited(0, 4, 2), via4, "AH"},
		{nil, via4, "truncated"},
	} {
		if _, err := Parse(c.packet, c.envelope); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%x: got %v, want %q", c.packet, err, c.want)
		}
	}
}

func TestMismatch(t *testing.T) {
	for _, c := range []struct {
		sample int
		change func(*Advert)
		want   string
	}{
		{0, func(a *Advert) { a.Priority, a.Addresses = 7, []netip.Addr{vip4.Next(), vip4} }, ""},
		{2, func(a *Advert) { a.Interval = time.Second }, ""},
		{0, func(a *Advert) { a.Interval = 2 * time.Second }, "interval"},
		{0, func(a *Advert) { a.Password = "" }, "password"},
		{0, func(a *Advert) { a.Version = 3 }, "version"},
		{0, func(a *Advert) { a.ID++ }, "another virtual router"},
		{0, func(a *Advert) { a.Addresses = nil }, "another virtual router"},
		{0, func(a *Advert) { a.Addresses = []netip.Addr{vip4.Next()} }, "another virtual router"},
	} {
		ours := samples[c.sample].advert
		theirs := ours
		c.change(&theirs)
		if err := ours.Mismatch(theirs); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v, want %q", theirs, err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range samples {
		f.Add(s.advert.Marshal(s.envelope.From, s.envelope.To), s.envelope.From.Is4())
	}
	f.Fuzz(func(t *testing.T, b []byte, is4 bool) {
		e := via6
		if is4 {
			e = via4
		}
		if len(b) >= headerSize { // or hardly any input would get past the checksum
			var header []byte
			if b[6], b[7] = 0, 0; !is4 {
				header = pseudoHeader(e.From, e.To, len(b))
			}
			binary.BigEndian.PutUint16(b[6:], checksum(header, b))
		}
		a, err := Parse(b, e)
		if err != nil {
			return
		}
		if again, err := Parse(a.Marshal(e.From, e.To), e); err != nil || !reflect.DeepEqual(a, again) {
			t.Errorf("%+v comes back as %+v, %v", a, again, err)
		}
	})
}

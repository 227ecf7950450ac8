package hba

import (
	"math/bits"
	"net/netip"
	"slices"
	"strings"

	"linuxha/internal/cluster/builtin"
)

// Rule is a line of pg_hba.conf.
type Rule struct {
	kind, databases, users, address string
	method, options                 string
}

// Parse reads a line. A malformed one gives a rule that matches no connection.
func Parse(line string) Rule {
	fields := builtin.HBAFields(line)
	if len(fields) >= 4 && fields[0] == "local" {
		fields = slices.Insert(fields, 3, "")
	}
	if len(fields) < 5 {
		return Rule{}
	}
	r, rest := Rule{kind: fields[0], databases: fields[1], users: fields[2], address: fields[3]}, fields[4:]
	if mask, err := netip.ParseAddr(rest[0]); err == nil && len(rest) > 1 {
		r.address, rest = withMask(r.address, mask), rest[1:]
	}
	slices.Sort(rest[1:])
	r.method, r.options = rest[0], strings.Join(rest[1:], " ")
	if r.kind == "local" && r.method == "ident" {
		r.method = "peer"
	}
	return r
}

// withMask writes an address and its mask as a prefix, unless the mask has gaps.
func withMask(address string, mask netip.Addr) string {
	length := 0
	for _, b := range mask.AsSlice() {
		length += bits.OnesCount8(b)
	}
	ip, err := netip.ParseAddr(address)
	if err != nil || netip.PrefixFrom(mask, length).Masked().Addr() != mask {
		return address + " " + mask.String()
	}
	return netip.PrefixFrom(ip, length).String()
}

// String leaves out the options, which may contain passwords.
func (r Rule) String() string {
	return strings.Join([]string{r.kind, r.databases, strings.TrimSpace(r.users + " " + r.address), r.method}, " ")
}

// set is the databases, users or addresses that one word selects.
type set struct {
	word    string
	network netip.Prefix
	opaque  bool // only the server knows its members, as of a group or a host name
}

// physicalReplication is no database, so "all" does not select it.
var physicalReplication = set{word: "\x00"}

func users(word string) set {
	return set{word: word, opaque: strings.IndexAny(word, "+@/") == 0}
}

func databases(word string) set {
	switch word {
	case "replication":
		return physicalReplication
	case "sameuser", "samerole", "samegroup":
		return set{word: word, opaque: true}
	}
	return users(word)
}

func addresses(word string) set {
	network, err := netip.ParsePrefix(word)
	return set{word: word, network: network, opaque: err != nil}
}

func (s *set) contains(other *set) bool {
	if s.network.IsValid() && other.network.IsValid() {
		return s.network.Bits() <= other.network.Bits() && s.network.Contains(other.network.Addr())
	}
	return s.word == other.word || s.word == "all" && *other != physicalReplication
}

func (s *set) mayOverlap(other *set) bool {
	if s.contains(other) || other.contains(s) {
		return true
	}
	return (s.opaque || other.opaque) && *s != physicalReplication && *other != physicalReplication
}

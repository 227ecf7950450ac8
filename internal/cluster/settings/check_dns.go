package settings

import (
	"cmp"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// DNSScheme begins the URL of a DNS query (RFC 4501).
const DNSScheme = "dns:"

// Query is what a DNS check asks.
type Query struct {
	Server netip.AddrPort
	Name   string // without the last dot
	Type   string // one of QueryTypes
}

// QueryTypes are the types of record that a check can ask for.
var QueryTypes = []string{"A", "AAAA", "CNAME", "MX", "NS", "PTR", "SOA", "SRV", "TXT"}

var (
	errNoQuery = errors.New(`write a name such as "www.example.org", ` +
		`or a URL such as "dns://127.0.0.1:5353/example.org?type=SOA"`)
	errQueryType = errors.New("the type is one of " + strings.Join(QueryTypes, ", "))
)

// QueryOf returns the query of a DNS check. A name alone asks port 53 of this host for an IPv4 address.
func QueryOf(c Check) (Query, error) {
	if c.DNS == "" {
		return Query{}, errNoQuery
	}
	u, err := url.Parse(DNSScheme + strings.TrimPrefix(c.DNS, DNSScheme))
	if err != nil || u.User != nil || u.Fragment != "" {
		return Query{}, errNoQuery
	}
	address, err := netip.ParseAddr(cmp.Or(u.Hostname(), "127.0.0.1"))
	if err != nil {
		return Query{}, errors.New("name the server by its IP address, which needs no DNS")
	}
	port := cmp.Or(u.Port(), "53")
	name := strings.TrimSuffix(cmp.Or(u.Opaque, strings.TrimPrefix(u.Path, "/")), ".")
	if !isPort(port) || !isDomainName(name) {
		return Query{}, errNoQuery
	}
	kind, hasType := strings.CutPrefix(strings.ToUpper(cmp.Or(u.RawQuery, "type=A")), "TYPE=")
	if !hasType || !slices.Contains(QueryTypes, kind) {
		return Query{}, errQueryType
	}
	number, _ := strconv.ParseUint(port, 10, 16)
	return Query{Server: netip.AddrPortFrom(address, uint16(number)), Name: name, Type: kind}, nil
}

func isDomainName(name string) bool {
	const (
		longestName  = 253
		longestLabel = 63
		characters   = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	)
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > longestLabel || strings.Trim(label, characters) != "" {
			return false
		}
	}
	return len(name) <= longestName
}

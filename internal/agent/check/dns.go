package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// resendPause is how long a query waits before it is sent again, because UDP may lose it.
const resendPause = 400 * time.Millisecond

// maxReply is more than a server sends by UDP to a client that announces no buffer size.
const maxReply = 4096

var recordTypes = map[string]dnsmessage.Type{
	"A": dnsmessage.TypeA, "AAAA": dnsmessage.TypeAAAA, "CNAME": dnsmessage.TypeCNAME,
	"MX": dnsmessage.TypeMX, "NS": dnsmessage.TypeNS, "PTR": dnsmessage.TypePTR,
	"SOA": dnsmessage.TypeSOA, "SRV": dnsmessage.TypeSRV, "TXT": dnsmessage.TypeTXT,
}

// responseCodes have the names that dig and host show.
var responseCodes = map[dnsmessage.RCode]string{
	dnsmessage.RCodeFormatError:    "FORMERR",
	dnsmessage.RCodeServerFailure:  "SERVFAIL",
	dnsmessage.RCodeNameError:      "NXDOMAIN",
	dnsmessage.RCodeNotImplemented: "NOTIMP",
	dnsmessage.RCodeRefused:        "REFUSED",
}

// resolve runs a DNS check.
func resolve(ctx context.Context, c cluster.Check) (subject string, err error) {
	q, err := settings.QueryOf(c)
	if err != nil {
		return "the query", fmt.Errorf("is not valid: %w", err)
	}
	return querySubject(q), exchange(ctx, netip.Addr{}, q)
}

// QueryFrom sends a query from one of this host's addresses, and returns why it has failed, or "".
func QueryFrom(ctx context.Context, source netip.Addr, q settings.Query) (reason string) {
	switch err := exchange(ctx, source, q); {
	case err == nil:
		return ""
	case ctx.Err() != nil:
		return querySubject(q) + " got no reply from that address"
	default:
		return querySubject(q) + " " + err.Error()
	}
}

func querySubject(q settings.Query) string { return "the DNS query for " + q.Name }

// exchange repeats a query until it is answered, or ctx ends. Like a client, it ignores a reply that
// comes from another address than the one that it has asked.
func exchange(ctx context.Context, source netip.Addr, q settings.Query) error {
	question := dnsmessage.Question{
		Name: dnsmessage.MustNewName(q.Name + "."), Type: recordTypes[q.Type], Class: dnsmessage.ClassINET,
	}
	query := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: uint16(rand.Uint32()), RecursionDesired: true},
		Questions: []dnsmessage.Question{question},
	}
	packet, err := query.Pack()
	if err != nil {
		return fmt.Errorf("is not valid: %w", err)
	}
	conn, err := net.DialUDP("udp", &net.UDPAddr{IP: source.AsSlice()}, net.UDPAddrFromAddrPort(q.Server))
	if err != nil {
		return networkError(err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	for ctx.Err() == nil {
		reply, err := ask(conn, packet, query.ID)
		switch {
		case err == nil:
			return judgeReply(reply, q)
		case !errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() == nil:
			return networkError(err)
		}
	}
	return ctx.Err()
}

// ask sends a query once, and waits a short time for the reply with its ID.
func ask(conn net.Conn, packet []byte, id uint16) (*dnsmessage.Message, error) {
	if err := conn.SetDeadline(time.Now().Add(resendPause)); err != nil {
		return nil, err
	}
	if _, err := conn.Write(packet); err != nil {
		return nil, err
	}
	buffer := make([]byte, maxReply)
	for {
		n, err := conn.Read(buffer)
		if err != nil {
			return nil, err
		}
		var reply dnsmessage.Message
		err = reply.Unpack(buffer[:n])
		isReadable := err == nil || reply.Truncated // a server may cut a message in the middle of a record
		if isReadable && reply.Response && reply.ID == id {
			return &reply, nil
		}
	}
}

// judgeReply requires a record of the query's type. A truncated reply shows that the server has some.
func judgeReply(reply *dnsmessage.Message, q settings.Query) error {
	if reply.RCode != dnsmessage.RCodeSuccess {
		return fmt.Errorf("returned %s", cmp.Or(responseCodes[reply.RCode], fmt.Sprintf("code %d", reply.RCode)))
	}
	hasType := func(r dnsmessage.Resource) bool { return r.Header.Type == recordTypes[q.Type] }
	if !reply.Truncated && !slices.ContainsFunc(reply.Answers, hasType) {
		return fmt.Errorf("returned no %s record", q.Type)
	}
	return nil
}

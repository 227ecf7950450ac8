package session

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"linuxha/internal/agent/postgres/certs"
)

// Certificates returns the TLS certificate that a server presents, followed by its CAs. It does not log in.
func Certificates(ctx context.Context, address string) ([]*x509.Certificate, error) {
	deadline := time.Now().Add(2 * time.Second)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	secured := tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	defer secured.Close()
	conn.SetDeadline(deadline)
	request, _ := new(pgproto3.SSLRequest).Encode(nil) // it is a constant
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	var answer [1]byte
	if _, err := conn.Read(answer[:]); err != nil || answer[0] != 'S' {
		return nil, errors.Join(errors.New("the server does not offer TLS"), err)
	}
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return secured.ConnectionState().PeerCertificates, nil
}

// useHostAddresses implements libpq's option hostaddr, which pgconn lacks: the client connects to these
// addresses, and expects the name in host of the server's certificate.
func useHostAddresses(config *pgconn.Config) {
	addresses := config.RuntimeParams["hostaddr"]
	if addresses == "" {
		return
	}
	delete(config.RuntimeParams, "hostaddr")
	config.Fallbacks = nil
	config.LookupFunc = func(context.Context, string) ([]string, error) { return strings.Split(addresses, ","), nil }
	// Go's own verification ignores a common name, so it would refuse servers that libpq accepts.
	config.TLSConfig.InsecureSkipVerify = true
	config.TLSConfig.VerifyConnection = func(state tls.ConnectionState) error {
		return certs.Verify(state.PeerCertificates, config.TLSConfig.RootCAs, config.Host)
	}
}

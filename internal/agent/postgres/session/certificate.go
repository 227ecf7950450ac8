package session

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// Certificate returns the TLS certificate that a server presents, in DER format. It does not log in.
func Certificate(ctx context.Context, address string) ([]byte, error) {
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
	return secured.ConnectionState().PeerCertificates[0].Raw, nil
}

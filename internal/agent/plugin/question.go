package plugin

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"time"

	"linuxha/internal/cluster"
)

// Most protocols between nodes have one question and one answer, both JSON.
const (
	// QuestionTime is how long a server may take to read a question and to answer it.
	QuestionTime = 10 * time.Second
	maxMessage   = 32 << 20
)

// Ask sends a question to a member's Server, and reads the answer.
func Ask(ctx context.Context, node Node, to *cluster.Member, protocol string, question, answer any) error {
	conn, err := node.Dial(ctx, to, protocol)
	if err != nil {
		return err
	}
	defer conn.Close()
	socket := conn
	if secure, ok := conn.(*tls.Conn); ok { // closing that one would first write to a peer that may hang
		socket = secure.NetConn()
	}
	stop := context.AfterFunc(ctx, func() { socket.Close() })
	defer stop()
	if err := json.NewEncoder(conn).Encode(question); err != nil {
		return errors.Join(err, ctx.Err())
	}
	if err := json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(answer); err != nil {
		return errors.Join(err, ctx.Err())
	}
	return nil
}

// ReadQuestion reads what Ask has sent, and limits the connection to QuestionTime.
func ReadQuestion(conn net.Conn, question any) error {
	conn.SetDeadline(time.Now().Add(QuestionTime))
	return json.NewDecoder(io.LimitReader(conn, maxMessage)).Decode(question)
}

package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/traffic"
)

// wrongStatus is the error of a page with a status that its check does not accept.
type wrongStatus int

func (code wrongStatus) Error() string { return fmt.Sprintf("returned %d", int(code)) }

// errEmpty is no failure: the check accepts the response, but that is a redirect or an error page.
var errEmpty = errors.New("returned no page")

var errWrongBody = errors.New("returned a body without the expected text")

var errIncomplete = errors.New("got no complete response")

// isAnswer reports whether a check has failed because of what a page has returned.
func isAnswer(err error) bool {
	_, isStatus := errors.AsType[wrongStatus](err)
	return isStatus || errors.Is(err, errWrongBody)
}

// symptomOf classifies a failure other than a timeout.
func symptomOf(c cluster.Check, err error) traffic.Symptom {
	if code, ok := errors.AsType[wrongStatus](err); ok {
		return traffic.Status(int(code))
	}
	if _, ok := errors.AsType[syscall.Errno](err); ok && c.Command == "" || errors.Is(err, errIncomplete) {
		return traffic.NoAnswer
	}
	return traffic.Other
}

// watchServer tells a slow page from a server that hangs. It asks the server once half of the timeout
// is over, so that the symptom is known when the probe ends with ctx.
func watchServer(ctx context.Context, c cluster.Check) (symptom func() traffic.Symptom) {
	var answered atomic.Bool
	if c.HTTP != "" {
		timer := time.AfterFunc(c.Timeout/2, func() { answered.Store(serverAnswers(ctx, c)) })
		context.AfterFunc(ctx, func() { timer.Stop() })
	}
	return func() traffic.Symptom {
		if answered.Load() {
			return traffic.Timeout
		}
		return traffic.Hang
	}
}

// serverAnswers sends an invalid request. A web server refuses that by itself, with or without TLS,
// while any valid one might wait for the application.
func serverAnswers(ctx context.Context, c cluster.Check) bool {
	address := net.JoinHostPort(c.Target(), fmt.Sprint(cluster.CheckPort(c)))
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	context.AfterFunc(ctx, func() { conn.Close() })
	if _, err := io.WriteString(conn, "ha-check\r\n\r\n"); err != nil {
		return false
	}
	_, _ = conn.Read(make([]byte, 1)) // closing the connection is an answer too
	return ctx.Err() == nil
}

package healthport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/view/status"
)

// emptyNode runs nothing, so its ports answer 503.
type emptyNode struct{}

func (emptyNode) View() *status.View       { return &status.View{} }
func (emptyNode) Changed() <-chan struct{} { return nil }

func listen(t *testing.T) (*net.TCPListener, uint16) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	return listener, uint16(listener.Addr().(*net.TCPAddr).Port)
}

// serving returns a server with one port on loopback.
func serving(t *testing.T) (*Server, uint16) {
	listener, number := listen(t)
	defer listener.Close()
	file, err := listener.File()
	if err != nil {
		t.Fatal(err)
	}
	s := New(emptyNode{}, Sockets{file})
	s.Set(map[uint16]string{number: "web"})
	return s, number
}

func send(t *testing.T, port uint16, request string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	fmt.Fprint(conn, request)
	return conn
}

func expect(t *testing.T, conn net.Conn, code int, end string) {
	t.Helper()
	if got, err := io.ReadAll(conn); !strings.HasPrefix(string(got), fmt.Sprint("HTTP/1.1 ", code)) || !strings.HasSuffix(string(got), end) {
		t.Errorf("got %q (%v), want %d and %q", got, err, code, end)
	}
}

const check = "OPTIONS / HTTP/1.0\r\n\r\n"

func TestRequests(t *testing.T) {
	s, port := serving(t)
	defer s.Set(nil)
	expect(t, send(t, port, check), 503, "Unavailable\n")
	expect(t, send(t, port, "GET / HTTP/1.1\n\n"), 503, "Unavailable\n")
	expect(t, send(t, port, "HEAD / HTTP/1.1\r\nHost: x\r\n\r\n"), 503, "\r\n\r\n")
	expect(t, send(t, port, "POST /switchover HTTP/1.1\r\n\r\n"), 400, "plain HTTP\n")
	expect(t, send(t, port, "\n"), 400, "plain HTTP\n")
	expect(t, send(t, port, strings.Repeat("x", maxRequest)), 400, "plain HTTP\n")
}

func TestIdleConnectionsKeepNoCheckOut(t *testing.T) {
	s, port := serving(t)
	defer s.Set(nil)
	for range 2 * maxConnections {
		send(t, port, "")
	}
	expect(t, send(t, port, check), 503, "")
	p := s.ports[port]
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.open) > maxConnections {
		t.Errorf("%d connections are open", len(p.open))
	}
}

func TestTheSuccessorAnswersQueuedConnections(t *testing.T) {
	s, port := serving(t)
	next := New(emptyNode{}, s.Close())
	queued := send(t, port, check)
	next.Set(map[uint16]string{port: "web"})
	expect(t, queued, 503, "")
	next.Set(nil)
	if _, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port)); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a removed port: %v", err)
	}
}

func TestAPortInUseIsReportedUntilItIsFree(t *testing.T) {
	other, port := listen(t)
	s, wanted := New(emptyNode{}, nil), map[uint16]string{port: "web"}
	defer s.Set(nil)
	if s.Set(wanted) || !errors.Is(s.Failures()[port], syscall.EADDRINUSE) {
		t.Errorf("while it is in use: %v", s.Failures())
	}
	other.Close()
	if !s.Set(wanted) || len(s.Failures()) > 0 {
		t.Errorf("when it is free: %v", s.Failures())
	}
}

func TestAClosingPortRepeatsWhatItCannotSettle(t *testing.T) {
	next := Reply{Code: 200}
	p := &port{closing: make(chan struct{}), judge: func(string) Reply { return next }}
	p.reply("/replica")
	close(p.closing)
	for _, c := range []struct {
		target      string
		provisional bool
		want        int
	}{{"/replica", true, 200}, {"/replica", false, 503}, {"/primary", true, 503}} {
		next = Reply{Code: 503, Provisional: c.provisional}
		if got := p.reply(c.target); got.Code != c.want {
			t.Errorf("%+v: got %d", c, got.Code)
		}
	}
}

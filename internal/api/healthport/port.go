package healthport

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	maxConnections = 64 // per port
	maxTargets     = 64 // whose last reply is kept
	maxRequest     = 8 << 10
	requestTime    = 5 * time.Second
	lastRequest    = 100 * time.Millisecond // for a connection that is open when its port closes
	acceptPause    = 50 * time.Millisecond  // after an error, such as too many open files
)

// port serves one listener, with one request per connection. It does not use net/http's server,
// which drops accepted connections at a shutdown, and rejects checks that Patroni accepts.
type port struct {
	listener *net.TCPListener
	judge    func(target string) Reply
	closing  chan struct{}
	working  sync.WaitGroup

	mu   sync.Mutex
	open []net.Conn       // the oldest first
	last map[string]Reply // by target
}

func (p *port) serve() {
	for {
		conn, err := p.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			break
		} else if err != nil {
			time.Sleep(acceptPause)
			continue
		}
		_ = conn.SetDeadline(time.Now().Add(requestTime)) // it fails only if conn is closed
		p.admit(conn)
		p.working.Go(func() {
			defer p.release(conn)
			p.answer(conn)
		})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.open {
		_ = conn.SetReadDeadline(time.Now().Add(lastRequest))
	}
}

// admit drops the oldest connection if there are too many, so that idle ones cannot keep checks out.
func (p *port) admit(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.open) == maxConnections {
		p.open[0].Close()
		p.open = slices.Delete(p.open, 0, 1)
	}
	p.open = append(p.open, conn)
}

func (p *port) release(conn net.Conn) {
	conn.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open = slices.DeleteFunc(p.open, func(c net.Conn) bool { return c == conn })
}

func (p *port) answer(conn net.Conn) {
	lines := bufio.NewScanner(io.LimitReader(conn, maxRequest))
	if !lines.Scan() {
		return
	}
	request, complete := strings.Fields(lines.Text()), false
	for len(request) == 3 && !complete && lines.Scan() { // unread headers would turn the close into a reset
		complete = lines.Text() == ""
	}
	reply := Reply{Code: http.StatusBadRequest, Hint: "send GET, HEAD or OPTIONS in plain HTTP"}
	if complete && slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, request[0]) {
		reply = p.reply(request[1])
	}
	body := strings.TrimSuffix(http.StatusText(reply.Code)+": "+reply.Hint, ": ") + "\n"
	head := fmt.Sprintf("HTTP/1.1 %d %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n",
		reply.Code, http.StatusText(reply.Code), len(body))
	if complete && request[0] == http.MethodHead {
		body = ""
	}
	_, _ = io.WriteString(conn, head+body) // a client that has left needs no answer
}

// reply repeats its last answer if the port closes before a provisional one has settled, as when a
// leader hands over for a reload.
func (p *port) reply(target string) Reply {
	reply := p.judge(target)
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.closing:
		if last, known := p.last[target]; known && reply.Provisional {
			return last
		}
	default:
		if p.last == nil || len(p.last) == maxTargets {
			p.last = map[string]Reply{}
		}
		p.last[target] = reply
	}
	return reply
}

// stop accepts no more connections. The open ones are answered when p.working is done.
func (p *port) stop() {
	p.listener.Close()
	close(p.closing)
}

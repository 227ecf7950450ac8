package relay

import (
	"net"
	"sync"
	"time"
)

const (
	// chunk is the most that is transferred at once.
	chunk = 32 << 10
	// burst is how much unused time may be made up for, since sleeps take longer than asked.
	burst = 10 * time.Millisecond
)

// pacer keeps migrations from filling a link that heartbeats use too.
type pacer struct {
	megabits func() int // per second, at least 1

	mu   sync.Mutex
	free time.Time // when the bytes so far have had their time
}

// delay accounts for n bytes, and returns how long their connection has to pause.
func (p *pacer) delay(n int, now time.Time) time.Duration {
	cost := time.Duration(n) * 8 * time.Microsecond / time.Duration(p.megabits())
	p.mu.Lock()
	defer p.mu.Unlock()
	if earliest := now.Add(-burst); p.free.Before(earliest) {
		p.free = earliest
	}
	p.free = p.free.Add(cost)
	return p.free.Sub(now)
}

func (p *pacer) limit(conn net.Conn) net.Conn { return paced{conn, p} }

// paced limits both directions: a target may receive from several sources.
type paced struct {
	net.Conn
	pacer *pacer
}

func (c paced) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b[:min(len(b), chunk)])
	time.Sleep(c.pacer.delay(n, time.Now()))
	return n, err
}

func (c paced) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		n := min(len(b)-written, chunk)
		time.Sleep(c.pacer.delay(n, time.Now()))
		n, err = c.Conn.Write(b[written : written+n])
		written += n
	}
	return written, err
}

package stream

import (
	"crypto/tls"
	"sync"
	"time"
)

// acks acknowledges what was handed over, one frame for all of a short while:
// that something was received matters to nobody at once.
type acks struct {
	conn *tls.Conn

	mu     sync.Mutex
	newest uint64
	timer  *time.Timer // nil while nothing is owed
}

func (a *acks) owe(number uint64, pause time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.newest = number
	if a.timer == nil {
		a.timer = time.AfterFunc(pause, a.send)
	}
}

func (a *acks) send() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timer = nil
	a.conn.SetWriteDeadline(time.Now().Add(handshakeTime))
	defer a.conn.SetWriteDeadline(time.Time{})
	if _, err := a.conn.Write(appendAck(nil, a.newest)); err != nil {
		a.conn.NetConn().Close() // its reader ends the stream
	}
}

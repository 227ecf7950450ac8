package stream

import (
	"crypto/tls"
	"sync"
	"time"
)

// acks acknowledges what was handed over, one frame for all of a short while:
// that something was received matters to nobody at once.
type acks struct {
	conn  *tls.Conn
	owing *sync.Map // has these acks as a key while something is owed

	mu     sync.Mutex
	newest uint64
	timer  *time.Timer // nil while nothing is owed
}

// Acknowledge has the acknowledgements that are owed sent before their time. A quiet daemon
// calls it when it is awake anyway, and so does not wake for them.
func (s *Streams) Acknowledge() {
	for a := range s.owing.Range {
		go a.(*acks).send()
	}
}

func (a *acks) owe(number uint64, pause time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.newest = number
	if a.timer == nil {
		a.timer = time.AfterFunc(pause, a.send)
		a.owing.Store(a, nil)
	}
}

func (a *acks) send() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.timer == nil {
		return
	}
	a.timer.Stop()
	a.timer = nil
	a.owing.Delete(a)
	a.conn.SetWriteDeadline(time.Now().Add(handshakeTime))
	defer a.conn.SetWriteDeadline(time.Time{})
	if _, err := a.conn.Write(appendAck(nil, a.newest)); err != nil {
		a.conn.NetConn().Close() // its reader ends the stream
	}
}

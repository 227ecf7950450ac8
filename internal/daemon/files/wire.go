package files

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

const (
	dialTime  = 3 * time.Second
	pingPause = time.Second
	silence   = 10 * time.Second // after which the other end counts as gone
	writeTime = time.Minute      // the reader may be waiting for its disk
)

type op string

const (
	opPing op = "ping"

	// These only read.
	opScan     op = "scan"     // Set or Tree.Scope → Tree, Unseen
	opShow     op = "show"     // Tree.Entries[0].Path, after a scan → Text
	opCurrent  op = "current"  // Set, KeepsACLs → Version, Tree, Unseen
	opPrevious op = "previous" // Set → Version.Number, Tree, Installed
	opFetch    op = "fetch"    // Set, Tree.Entries → messages with Data

	// These are the steps of a session.
	opOpen    op = "open"    // Set, Tree.Scope → Version, Missed, KeepsACLs, and the digest in Text
	opPlan    op = "plan"    // Tree, Role, and the sender in Source → Plan
	opStage   op = "stage"   // Version, Source
	opInstall op = "install" // Tried → Text
	opCommit  op = "commit"  // → Text
	opClose   op = "close"
)

// message is a request or an answer. It is sent as gob, because file names need not be UTF-8.
type message struct {
	Op              op
	Set, Source     string
	Version, Missed cluster.FilesVersion
	Tree, Installed tree.Tree
	Unseen          unseen
	Role            role
	Tried           bool // a node that serves the resource has passed its checks with these files
	KeepsACLs       bool // Versions 0.7 and 0.8 send no ACL to a node that does not set this.
	Plan            client.NodeFiles
	Data            []byte
	Text, Error     string
}

// peer answers requests: another node over a wire, or this node directly.
type peer interface {
	call(message) (message, error)
	close()
}

// wire is a connection between two keepers. Both ends send pings, so that a long step can be told
// from a power cut.
type wire struct {
	conn   net.Conn
	cancel func()
	in     *gob.Decoder
	unread []byte

	sending sync.Mutex
	out     *gob.Encoder
}

// watchedReader fails when nothing at all arrives, however long a whole message takes.
type watchedReader struct{ net.Conn }

func (r watchedReader) Read(p []byte) (int, error) {
	r.SetReadDeadline(time.Now().Add(silence))
	return r.Conn.Read(p)
}

func newWire(ctx context.Context, conn net.Conn) *wire {
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { conn.Close() })
	w := &wire{conn: conn, cancel: cancel, in: gob.NewDecoder(watchedReader{conn}), out: gob.NewEncoder(conn)}
	go func() {
		for w.send(message{Op: opPing}) == nil {
			time.Sleep(pingPause)
		}
	}()
	return w
}

func (k *Keeper) dial(ctx context.Context, node string) (*wire, error) {
	limited, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	conn, err := k.Dial(limited, node)
	if err != nil {
		k.Log.Debug("cannot connect for files", "node", node, "error", err)
		return nil, fmt.Errorf("%s is unreachable", node)
	}
	return newWire(ctx, conn), nil
}

// ask makes a single request.
func (k *Keeper) ask(ctx context.Context, node string, m message) (message, error) {
	w, err := k.dial(ctx, node)
	if err != nil {
		return message{}, err
	}
	defer w.close()
	return w.call(m)
}

func (w *wire) close() { w.cancel() }

var errLost = errors.New("the connection was lost")

func (w *wire) lost(err error) error {
	if err == nil {
		return nil
	}
	w.conn.Close() // a late answer must not be taken for that of the next request
	return fmt.Errorf("%w: %v", errLost, err)
}

func (w *wire) send(m message) error {
	w.sending.Lock()
	defer w.sending.Unlock()
	w.conn.SetWriteDeadline(time.Now().Add(writeTime))
	return w.lost(w.out.Encode(m))
}

func (w *wire) receive() (message, error) {
	for {
		var m message
		switch err := w.in.Decode(&m); {
		case err != nil:
			return m, w.lost(err)
		case m.Error != "":
			return m, errors.New(m.Error)
		case m.Op != opPing:
			return m, nil
		}
	}
}

func (w *wire) call(m message) (message, error) {
	if err := w.send(m); err != nil {
		return message{}, err
	}
	return w.receive()
}

// Write sends contents.
func (w *wire) Write(p []byte) (int, error) { return len(p), w.send(message{Data: p}) }

// Read receives contents.
func (w *wire) Read(p []byte) (int, error) {
	if len(w.unread) == 0 {
		m, err := w.receive()
		if err != nil {
			return 0, err
		}
		if w.unread = m.Data; len(m.Data) == 0 {
			return 0, errors.New("the contents end early")
		}
	}
	n := copy(p, w.unread)
	w.unread = w.unread[n:]
	return n, nil
}

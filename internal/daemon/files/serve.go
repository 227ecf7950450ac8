package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"

	"linuxha/internal/daemon/files/tree"
)

// Serve answers a member until it closes the connection, or goes silent.
func (k *Keeper) Serve(ctx context.Context, conn net.Conn) {
	w := newWire(ctx, conn)
	defer w.close()
	h := &handler{Keeper: k, ctx: ctx, contents: w}
	defer h.close()
	for {
		request, err := w.receive()
		if err != nil {
			return
		}
		answer, err := h.call(request)
		if err != nil {
			answer = message{Error: err.Error()}
		}
		if w.send(answer) != nil {
			return
		}
	}
}

// handler is this node as a peer.
type handler struct {
	*Keeper
	ctx      context.Context
	contents io.Writer

	scanned tree.Tree // whose files may be shown
	session *session
	done    op // the last step of the session, if it has succeeded
}

func (h *handler) close() {
	if _, err := h.call(message{Op: opClose}); err != nil {
		h.Log.Error("cannot clean up after a push", "error", headline(err))
	}
}

func (h *handler) call(m message) (answer message, err error) {
	switch m.Op {
	case opScan, opShow, opCurrent, opPrevious, opFetch:
		return h.read(m)
	}
	s, done := h.session, h.done
	switch h.done = ""; {
	case m.Op == opOpen && s == nil:
		answer, err = h.begin(m)
	case m.Op == opPlan && done == opOpen:
		s.agreed = s.base.Unseen.knownTo(m.Source, s.agreed)
		answer.Plan, err = s.plan(m.Tree, m.Role)
	case m.Op == opStage && done == opPlan:
		err = s.stage(h.ctx, m.Version, m.Source)
	case m.Op == opInstall && done == opStage:
		answer.Text, err = s.install(h.ctx, m.Tried)
	case m.Op == opCommit && done == opInstall:
		answer.Text, err = s.savedNote(), s.commit()
	case m.Op != opClose:
		err = fmt.Errorf("unexpected request %.20q", m.Op)
	case s != nil:
		h.session, err = nil, s.close()
	}
	if err == nil {
		h.done = m.Op
	}
	return answer, err
}

func (h *handler) begin(m message) (_ message, err error) {
	if h.session, err = h.open(h.ctx, m.Set); err != nil {
		return message{}, err
	}
	s := h.session
	if !s.block.Equal(m.Tree.Scope) {
		return message{}, errors.New("it has another revision of the files block; try again")
	}
	return message{Version: s.base.Version, Missed: s.missed, Text: s.found.Digest(), KeepsACLs: true}, nil
}

func (h *handler) read(m message) (answer message, err error) {
	switch {
	case m.Op == opShow && len(m.Tree.Entries) == 1:
		answer.Text, err = publicText(h.disk(h.scanned.Scope), h.scanned, m.Tree.Entries[0].Path)
		return answer, err
	case m.Op == opScan && m.Set == "":
		answer.Tree, err = new(tree.Scanner).Scan(h.disk(m.Tree.Scope))
		return answer, err
	}
	block, err := h.block(m.Set)
	if err != nil {
		return answer, err
	}
	s := h.set(m.Set)
	r, err := s.committed()
	if err != nil {
		return answer, err
	}
	switch m.Op {
	case opScan:
		h.scanned, err = s.scanner.Scan(h.disk(block.FileScope))
		answer.Tree, answer.Unseen = h.scanned, r.Unseen
	case opCurrent:
		answer.Version, answer.Tree, answer.Unseen = r.Version, r.Current, r.Unseen
	case opPrevious:
		answer.Version.Number, answer.Tree, answer.Installed = r.PreviousNumber, r.Previous, r.Installed
	case opFetch:
		for i := 0; i < len(m.Tree.Entries) && err == nil; i++ {
			err = h.sendContents(s, h.disk(block.FileScope), m.Tree.Entries[i])
		}
	}
	return answer, err
}

// sendContents falls back on the set's own files: a newcomer also takes a deployment that is not stored yet.
func (h *handler) sendContents(s *set, d tree.Disk, e tree.Entry) error {
	err := s.read(h.contents, e)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if h.scanned.IsZero() {
		h.scanned, _ = s.scanner.Scan(d) // a failed scan finds nothing
	}
	if own := h.scanned.Find(e.Path); own.Kind == tree.File && own.Sum == e.Sum {
		return d.Read(h.contents, own)
	}
	return err
}

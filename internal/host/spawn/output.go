package spawn

import "sync"

// Head keeps the first Limit bytes that are written to it. It may be read while a program writes.
type Head struct {
	Limit int

	mu   sync.Mutex
	kept []byte
}

func (h *Head) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	room := h.Limit - len(h.kept)
	h.kept = append(h.kept, p[:min(len(p), room)]...)
	return len(p), nil
}

func (h *Head) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return string(h.kept)
}

// Tail keeps the last Limit bytes that are written to it. Read it only after the program has ended.
type Tail struct {
	Limit int

	kept []byte // up to twice Limit, so that few writes have to move it
	cut  bool
}

func (t *Tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	if len(t.kept) > t.Limit {
		t.cut = true
	}
	if len(t.kept) > 2*t.Limit {
		t.kept = append(t.kept[:0], t.Bytes()...)
	}
	return len(p), nil
}

// Bytes returns what is kept.
func (t *Tail) Bytes() []byte { return t.kept[max(len(t.kept)-t.Limit, 0):] }

// Cut reports whether anything was discarded.
func (t *Tail) Cut() bool { return t.cut }

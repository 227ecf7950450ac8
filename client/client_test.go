package client

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A daemon that is frozen accepts connections, and never answers.
func TestADaemonThatDoesNotAnswer(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	defer func(d time.Duration) { answerTime = d }(answerTime)
	answerTime = 50 * time.Millisecond
	if _, err := NewClient(socket).Status(t.Context()); !errors.Is(err, errSilent) {
		t.Errorf("%v, want %v", err, errSilent)
	}
}

func TestRequestsDuringARestart(t *testing.T) {
	const gap = 200 * time.Millisecond
	for _, tt := range []struct {
		name, method string
		noteAge      time.Duration // negative: there is none
		answered     bool
	}{
		{"a read waits for the successor", "GET", 0, true},
		{"a change is not repeated", "POST", 0, false},
		{"no restart was announced", "GET", -1, false},
		{"the successor is overdue", "GET", restartTime - gap/4, false},
	} {
		socket := filepath.Join(t.TempDir(), "s")
		if note, written := RestartNote(socket), time.Now().Add(-tt.noteAge); tt.noteAge >= 0 {
			if err := errors.Join(os.WriteFile(note, nil, 0o644), os.Chtimes(note, written, written)); err != nil {
				t.Fatal(err)
			}
		}
		server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
		successor := time.AfterFunc(gap, func() {
			if l, err := net.Listen("unix", socket); err == nil {
				server.Serve(l)
			}
		})
		err := NewClient(socket).do(t.Context(), tt.method, "/", nil, func(io.Reader) error { return nil })
		if (err == nil) != tt.answered {
			t.Errorf("%s: error %v", tt.name, err)
		}
		successor.Stop()
		server.Close()
	}
}

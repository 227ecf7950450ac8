package client

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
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

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestRequestsDuringARestart(t *testing.T) {
	for _, tt := range []struct {
		name, method string
		noteAge      time.Duration // negative: there is none
		first        error
		repeated     bool
	}{
		{"a read waits for the successor", "GET", 0, io.EOF, true},
		{"so does a change that was not sent", "POST", 0, syscall.ECONNREFUSED, true},
		{"a change may have begun", "POST", 0, io.EOF, false},
		{"no restart was announced", "GET", -1, syscall.ECONNREFUSED, false},
		{"the successor is overdue", "GET", restartTime, syscall.ECONNREFUSED, false},
	} {
		socket, tried := filepath.Join(t.TempDir(), "s"), false
		c := NewClient(socket)
		c.http.Transport = roundTripper(func(*http.Request) (*http.Response, error) {
			if tried {
				return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
			}
			tried = true
			if note, written := RestartNote(socket), time.Now().Add(-tt.noteAge); tt.noteAge >= 0 {
				if err := errors.Join(os.WriteFile(note, nil, 0o644), os.Chtimes(note, written, written)); err != nil {
					t.Fatal(err)
				}
			}
			return nil, tt.first
		})
		if err := c.do(t.Context(), tt.method, "/", nil, func(io.Reader) error { return nil }); (err == nil) != tt.repeated {
			t.Errorf("%s: error %v", tt.name, err)
		}
	}
}

package client

import (
	"errors"
	"net"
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

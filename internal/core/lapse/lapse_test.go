package lapse

import (
	"slices"
	"testing"
	"time"
)

func TestEachKindIsReportedOnceAMinute(t *testing.T) {
	var l Log
	l.Carrier(0, 0, true) // the state at the start is no lapse
	for at := time.Second; at < 90*time.Second; at += 10 * time.Second {
		l.Carrier(at, 1, false)
		l.Carrier(at+100*time.Millisecond, 1, false)
		l.Carrier(at+300*time.Millisecond, 1, true)
	}
	l.Stalled(90*time.Second, 15*time.Second)
	want := []string{"link 2 had no carrier for 300ms", "link 2 had no carrier for 300ms", "a write to its state disk took 15s"}
	if got := l.Take(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if again := l.Take(); again != nil {
		t.Errorf("reported again: %q", again)
	}
}

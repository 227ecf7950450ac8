package daemon

import (
	"testing"
	"time"
)

func TestDeadlinesWaitForTheReportsOfAWrongClock(t *testing.T) {
	const year = 365 * 24 * time.Hour
	began := time.Now().Round(0)
	var w clockWatch
	for _, step := range []struct {
		at, ahead, apart time.Duration
		inDoubt          bool
	}{
		{at: time.Second},
		{at: 2 * time.Second, ahead: time.Second},
		{at: 3 * time.Second, ahead: year, inDoubt: true},
		{at: 12 * time.Second, ahead: year, inDoubt: true},
		{at: 13 * time.Second, ahead: year},
		{at: 20 * time.Second, ahead: year, apart: -year, inDoubt: true}, // It follows another leader,
		{at: 21 * time.Second, ahead: year, inDoubt: true},               // and then succeeds it.
	} {
		if got := w.isInDoubt(began.Add(step.at+step.ahead), step.at, step.apart); got != step.inDoubt {
			t.Errorf("%+v: got %t", step, got)
		}
	}
}

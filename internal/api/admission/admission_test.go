package admission

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lane := NewLane(Limits{Slots: 2, Wait: time.Second, Memory: 1})
		first, second, third := lane.Pass(), lane.Pass(), lane.Pass()
		defer second.Close()
		defer third.Close()
		if err := errors.Join(first.Start(t.Context()), second.Start(t.Context())); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := third.Start(t.Context()); err != ErrBusy || time.Since(began) != time.Second {
			t.Errorf("a third request: %v after %v", err, time.Since(began))
		}
		if err := first.Send(0, func() error { return third.Start(t.Context()) }); err != nil {
			t.Errorf("while another answer is being sent: %v", err)
		}
	})
}

func TestMemory(t *testing.T) {
	lane := NewLane(Limits{Slots: 1, Memory: 100})
	large, small := lane.Pass(), lane.Pass()
	if err := errors.Join(large.Reserve(1000), large.Reserve(1000)); err != nil {
		t.Errorf("alone: %v", err)
	}
	if err := small.Reserve(1); err != ErrBusy {
		t.Errorf("beside a large request: %v", err)
	}
	large.Close()
	if err := large.Send(100, func() error { return small.Reserve(1) }); err != ErrBusy {
		t.Errorf("beside a large answer: %v", err)
	}
	if err := small.Reserve(1); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

func TestShareOfTheCPU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lane := NewLane(Limits{Slots: 2, CPU: 0.25})
		var used time.Duration
		lane.cpuTime = func() time.Duration { return used }
		serve := func(cpu, waiting time.Duration) {
			p := lane.Pass()
			defer p.Close()
			p.Resume(t.Context())
			used += cpu
			time.Sleep(cpu + waiting)
		}
		began := time.Now()
		for range 10 {
			serve(100*time.Millisecond, 0)
		}
		if took := time.Since(began); took != time.Second {
			t.Errorf("a short burst took %v", took)
		}
		for range 1000 {
			serve(100*time.Millisecond, 0)
		}
		if share := used.Seconds() / time.Since(began).Seconds(); share < 0.25 || share > 0.26 {
			t.Errorf("a flood got %.3f of a core", share)
		}
		time.Sleep(burst)
		began = time.Now()
		for range 10 {
			serve(0, time.Minute)
		}
		if took := time.Since(began); took != 10*time.Minute {
			t.Errorf("requests that only wait took %v", took)
		}
	})
}

// Package registertest is the contract test of register.Register, which every store runs.
package registertest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register"
)

// Name is the record that the contract test uses.
const Name = "0123456789abcdef0123456789abcdef"

// Open returns the registers of two nodes on one store that has no record yet. Run closes them.
type Open func(t *testing.T) (a, b register.Register)

// Run tests a store. The two nodes race for the record the given number of times.
func Run(t *testing.T, races int, open Open) {
	tests := []struct {
		name string
		run  func(t *testing.T, a, b register.Register)
	}{
		{"create", create},
		{"swap", swap},
		{"largest record", largest},
		{"check", check},
		{"ended context", ended},
		{"race", func(t *testing.T, a, b register.Register) { race(t, a, b, races) }},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			a, b := open(t)
			test.run(t, a, b)
			if err := errors.Join(a.Close(), b.Close()); err != nil {
				t.Errorf("close: %v", err)
			}
		})
	}
}

// Expect fails the test unless the record has this content (nil: no record). It returns the version.
func Expect(t *testing.T, r register.Register, want []byte) string {
	t.Helper()
	data, version, err := r.Read(t.Context(), Name)
	if err != nil {
		t.Fatalf("read: %v", err)
	}
	if !bytes.Equal(data, want) || (data == nil) != (want == nil) || (version == "") != (want == nil) {
		t.Fatalf("read %q with version %q, want %q", data, version, want)
	}
	return version
}

func expectSwap(t *testing.T, r register.Register, version string, data []byte, want error) {
	t.Helper()
	if err := r.Swap(t.Context(), Name, version, data); !errors.Is(err, want) {
		t.Fatalf("swap from version %q to %q: got %v, want %v", version, data, err, want)
	}
}

var one, two, three = []byte("one"), []byte("two"), []byte("three")

func create(t *testing.T, a, b register.Register) {
	Expect(t, a, nil)
	expectSwap(t, a, "", one, nil)
	if Expect(t, a, one) != Expect(t, b, one) {
		t.Error("the nodes read different versions of one record")
	}
	expectSwap(t, b, "", two, register.ErrConflict)
	expectSwap(t, a, "", three, register.ErrConflict)
	Expect(t, b, one)
}

func swap(t *testing.T, a, b register.Register) {
	expectSwap(t, a, "", one, nil)
	old := Expect(t, b, one)
	expectSwap(t, b, old, two, nil)
	expectSwap(t, a, old, three, register.ErrConflict)
	expectSwap(t, b, old, three, register.ErrConflict)
	// A swap that lost does not invalidate the current version.
	current := Expect(t, a, two)
	expectSwap(t, b, old, three, register.ErrConflict)
	expectSwap(t, a, current, three, nil)
	Expect(t, b, three)
}

func largest(t *testing.T, a, b register.Register) {
	data := make([]byte, tiebreaker.MaxRecord)
	for i := range data {
		data[i] = byte(len(data) - 1 - i) // every byte value, and a zero at the end
	}
	expectSwap(t, a, "", data, nil)
	expectSwap(t, b, Expect(t, b, data), one, nil)
	Expect(t, a, one)
}

func check(t *testing.T, a, b register.Register) {
	checkBoth := func() {
		t.Helper()
		if err := errors.Join(a.Check(t.Context(), Name), b.Check(t.Context(), Name)); err != nil {
			t.Fatalf("check: %v", err)
		}
	}
	checkBoth()
	Expect(t, a, nil)
	expectSwap(t, a, "", one, nil)
	version := Expect(t, b, one)
	checkBoth()
	Expect(t, a, one)
	expectSwap(t, b, version, two, nil)
}

func ended(t *testing.T, a, b register.Register) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := a.Read(ctx, Name); err == nil {
		t.Error("a read succeeded after its context had ended")
	}
	if err := a.Check(ctx, Name); err == nil {
		t.Error("a check succeeded after its context had ended")
	}
	Expect(t, a, nil)
	if err := b.Swap(ctx, Name, "", one); err == nil || errors.Is(err, register.ErrConflict) {
		t.Errorf("a swap after its context had ended: got %v, want an error that is no conflict", err)
	}
}

// race lets both nodes swap the same version at once. The first round creates the record.
func race(t *testing.T, a, b register.Register, rounds int) {
	version := ""
	for round := range rounds {
		var errs [2]error
		var data [2][]byte
		var both sync.WaitGroup
		for i, r := range []register.Register{a, b} {
			data[i] = fmt.Appendf(nil, "round %d, node %d", round, i)
			both.Go(func() { errs[i] = r.Swap(t.Context(), Name, version, data[i]) })
		}
		both.Wait()
		winner := 0
		if errs[0] != nil {
			winner = 1
		}
		if errs[winner] != nil || !errors.Is(errs[1-winner], register.ErrConflict) {
			t.Fatalf("round %d: got %v and %v, want one winner and one conflict", round, errs[0], errs[1])
		}
		Expect(t, a, data[winner])
		version = Expect(t, b, data[winner])
	}
}

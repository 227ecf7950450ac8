package retention

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const mb = 1 << 20

func TestVictims(t *testing.T) {
	idle, busy := Slot{Name: "idle", From: 110 * mb}, Slot{Name: "busy", From: 100 * mb, Active: true}
	for name, test := range map[string]struct {
		floor uint64
		slots []Slot
		want  string
	}{
		"no slot":                {900, nil, ""},
		"the inactive one first": {900, []Slot{busy, idle}, "idle busy"},
		"an inactive one that would free nothing": {900, []Slot{busy, {Name: "recent", From: 500 * mb}}, "busy"},
		"the older one first":                     {900, []Slot{idle, {Name: "older", From: 90 * mb}}, "older idle"},
		"a vital slot keeps the same WAL":         {900, []Slot{idle, {Name: "vital", From: 120 * mb, Vital: true}}, ""},
		"a vital slot is the oldest":              {900, []Slot{idle, {Name: "vital", From: mb, Vital: true}}, ""},
		"recovery needs most of it":               {150, []Slot{idle}, ""},
	} {
		var names []string
		for _, victim := range (Claims{test.floor * mb, test.slots}).Victims(Disk{Size: 1000 * mb}) {
			names = append(names, victim.Name)
		}
		if got := strings.Join(names, " "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestASlotIsDueAfterItsNotice(t *testing.T) {
	for _, test := range []struct {
		foreign   bool
		room      uint64
		announced time.Duration
		want      bool
	}{
		{false, 200, time.Hour, false},
		{false, 100, -time.Millisecond, false},
		{false, 100, time.Second, true},
		{true, 100, 20 * time.Second, false},
		{true, 100, 30 * time.Second, true},
		{true, 0, time.Second, false},
		{true, 60, 2 * time.Second, true},
	} {
		if got := (Slot{Foreign: test.foreign}).Due(Disk{1000 * mb, test.room * mb}, test.announced); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestTheFewestHoldersOfTemporaryFilesAreEnded(t *testing.T) {
	for name, test := range map[string]struct {
		temporary map[int]uint64
		want      []int
	}{
		"none":             {nil, nil},
		"too little":       {map[int]uint64{1: 30 * mb, 2: 30 * mb}, nil},
		"one runaway":      {map[int]uint64{1: mb, 2: 400 * mb, 3: 70 * mb}, []int{2}},
		"several together": {map[int]uint64{1: 20 * mb, 2: 40 * mb, 3: 30 * mb}, []int{2, 3}},
	} {
		if got := Holders(test.temporary, Disk{Size: 1000 * mb, Room: 100 * mb}); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestTemporaryFilesDoNotExcuseWALThatFillsTheDisk(t *testing.T) {
	if got := Holders(map[int]uint64{1: 70 * mb}, Disk{Size: 1000 * mb, Room: 40 * mb}); got != nil {
		t.Errorf("the end of %v would leave the disk short", got)
	}
}

package retention

import "testing"

func TestVictim(t *testing.T) {
	const mb = 1 << 20
	idle, busy := Slot{Name: "idle", From: 110 * mb}, Slot{Name: "busy", From: 100 * mb, Active: true}
	for name, test := range map[string]struct {
		floor uint64
		slots []Slot
		want  string
	}{
		"no slot":                {900, nil, ""},
		"the inactive one first": {900, []Slot{busy, idle}, "idle"},
		"an inactive one that would free nothing": {900, []Slot{busy, {Name: "recent", From: 500 * mb}}, "busy"},
		"the older one first":                     {900, []Slot{idle, {Name: "older", From: 90 * mb}}, "older"},
		"a vital slot keeps the same WAL":         {900, []Slot{idle, {From: 120 * mb, Vital: true}}, ""},
		"a vital slot is the oldest":              {900, []Slot{idle, {From: mb, Vital: true}}, ""},
		"recovery needs most of it":               {150, []Slot{idle}, ""},
	} {
		got := ""
		if victim := (Claims{test.floor * mb, test.slots}).Victim(Disk{Size: 1000 * mb}); victim != nil {
			got = victim.Name + map[bool]string{true: "vital"}[victim.Vital]
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

package cluster

import (
	"testing"
	"time"
)

func TestDeadlines(t *testing.T) {
	w := newWorld(t, "a")
	plain, hold := w.s.Config, Hold{Kind: HoldMaintenance}
	held := plain
	held.Options = []AttrSet{{Pairs: []NVPair{{ID: ByHand, Name: "maintenance-mode", Value: "true"}}}}
	change := func(c Config, d *DeadlineChange, t *TrialChange) Command {
		return Command{Config: &ConfigChange{Config: c, Deadline: d, Trial: t}}
	}
	hour := &DeadlineChange{hold, time.Hour}
	w.s.Format = 3
	w.rejected("older version", change(held, hour, nil))
	w.rejected("older version", change(held, nil, &TrialChange{Within: time.Hour}))
	w.s.Format = 4
	w.rejected("not in force", change(plain, hour, nil))
	w.rejected("in the future", change(held, &DeadlineChange{hold, -1}, nil))
	w.rejected("no configuration waits", change(plain, nil, &TrialChange{End: true}))

	want := start.Add(time.Duration(w.s.Index)*time.Second + time.Hour)
	w.ok(change(held, hour, nil))
	w.ok(change(held, nil, nil))
	if got := w.s.Until(hold); !got.Equal(want) {
		t.Errorf("after another change the deadline is %v, want %v", got, want)
	}
	w.ok(change(plain, nil, nil))
	w.ok(change(held, nil, nil))
	if !w.s.Until(hold).IsZero() {
		t.Error("the deadline of one maintenance would end the next")
	}

	w.ok(change(plain, nil, &TrialChange{Within: time.Minute}))
	w.ok(change(plain, nil, &TrialChange{Within: time.Hour}))
	data, err := EncodeState(w.s)
	if err != nil {
		t.Fatal(err)
	}
	if s, err := DecodeState(data, Format); err != nil || !s.Trial.Before.Has(hold) || s.Trial.Until.Before(want) {
		t.Errorf("a snapshot lacks the last confirmed configuration, or the newest deadline: %v\n%s", err, data)
	}
}

func TestADeadlineReturnsWithItsResource(t *testing.T) {
	w := newWorld(t, "a")
	w.s.Format = 4
	banned, ban := w.s.Config, Hold{HoldBan, "web", "a"}
	banned.Locations = []Location{{ID: ban.Constraint(), Resource: "web", Node: "a"}}
	w.ok(Command{Config: &ConfigChange{Config: banned, Deadline: &DeadlineChange{ban, time.Hour}}})
	w.ok(Command{Config: &ConfigChange{Trial: &TrialChange{Within: time.Minute}}})
	w.ok(Command{Config: &ConfigChange{Config: banned, Trial: &TrialChange{End: true}}})
	if w.s.Until(ban).IsZero() {
		t.Error("a ban for an hour has become one for good")
	}
}

package cluster

import (
	"bytes"
	"strconv"
	"testing"
)

func withAlert(format int) *State {
	return &State{Format: format, Lineage: Lineage{ID: "1"}, Members: []Member{{Name: "a"}},
		Config: Config{Alerts: []Alert{{ID: "log", Path: "/bin/true", Select: []string{"attributes", "troubles"}}}}}
}

func TestNoOutboxBeforeFormat4(t *testing.T) {
	for format, want := range map[int]bool{3: false, 4: true} {
		s, rejections := withAlert(format).Apply(1, &Entry{Commands: []Command{
			{Outbox: &OutboxChange{Trouble: &Notice{Kind: NoticeTrouble}}}, {Attribute: &AttributeChange{Node: "a", Name: "x", Value: "1"}},
		}})
		if data, err := EncodeState(s); err != nil || bytes.Contains(data, []byte("outbox")) != want || (rejections[0] == nil) != want {
			t.Errorf("format %d: %v, %v, %s", format, err, rejections[0], data)
		}
	}
}

func TestOutboxIsBounded(t *testing.T) {
	var e Entry
	for i := range OutboxLimit + 3 {
		e.Commands = append(e.Commands, Command{Attribute: &AttributeChange{Node: "a", Name: "x", Value: strconv.Itoa(i)}})
	}
	full, _ := withAlert(4).Apply(1, &e)
	empty, _ := full.Apply(2, &Entry{Commands: []Command{{Config: &ConfigChange{}}}})
	if o := full.Outbox; len(o.Notices) != OutboxLimit || o.Notices[0].Number != 4 || o.Delivery("log").Dropped != 3 {
		t.Errorf("%d notices, %+v", len(o.Notices), o.Deliveries)
	}
	if n := len(empty.Outbox.Notices); n > 0 {
		t.Errorf("%d notices wait for an alert that is gone", n)
	}
}

func TestLabelsAndRelaysWaitForAllNodes(t *testing.T) {
	for name, change := range map[string]*OutboxChange{
		"labels": {Service: &ServiceNews{Notice: Notice{Kind: NoticeService, Labels: Labels{State: "down"}}}},
		"relay":  {Relay: &Notice{Kind: NoticeResolved, To: "log"}},
	} {
		for format, isAccepted := range map[int]bool{19: false, 20: true} {
			_, rejections := withAlert(format).Apply(1, &Entry{Commands: []Command{{Outbox: change}}})
			if (rejections[0] == nil) != isAccepted {
				t.Errorf("%s in format %d: %v", name, format, rejections[0])
			}
		}
	}
}

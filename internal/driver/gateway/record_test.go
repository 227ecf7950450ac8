package gateway

import (
	"testing"
	"time"
)

func TestRecord(t *testing.T) {
	for _, c := range []struct {
		probes       string // + is an answer
		pause        time.Duration
		lost, steady bool
	}{
		{probes: "------"},
		{probes: "+--"},
		{probes: "+---", lost: true},
		{probes: "+---+"},
		{probes: "+--+--"},
		{probes: "+++++++", steady: true},
		{probes: "+++++++-"},
		{probes: "+++++++-++++++"},
		{probes: "+++++++", pause: 2 * time.Second},
	} {
		var r Record
		now := time.Unix(1, 0)
		for _, p := range c.probes {
			now = now.Add(Interval)
			r.Add(now, p == '+')
		}
		if steady := r.Steady(now.Add(c.pause)); r.Lost() != c.lost || steady != c.steady {
			t.Errorf("%s, then %v: lost %v, steady %v", c.probes, c.pause, r.Lost(), steady)
		}
	}
}

package scheduler_test

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
	"linuxha/internal/scheduler/rehearsal"
	"linuxha/internal/testbed/cibtest"
)

// TestObserverSharesWhatIsTheSame: what has placed resources, and so changed them, is
// used again to read the status afterwards; that must see what a new reading sees.
func TestObserverSharesWhatIsTheSame(t *testing.T) {
	now := time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)
	for seed := range uint64(400) {
		document := cibtest.Generate(seed, cibtest.Limits{Nodes: 8, Resources: 25}).Document.Bytes()
		doc, err := cib.Parse(string(document), cib.Options{Lenient: true})
		if err != nil {
			t.Fatal(err)
		}
		plan, observer, err := scheduler.Decide(&doc.Config, &doc.Status, now, scheduler.Options{})
		if err != nil {
			t.Fatal(err)
		}
		after := rehearsal.Run(&doc.Status, plan, now, nil).Status
		shared, fresh := observer.Observe(after), scheduler.Observe(&doc.Config, after, now)
		if !reflect.DeepEqual(shared, fresh) {
			t.Errorf("seed %d: the observer sees\n%s\na new reading\n%s", seed, describe(shared), describe(fresh))
		}
	}
}

func describe(o *scheduler.Observation) (text string) {
	for _, n := range o.Nodes {
		text += fmt.Sprintf("%+v\n", n)
	}
	for _, a := range o.Active {
		text += fmt.Sprintf("%+v\n", a)
	}
	return text
}

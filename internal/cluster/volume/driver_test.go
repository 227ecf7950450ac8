package volume

import (
	"errors"
	"testing"
)

// The simulator runs the driver on a model of DRBD. These tests cover what that model never does.

// fixedDevice shows one status, whatever is done to it.
type fixedDevice struct {
	status Status
	err    error
}

func (d fixedDevice) Inspect() (Status, error)     { return d.status, d.err }
func (d fixedDevice) Perform(Action, Record) error { return d.err }

// aloneOnA returns the view of a node that is about to be promoted, and its device.
func aloneOnA() (View, fixedDevice) {
	record := Record{Serial: 5, Copies: [2]Copy{{Node: "a", ID: "1", Current: true, Alone: true}, {Node: "b", ID: "2"}}}
	status := Status{Exists: true, Started: true, CopyID: "1", Disk: Consistent}
	return View{Record: record, Node: "a", Promoted: true, CanCommit: true}, fixedDevice{status: status}
}

func TestAChangePermitsNothingUntilItIsApplied(t *testing.T) {
	view, device := aloneOnA()
	var d Driver
	if step := d.Next(Promote, view, device); step.Change.Kind != WriteAlone {
		t.Fatalf("the first step is %+v", step)
	}
	if d.Answer(device).Secondary {
		t.Error("a node calls itself a secondary while its WriteAlone is under way")
	}
	d.Committed(nil)
	if step := d.Next(Promote, view, device); step.Kind != Wait {
		t.Fatalf("with the former record, the step is %+v", step)
	}
	if d.Answer(device).Secondary {
		t.Error("a node calls itself a secondary although it may be promoted")
	}
	view.Record.Serial++
	if step := d.Next(Promote, view, device); step.Action != MakePrimary {
		t.Fatalf("with the new record, the step is %+v", step)
	}
}

func TestAFailedInspection(t *testing.T) {
	view, device := aloneOnA()
	device.err = errors.New("drbdsetup is missing")
	var d Driver
	if step := d.Next(Stop, view, device); step.Kind != Fail {
		t.Errorf("a stop continues with %+v", step)
	}
	if step := d.Next(Maintain, view, device); step.Kind != Wait || step.Pause == 0 {
		t.Errorf("the background loop continues with %+v", step)
	}
	if answer := d.Answer(device); answer != (Answer{}) {
		t.Errorf("the peer is told %+v", answer)
	}
}

func TestASplitBrainEndsTheAttemptsToConnect(t *testing.T) {
	view, device := aloneOnA()
	device.status.Primary = true
	var d Driver
	if step := d.Next(Maintain, view, device); step.Kind != AskPeer {
		t.Fatalf("without a split brain, the step is %+v", step)
	}
	device.status.SplitBrain = true
	if step := d.Next(Maintain, view, device); step.Kind != Wait || step.Pause != 0 {
		t.Errorf("with a split brain, the step is %+v", step)
	}
}

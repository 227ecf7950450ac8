package faults

import (
	"testing"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
)

// Judged is a cluster that another package has formed, and whose faults that package causes. A row that
// replaces the configuration must keep observer.AlertBlocks.
type Judged struct{ o *operator }

// Observe begins to use a service at the tables' virtual IP. Of the Service, it needs Name, Nodes, Witness,
// Preset and Requests.
func Observe(t *testing.T, l *lab.Lab, s Service) Judged {
	h := hosts{t: t, lab: l, service: s, nodes: l.Nodes()[:s.Nodes]}
	if s.Witness {
		h.witness = l.Nodes()[s.Nodes]
	}
	o := observe(h)
	h.run(addPager, h.nodes[0])
	if !o.watch(judge.GreenWithin, func() bool { return o.servedLately(0, baseline) }) {
		t.Fatal("the client is not served before the first fault")
	}
	return Judged{o}
}

// Run plays a row as a subtest, and judges it. play must leave the service served, and may raise the step's
// detection time. Run reports whether play has come to its end, so that another row can follow.
func (j Judged) Run(name string, play func(*testing.T, *judge.Step)) (isComplete bool) {
	o := j.o
	v := newVerdict(o.t.Name(), nil)
	isComplete = true // A row that the test's pattern leaves out does not run.
	v.try(o.t, name, func(t *testing.T) *operator {
		t.Cleanup(o.lendTo(t))
		isComplete = false
		o.begin(t.Name())
		o.Step(judge.Step{Text: name, Detection: o.service.deadTime()}, func(step *judge.Step) { play(t, step) })
		isComplete = true
		o.settle(baseline)
		return o
	})
	return isComplete
}

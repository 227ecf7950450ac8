package faults

import (
	"fmt"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/judge"
)

// Task is something that an administrator does while one host is dead. Its scripts have the names
// $DEAD, $SERVING and $SPARE, as they are when the task begins.
type Task struct {
	Name string
	// Operations are the rows of the table in internal/ops that the scripts use.
	Operations []string

	// Before runs on all members while the cluster is still healthy, and last on $DEAD, which still serves.
	Before string
	// Do runs on the serving node. Power follows it.
	Do    string
	Power func(Power)
	// Verify must then succeed on every surviving node, and Status must return nil.
	Verify string
	Status func(status *client.Status, dead string) error
	Undo   string // runs where Do ran

	Outage Outage
	// Unplanned: Power is a fault, so the cluster may call for the administrator meanwhile.
	Unplanned bool
	// AlsoHealthy: Do also runs before the host dies, which shows that a refusal has another reason.
	AlsoHealthy bool
	// NeedsSpare: the task is left out if only one node survives.
	NeedsSpare bool
	// Spoils: no other task may use the same cluster afterwards.
	Spoils bool
	// Causes is the code of a problem that such a task rightly leaves behind.
	Causes string
}

// Outage is what a task may do to the clients.
type Outage int

const (
	// NoOutage allows the time of one failover, as the comparison with the reference host does.
	NoOutage Outage = iota
	// OutageWithoutSpare is for a task that stops one instance, which the service may not survive.
	OutageWithoutSpare
	// MayBeDown is for a task that stops the service, or costs the quorum for a while.
	MayBeDown
	// DownUntilUndo is for a task whose purpose is that the client is not served.
	DownUntilUndo
)

// RunTasks plays tasks while one host is dead. After each, the cluster must be as healthy as before.
func RunTasks(t *testing.T, s Service, takeover Takeover, tasks []Task) {
	var trials []trial
	for _, task := range tasks {
		if task.NeedsSpare && !s.leavesSpare() {
			continue
		}
		x := trial{name: task.Name, setup: setup{before: task.Before}}
		if task.Spoils {
			x.setup.only = task.Name
		}
		if task.AlsoHealthy {
			x.rehearse = func(o *operator) { o.run(o.names()+task.Do, o.at(Serving)[0]) }
		}
		x.play = func(o *operator) { o.playTask(task) }
		trials = append(trials, x)
	}
	runTrials(t, s, takeover, trials)
}

// names returns the first line of a task's scripts.
func (o *operator) names() string {
	return fmt.Sprintf("DEAD=%s SERVING=%s SPARE=%s\n", o.dead, o.at(Serving)[0], o.spare())
}

func (o *operator) playTask(task Task) {
	staysUp := task.Outage == NoOutage || task.Outage == OutageWithoutSpare && o.service.survivesFurtherLoss()
	step := judge.Step{Text: task.Name, Detection: o.service.deadTime(), Planned: staysUp && !task.Unplanned}
	o.Step(step, func(*judge.Step) { o.perform(task) })
	if task.Causes != "" {
		o.check += "," + task.Causes
	}
	done := o.Now()
	if !o.watch(done+judge.GreenWithin, func() bool { return o.healthy(done, judge.Steady) }) {
		o.reportIdleSurvivor()
		o.t.Errorf("%s: the cluster is not as healthy as before, %v after the task", judge.Recovers, judge.GreenWithin)
	}
	o.awaitPager()
	o.LastStep().Settled = o.End
	if staysUp {
		o.Held = o.End
	}
}

func (o *operator) perform(task Task) {
	names, serving, spare := o.names(), o.at(Serving)[0], o.spare()
	power := Power{Serving: serving, Spare: spare, Nodes: o.nodes, hosts: o.hosts, bootIDs: map[string]string{}}
	for _, member := range o.members() {
		power.bootIDs[member] = o.bootID(member)
	}
	o.run(names+task.Do, serving)
	if task.Power != nil {
		task.Power(power)
	}
	o.run(names+task.Verify, o.nodes...)
	if task.Status != nil {
		status, err := o.lab.StatusOn(o.t.Context(), serving)
		o.must(err)
		o.must(task.Status(status, o.dead))
	}
	if task.Outage == DownUntilUndo {
		o.awaitOutage()
	}
	o.run(names+task.Undo, serving)
}

func (o *operator) awaitOutage() {
	isDown := func() bool { return o.Always(o.End-judge.Steady, o.End, judge.Unserved) }
	if !o.watch(o.Now()+judge.ServedWithin, isDown) {
		o.t.Errorf("the client is still served %v after the task", judge.ServedWithin)
	}
}

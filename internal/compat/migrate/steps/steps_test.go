package steps

import (
	"errors"
	"testing"
)

// model is two hosts. It is comparable, so that all reachable states can be enumerated.
type model struct {
	phase                      Phase
	runs, masked               [2]bool // Pacemaker
	pacemakerPaused            bool
	haManages, haFences        bool
	haCurrent, pacemakerRecent bool // which of them have the agents' newest records
	haProbed, pacemakerProbed  bool // since the other one has last managed
}

func (m *model) pacemakerManages() bool { return (m.runs[0] || m.runs[1]) && !m.pacemakerPaused }

// world fails its failAt-th effect, and with killed all later ones too.
type world struct {
	model
	t               *testing.T
	effects, failAt int
	killed          bool
}

func (w *world) apply(effects ...func()) error {
	for _, effect := range append(effects, func() {}) { // a step may also fail after its last effect
		if w.effects++; w.effects == w.failAt || w.killed && w.effects > w.failAt {
			return errors.New("interrupted")
		}
		effect()
		w.check()
	}
	return nil
}

func (w *world) check() {
	for what, broken := range map[string]bool{
		"two managers act":                 w.pacemakerManages() && (w.haManages || w.haFences),
		"a boot would start a second one":  w.haManages && w.masked != [2]bool{true, true},
		"ha acts on stale facts":           w.haManages && !(w.haCurrent && w.haProbed),
		"Pacemaker acts on stale facts":    w.pacemakerManages() && !(w.pacemakerRecent && w.pacemakerProbed),
		"nothing reports that both paused": !w.haManages && w.pacemakerPaused && !w.phase.Unfinished(),
	} {
		if broken {
			w.t.Fatalf("%s: %+v", what, w.model)
		}
	}
	if w.haManages {
		w.pacemakerRecent, w.pacemakerProbed = false, false
	}
	if w.pacemakerManages() {
		w.haCurrent, w.haProbed = false, false
	}
}

func (w *world) Enter(p Phase) error { return w.apply(func() { w.phase = p }) }

func (w *world) Do(s Step) error {
	set := func(field *bool, value bool) func() { return func() { *field = value } }
	if s == StopPacemaker && w.pacemakerManages() {
		w.t.Fatalf("Pacemaker would stop its services: %+v", w.model)
	}
	return w.apply(map[Step][]func(){
		StartPacemaker:  {set(&w.masked[0], false), set(&w.masked[1], false), set(&w.runs[0], true), set(&w.runs[1], true)},
		PausePacemaker:  {set(&w.pacemakerPaused, true)},
		Load:            {set(&w.haFences, true), set(&w.haCurrent, w.pacemakerRecent)},
		VerifyHA:        {set(&w.haProbed, true)},
		StopPacemaker:   {set(&w.pacemakerRecent, false), set(&w.runs[0], false), set(&w.runs[1], false), set(&w.masked[0], true), set(&w.masked[1], true)},
		ResumeHA:        {set(&w.haManages, true)},
		PauseHA:         {set(&w.haManages, false)},
		HandBack:        {set(&w.pacemakerRecent, w.haCurrent)},
		VerifyPacemaker: {set(&w.pacemakerProbed, true)},
		ParkHA:          {set(&w.haFences, false)},
		ResumePacemaker: {set(&w.pacemakerPaused, false)},
	}[s]...)
}

func (w *world) mustHaveReached(goal Phase) {
	withHA := goal == Migrated
	if w.phase != goal || w.haManages != withHA || w.haFences != withHA || w.pacemakerPaused != withHA {
		w.t.Fatalf("not %s: %+v", goal, w.model)
	}
}

// Any sequence of commands, failures, kills and reboots is safe, and either command can finish it.
func TestInterruptionAtEveryStep(t *testing.T) {
	queue := []model{{runs: [2]bool{true, true}, pacemakerRecent: true, pacemakerProbed: true}}
	seen, undone := map[model]bool{}, map[Phase]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		m := queue[0]
		if seen[m] {
			continue
		}
		seen[m] = true
		for host := range 2 {
			for _, enabled := range []bool{true, false} {
				booted := world{model: m, t: t}
				booted.runs[host] = enabled && !m.masked[host]
				booted.check()
				queue = append(queue, booted.model)
			}
		}
		for goal, opposite := range map[Phase]Phase{Migrated: Returned, Returned: Migrated} {
			whole := world{model: m, t: t}
			if err := Run(&whole, m.phase, goal); err != nil {
				t.Fatal(err)
			}
			whole.mustHaveReached(goal)
			for i := range 2 * whole.effects {
				w := world{model: m, t: t, failAt: i/2 + 1, killed: i%2 == 0}
				if err := Run(&w, m.phase, goal); err == nil {
					t.Fatalf("the failure of effect %d is not reported", w.failAt)
				} else if errors.Is(err, ErrUndone) {
					w.mustHaveReached(opposite)
					undone[goal] = true
				}
				queue = append(queue, w.model)
			}
		}
	}
	if len(undone) != 2 {
		t.Errorf("failures were undone only towards %v", undone)
	}
	t.Logf("%d states", len(seen))
}

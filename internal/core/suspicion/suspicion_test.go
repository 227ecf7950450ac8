package suspicion

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
)

const (
	ms = time.Millisecond
	s  = time.Second
)

var (
	normal  = Policy{Interval: 100 * ms, Dead: s, Fixed: settings.AutomaticWait}
	fast    = Policy{Interval: 50 * ms, Dead: 200 * ms, Fixed: settings.AutomaticWait}
	patient = Policy{Interval: s, Dead: 10 * s, Fixed: settings.AutomaticWait}
	serving = Stake{Exclusive: true, Awaited: true}
)

func TestWait(t *testing.T) {
	fixed := func(d time.Duration) Policy { p := normal; p.Fixed = d; return p }
	for name, c := range map[string]struct {
		policy   Policy
		evidence Evidence
		want     time.Duration
	}{
		"idle":                       {normal, Evidence{Device: 5 * s}, 30 * s},
		"idle without power":         {normal, Evidence{NoPower: true, Disturbed: s}, 0},
		"instant device":             {normal, Evidence{Stake: serving, Device: 10 * ms}, s},
		"device and start":           {normal, Evidence{Stake: Stake{true, true, s}, Device: 2 * s}, 3 * s},
		"very slow device":           {normal, Evidence{Stake: serving, Device: time.Minute}, 5 * s},
		"observer was cut off":       {normal, Evidence{Stake: serving, Disturbed: 20 * s}, 25 * s},
		"disturbed before":           {normal, Evidence{Stake: serving, Disturbed: -s}, s},
		"hit by the last call":       {normal, Evidence{Stake: serving, Rebooting: true}, 30 * s},
		"fast, serving":              {fast, Evidence{Stake: serving, Device: 5 * s}, 200 * ms},
		"fast, a clone is waited on": {fast, Evidence{Stake: Stake{Awaited: true}, Device: 5 * s}, 5 * s},
		"patient":                    {patient, Evidence{Stake: serving, Device: 5 * s}, 10 * s},
		"no wait":                    {fixed(0), Evidence{Device: 5 * s, Disturbed: 20 * s}, s},
		"fixed wait":                 {fixed(time.Minute), Evidence{Stake: serving}, 61 * s},
	} {
		if got := c.policy.Wait(c.evidence); got != c.want {
			t.Errorf("%s: waits %v, want %v", name, got, c.want)
		}
	}
}

// Whatever the two know, the worse one calls only after the better one's call has taken effect.
func TestTurnsAreOrdered(t *testing.T) {
	var contenders []Contender
	for _, stake := range []Stake{{}, {Awaited: true}, serving, {true, true, 3 * s}} {
		for _, delay := range []time.Duration{0, 4 * s} {
			contenders = append(contenders, Contender{Stake: stake, Delay: delay}, Contender{Stake: stake, Delay: delay, Random: 2 * s, Standby: true})
		}
	}
	for _, p := range []Policy{normal, fast, patient, {100 * ms, s, 0}, {100 * ms, s, time.Minute}} {
		for _, device := range []time.Duration{10 * ms, 5 * s, 40 * s} {
			for _, a := range contenders {
				for _, b := range contenders {
					for private := range 256 {
						a.Name, b.Name = "a", "b"
						has := func(bit int) bool { return private&(1<<bit) != 0 }
						calls := func(self, peer Contender, isolated, needsCommit, absent, disturbed bool) (at time.Duration, yields bool) {
							e := Evidence{Stake: peer.Stake, Device: device}
							if e.Awaited = e.Awaited || needsCommit; disturbed {
								e.Disturbed = 20 * s
							}
							r := Race{Self: self, Peer: peer, Evidence: e, Isolated: isolated, Absent: absent}
							return p.Turn(r) + self.Delay, p.yields(r)
						}
						first, aYields := calls(a, b, has(0), has(2), has(5), has(4))
						second, bYields := calls(b, a, has(1), has(3), has(6), has(7))
						if first+a.Random+device >= second && second+b.Random+device >= first {
							t.Fatalf("%+v, device %v, %+v against %+v, case %08b: the calls at %v and %v overlap", p, device, a, b, private, first, second)
						}
						if has(4) != has(7) || has(4) && (aYields || bYields) {
							continue // who goes first depends on when the network has returned
						}
						random := a.Random
						if has(0) != has(1) && has(0) || has(0) == has(1) && (aYields || !bYields && b.Outranks(a)) {
							first, second, random = second, first, b.Random
						}
						if first+random+device >= second && !(has(0) == has(1) && (aYields || bYields)) {
							t.Fatalf("%+v, device %v, %+v against %+v, case %08b: the better one calls at %v, the other at %v", p, device, a, b, private, first, second)
						}
					}
				}
			}
		}
	}
}

// TestLaterTurnsDoNotRestOnAGuess: only the winner takes an unused device for fast.
func TestLaterTurnsDoNotRestOnAGuess(t *testing.T) {
	server, spare := Contender{Name: "b", Stake: serving}, Contender{Name: "a"}
	isolated := normal.Turn(Race{Self: spare, Peer: server, Isolated: true, Evidence: Evidence{Stake: serving, Device: usualDevice, Agreed: usualDevice}})
	for back := s; back < time.Minute; back += s {
		at := normal.Turn(Race{Self: server, Peer: spare, Evidence: Evidence{Device: localDevice, Agreed: usualDevice, Disturbed: back}})
		if (at - isolated).Abs() <= usualDevice {
			t.Errorf("its network is back after %v: it calls at %v, the other at %v", back, at, isolated)
		}
	}
}

// TestAnOpeningTurnEndsInTime: only the loser takes an unused device for fast, and misses its first turns.
func TestAnOpeningTurnEndsInTime(t *testing.T) {
	server, spare := Contender{Name: "b", Stake: serving}, Contender{Name: "a"}
	slow := normal.Turn(Race{Self: server, Peer: spare, Evidence: Evidence{Device: usualDevice, Agreed: usualDevice}})
	for waited := time.Duration(0); waited < 10*s; waited += 50 * ms {
		at := normal.Turn(Race{Self: spare, Peer: server, Waited: waited, Evidence: Evidence{Stake: serving, Device: localDevice, Agreed: usualDevice}})
		if (at - slow).Abs() <= localDevice+lateness {
			t.Errorf("after %v it calls at %v, the other at %v", waited, at, slow)
		}
	}
}

func TestTurn(t *testing.T) {
	server, spare := Contender{Name: "b", Stake: serving}, Contender{Name: "a"}
	standby := Contender{Name: "a", Standby: true}
	for name, c := range map[string]struct {
		race Race
		want time.Duration
	}{
		"the server goes first":          {Race{Self: server, Peer: spare}, s},
		"unless the spare is frozen":     {Race{Self: server, Peer: spare, Stalled: true}, 30 * s},
		"or absent":                      {Race{Self: server, Peer: spare, Absent: true}, 30328 * ms},
		"a turn that has passed is gone": {Race{Self: server, Peer: spare, Waited: 1300 * ms}, 1624 * ms},
		"or in standby":                  {Race{Self: server, Peer: standby}, 30 * s},
		"the spare follows":              {Race{Self: spare, Peer: server}, 1312 * ms},
		"also if the server is absent":   {Race{Self: spare, Peer: server, Absent: true}, 1312 * ms},
		"unless the server is frozen":    {Race{Self: spare, Peer: server, Stalled: true}, s},
		"an isolated server waits long":  {Race{Self: server, Peer: spare, Isolated: true}, 30328 * ms},
	} {
		c.race.Evidence = Evidence{Stake: c.race.Peer.Stake, Device: 10 * ms}
		if got := normal.Turn(c.race); got != c.want {
			t.Errorf("%s: at %v, want %v", name, got, c.want)
		}
		if c.race.NoPower = true; normal.Turn(c.race) != 0 {
			t.Errorf("%s: it waits for a peer without power", name)
		}
	}
}

func TestSurveys(t *testing.T) {
	var x Surveys
	now := s
	survey := func(silent string, e event.Surveyed) (reconnected bool) {
		t.Helper()
		now += 11 * s
		if x.Next(now, silent, s) == nil || x.Next(now, silent, s) != nil {
			t.Fatalf("at %v: want one survey at a time", now)
		}
		return x.Take(e)
	}
	dead, alive := event.Surveyed{Gateway: "g"}, event.Surveyed{Gateway: "g", Answered: true}
	if survey("b", dead); x.Isolated() {
		t.Error("a gateway that has never answered counts")
	}
	if survey("", alive); !x.Awaited() {
		t.Error("a survey at rest counts for the next silence")
	}
	if survey("b", dead); !x.Isolated() {
		t.Error("the gateway is gone, and the node is not isolated")
	}
	survey("b", dead)
	if !survey("b", alive) || x.Isolated() {
		t.Error("the gateway is back, and the node is still isolated")
	}
	if survey("b", event.Surveyed{NoCarrier: true}); !x.Isolated() {
		t.Error("the carrier is gone, and the node is not isolated")
	}

	away := event.Surveyed{Gateway: "g", Answered: true, Absent: true}
	survey("", alive)
	survey("b", away)
	if survey("b", dead); !x.Absent() {
		t.Error("one lost ping brings an absent peer back")
	}
	if survey("b", alive); !x.Absent() {
		t.Error("a survey that could not look for the peer brings it back")
	}
	present := event.Surveyed{Gateway: "g", Answered: true, Present: true}
	if survey("b", present); !x.Absent() {
		t.Error("a peer that returns loses its time before it can be heard")
	}
	survey("", alive)
	survey("b", present)
	if survey("b", away); x.Absent() {
		t.Error("a peer that has answered during this silence is absent")
	}
	if survey("b", event.Surveyed{Stalled: true}); x.Stalled() {
		t.Error("one slow answer of three makes a peer stalled")
	}
	survey("", alive)
	if survey("b", event.Surveyed{Stalled: true}); !x.Stalled() {
		t.Error("a peer whose daemon has never answered is not stalled")
	}
	x = Surveys{}
	if survey("b", away); x.Absent() {
		t.Error("the peer is absent, though it cannot know that this node has a gateway")
	}
}

func TestAwaited(t *testing.T) {
	device := cluster.Agent{Class: "stonith", Type: "fence_x"}
	plan := &cluster.Plan{Actions: []cluster.Action{
		{ID: 1, Kind: cluster.ActionFence, Node: "serves"},
		{ID: 2, Kind: cluster.ActionStop, Implied: true, After: []int{1}},
		{ID: 3, Kind: cluster.ActionStart, After: []int{2}},
		{ID: 4, Kind: cluster.ActionFence, Node: "idle"},
		{ID: 5, Kind: cluster.ActionStop, Implied: true, After: []int{4}},
		{ID: 6, Kind: cluster.ActionStart, Agent: device, After: []int{5}},
	}}
	if got := Awaited(plan); !slices.Equal(got, []string{"serves"}) {
		t.Errorf("awaited: %v", got)
	}
}

func TestTheOnlyCopyOutranksAll(t *testing.T) {
	only := Contender{Name: "b", OnlyCopy: true, Standby: true, Delay: s}
	other := Contender{Name: "a", Stake: Stake{Exclusive: true}}
	if !only.Outranks(other) || other.Outranks(only) || !only.Irreplaceable(other) || only.Irreplaceable(only) {
		t.Error("the node without a current copy would survive")
	}
}

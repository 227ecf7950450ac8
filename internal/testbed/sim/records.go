package sim

import (
	"math/rand/v2"
	"time"

	"linuxha/internal/core/event"
)

// loseRecords empties a host's /run/ha while no daemon runs: one that runs writes it anew.
// The next one finds agents in flight, and with found the services themselves, by their
// processes; else (units, addresses) only a probe tells.
func (h *Host) loseRecords(found bool) {
	if h.daemon != nil || !h.power {
		return
	}
	h.w.count("records lost")
	h.w.note("%s: the records of its boot are gone", h.name)
	a := &h.agents
	records := a.record
	a.record, a.lost = map[string]event.Operation{}, true
	for _, name := range a.running() {
		if op, known := records[name]; known && found {
			a.record[name] = event.Operation{Name: op.Name, Resource: op.Resource, Instance: op.Instance, Agent: op.Agent, Action: "monitor", Timeout: op.Timeout}
		}
	}
}

// lostRecords gives every fourth run daemons that are killed, and whose records are gone
// when they start again.
func lostRecords(s Shape, length time.Duration, rng *rand.Rand) []Fault {
	if rng.IntN(4) > 0 {
		return nil
	}
	faults := aimedFaults(s, length, rng, "records lost")
	for i := range faults {
		faults[i].For = time.Duration(rng.Int64N(int64(1500 * time.Millisecond)))
		faults[i].Text = []string{"", "found"}[rng.IntN(2)]
	}
	return faults
}

func (w *World) killWithoutRecords(h *Host, f Fault) {
	h.kill()
	h.loseRecords(f.Text == "found")
	w.startAgain(h, f.For)
}

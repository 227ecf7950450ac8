package sim

import (
	"math/rand/v2"
	"time"
)

// Faults that hit the stateless site on all hosts at once.
const (
	badFile     = "bad file everywhere"   // it ends, and cannot start
	deadBackend = "backend down"          // its check fails, whatever is restarted
	siteHangs   = "site hangs everywhere" // its check fails until it is restarted
)

// common is the state of those faults.
type common struct {
	badFiles, deadBackends int
	overloaded             bool // the clients are too many for any host
	checking               bool
}

// commonFaults draws them for every second world with a site.
func commonFaults(s Shape, length time.Duration, rng *rand.Rand) []Fault {
	if !s.Stateless || rng.IntN(2) == 0 {
		return nil
	}
	kinds := []string{badFile, deadBackend, siteHangs}
	return []Fault{{Kind: kinds[rng.IntN(len(kinds))], At: time.Duration(rng.Int64N(int64(length))), For: time.Duration(5+rng.IntN(40)) * time.Second}}
}

func (w *World) beginCommon(f Fault) {
	for _, h := range w.hosts {
		switch p := h.agents.active[siteName]; {
		case p == nil || !h.power:
		case f.Kind == badFile:
			h.agents.die(siteName)
		case f.Kind == siteHangs:
			p.check.hangs = true
		}
		if !w.common.checking { // no check can fail earlier
			w.after(w.between(0, time.Second), h.checkSite)
		}
	}
	w.common.checking = true
	if count := map[string]*int{badFile: &w.common.badFiles, deadBackend: &w.common.deadBackends}[f.Kind]; count != nil {
		*count++
		w.ending(f.For, func() { *count-- })
	}
}

// hasBadFile reports whether a service cannot start on any host.
func (w *World) hasBadFile(name string) bool {
	return name == siteName && w.common.badFiles > 0 && !w.healed
}

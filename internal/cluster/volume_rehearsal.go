package cluster

import "time"

// RehearseParam is the parameter of ha:volume that repeats the rehearsal.
const RehearseParam = "rehearse"

// NoVolumeCare is the refusal of all that needs FormatVolumeCare.
const NoVolumeCare = "some node runs an older version of ha, whose volumes have neither rehearsals nor regular comparisons: upgrade it first"

// Rehearsal is the result of starting a volume's services in a sandbox on its spare. No decision depends on it.
type Rehearsal struct {
	Time time.Time `json:"time"` // of its end
	// Error is why it has failed, or empty if it has passed.
	Error string `json:"error,omitempty"`
	// Starts has the time that each resource took to start, with its crash recovery and its checks.
	Starts map[string]time.Duration `json:"starts,omitempty"`
	// Checks is the number of health checks that have passed.
	Checks int `json:"checks,omitempty"`
}

// RehearsedStart returns how long all starts of a rehearsal took.
func RehearsedStart(r *Rehearsal) (took time.Duration) {
	for _, start := range r.Starts {
		took += start
	}
	return took
}

// RehearsalOn returns the last rehearsal of a volume on m, or nil. m may be nil too.
func RehearsalOn(m *Member, id string) *Rehearsal {
	if m == nil {
		return nil
	}
	return rehearsalReport.Get(m, id)
}

// SetRehearsal returns the commands after which that is the last rehearsal on m. nil deletes it.
func SetRehearsal(m *Member, id string, r *Rehearsal) []Command {
	if r == nil {
		return rehearsalReport.store(m, id, "")
	}
	return rehearsalReport.store(m, id, rehearsalReport.Encode(r))
}

// RehearsedVolumes returns the volumes of which m has a rehearsal.
func RehearsedVolumes(m *Member) []string { return rehearsalReport.keys(m) }

func setsVolumeCare(c *Config) bool {
	return setsVolumeParam(c, RehearseParam) || setsVolumeParam(c, CompareParam)
}

package cluster

import "time"

// Observation is what a check has seen at its last pass.
type Observation struct {
	// Verifies: the check has got a page with status 2xx, or is the user's command, or has written to
	// a disk. A TCP connection, a redirect and an error page verify only a port.
	Verifies bool `json:"verifies,omitempty"`
	// Expires is the end of the server's certificate, unless the check ignores certificates.
	Expires time.Time `json:"expires,omitzero"`
}

// Observations are those of one instance, by CheckKey.
type Observations map[string]Observation

// CertificateWarning is how long before the end of a certificate its check warns.
const CertificateWarning = 14 * 24 * time.Hour

// Observed returns what one check of a primitive has seen on m.
func Observed(m *Member, id string, c Check) Observation {
	return observationsReport.Get(m, id)[CheckKey(c)]
}

// HasObservations reports whether any check of a primitive has passed on m, other than a TCP check.
func HasObservations(m *Member, id string) bool { return observationsReport.Has(m, id) }

// SetObservations returns the commands after which m has reported these, by primitive, and no others.
func SetObservations(s *State, m *Member, all map[string]Observations) []Command {
	if s.FormatInUse() < FormatObservations {
		return nil
	}
	return observationsReport.replace(m, all)
}

// VerifyingChecks returns the checks of a primitive that pass on m with a real request.
func VerifyingChecks(s *State, m *Member, id string) (checks []Check) {
	for _, c := range s.Config.ChecksOf(s.Config.FindResource(id)) {
		if Observed(m, id, c).Verifies && !CheckFinding(s, m, id, CheckKey(c)).Withdrawn() {
			checks = append(checks, c)
		}
	}
	return checks
}

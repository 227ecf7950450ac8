package health

import "cmp"

// runbookPage is where the package installs the runbooks.
const runbookPage = "/usr/share/doc/linux-ha/operate/runbooks.md"

// RunbookDetail is the key of the runbook in the details of a notice.
const RunbookDetail = "runbook"

// runbook is the anchor of a heading in docs/operate/runbooks.md.
type runbook string

const (
	hostIsDead       runbook = "a-host-is-dead"
	hostIsNotFenced  runbook = "a-host-cannot-be-fenced"
	majorityIsDead   runbook = "two-of-three-hosts-are-dead"
	linkIsDown       runbook = "a-link-is-down"
	serviceCrashed   runbook = "a-service-has-crashed"
	startFailed      runbook = "a-start-has-failed"
	checkFails       runbook = "a-health-check-fails"
	databaseFailed   runbook = "a-database-server-has-failed"
	databaseHangs    runbook = "a-database-takes-no-commits"
	databaseDiskFull runbook = "a-database-disk-is-full"
)

// runbookOf returns the path and the anchor of a code's runbook, or "" if it has none.
func runbookOf(code string) string {
	if k := kindOf(code); k != nil && k.runbook != "" {
		return runbookPage + "#" + string(k.runbook)
	}
	return ""
}

// runbookPath returns the runbook of a problem's cause, or else its own. A step of a planned change
// or of a recovery has none, because it ends by itself.
func (p *problem) runbookPath() string {
	if isStep := p.severity == warning && (p.kind.severity == outage || p.has(quietWarning)); isStep {
		return ""
	}
	return runbookOf(cmp.Or(p.causedBy, p.code))
}

// runbookOfService returns the runbook of the most urgent problem of a service that has one.
func (r *Report) runbookOfService(s *service) string {
	for _, p := range r.problemsOf(s) {
		if path := p.runbookPath(); path != "" {
			return path
		}
	}
	return ""
}

// runbookDetails returns the details of a notice that names a runbook, and nil for "".
func runbookDetails(path string) map[string]string {
	if path == "" {
		return nil
	}
	return map[string]string{RunbookDetail: path}
}

package faults_test

import "time"

// These are the times in which the manual says that a fault is noticed (docs/concepts/rules.md).
const (
	closedPort      = 8 * time.Second
	fullDisk        = 5 * time.Second
	failedMonitor   = 5 * time.Second // the interval of a database's monitor
	hungPrimary     = 22 * time.Second
	hungDisk        = 30 * time.Second
	failedCheck     = 3 * time.Second // three failures of a default check
	hungApplication = 30 * time.Second
)

// failedPage is the interval of a web server's checks, and one repeated probe (docs/reference/protect.md).
func failedPage(pages int) time.Duration {
	interval := time.Duration(pages) * 1100 * time.Millisecond
	if pages == 1 {
		interval = time.Second
	}
	return interval + 500*time.Millisecond
}

// hungPage adds the timeouts of both probes.
func hungPage(pages int) time.Duration { return failedPage(pages) + 2*3*time.Second }

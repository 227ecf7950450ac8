package speaker

import (
	"syscall"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
)

// unlistable are addresses on a host that has run out of file descriptors.
type unlistable struct{ Addresses }

func (unlistable) Locate() (string, error) { return "", syscall.EMFILE }

func TestAFailedSurveyIsRepeated(t *testing.T) {
	s := &speaker{host: plugin.Host{Daemon: plugintest.New("a")}, election: &election{}, addresses: unlistable{}}
	k := &keeper{s: s}
	if k.survey(); s.problem == nil || k.retry == nil {
		t.Errorf("the problem is %v, and the retry %v", s.problem, k.retry)
	}
}

package readiness

import (
	"strings"
	"testing"
)

func TestADrillWaitsForTheInstanceThatTakesOver(t *testing.T) {
	f := started(factsOf(t, 2, power+prefers+strings.Replace(vrrp, `takeover = "vrrp"`, `takeover = "fence"`, 1)))
	drill := func() error {
		m := New(f)
		_, _, _, err := m.Drill(m.agreed.ServiceOf("web"), false)
		return err
	}
	if err := drill(); err != nil {
		t.Fatal(err)
	}
	f.State.Member("n2").History = nil
	if err := drill(); err == nil || !strings.Contains(err.Error(), "pool is not ready on n2") {
		t.Errorf("got %v", err)
	}
}

package crm

import (
	"testing"

	"linuxha/internal/config"
)

func TestInvalidValuesAreRefused(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -r pg -m -p target-role -v Stoped", "", exitData},
		{"crm_resource -r db -m -p is-managed -v maybe", "", exitData},
		{"crm_attribute -n no-quorum-policy -v stopp", "", exitData},
		{"crm_attribute -t rsc_defaults -n resource-stickiness -v high", "", exitData},
	})
	if h.state.Revision != 9 {
		t.Errorf("the configuration has revision %d now", h.state.Revision)
	}
}

func TestValuesThatPacemakerTakesAreAccepted(t *testing.T) {
	h := hostWithClone(t)
	config.SetMeta(h.state.Config.FindResource("pg"), "is-managed", config.ByHand("maybe")) // stored by an earlier version
	h.play(t, []step{
		{"crm_resource -Q -r db -m -p target-role -v Slave", "", 0},
		{"crm_resource -Q -r db -m -p migration-threshold -v INFINITY", "", 0},
		{"crm_resource -Q -r db -m -p failure-timeout -v 5min", "", 0},
		{"crm_resource -Q -r db -m -p priority -v #default", "", 0},
		{"crm_resource -Q -r db -m -p of-my-own -v anything", "", 0},
		{"crm_resource -Q -r pg -p target-role -v anything", "", 0},
		{"crm_attribute -n maintenance-mode -v on", "", 0},
	})
}

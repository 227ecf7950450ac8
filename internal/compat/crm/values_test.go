package crm

import (
	"testing"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

func TestInvalidValuesAreRefused(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -r pg -m -p target-role -v Stoped", "", exitData},
		{"crm_resource -r db -m -p is-managed -v maybe", "", exitData},
		{"crm_attribute -n no-quorum-policy -v stopp", "", exitData},
		{"crm_attribute -t rsc_defaults -n multiple-active -v BLOCK", "", exitData},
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
		{"crm_resource -Q -r db -m -p target-role -v STOPPED", "", 0},
		{"crm_resource -Q -r db -m -p target-role -v default", "", 0},
		{"crm_attribute -n maintenance-mode -v On", "", 0},
		{"crm_attribute -n batch-limit -v INFINITY", "", 0},
		{"crm_attribute -n no-quorum-policy -v Suicide", "", 0},
	})
}

// The cluster stores an option under its current name, which the former name must find again.
func TestFormerNamesOfOptions(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -Q -r db -m -p master-max -v 2", "", 0},
		{"crm_resource -Q -r db -m -p master-max -v 1", "", 0},
		{"crm_resource -r db -m -g master-max", "1\n", 0},
		{"crm_resource -r db -m -g promoted-max", "1\n", 0},
		{"crm_resource -Q -r db -m -d master-max", "", 0},
		{"crm_resource -r db -m -g promoted-max", "", 0},
	})
	for _, option := range []string{"-n stonith-timeout", "-n fencing-timeout", "-n crmd-transition-delay", "-t rsc_defaults -n master-max"} {
		h.play(t, []step{
			{"crm_attribute -v 20 " + option, "", 0},
			{"crm_attribute -v 30 " + option, "", 0},
			{"crm_attribute -G -q " + option, "30\n", 0},
		})
		if _, code := h.tool(t, "crm_attribute -D "+option); code != 0 {
			t.Errorf("deleting %s exits with %d", option, code)
		}
		h.play(t, []step{{"crm_attribute -G -q " + option, "", exitNone}})
	}
}

// These spellings of the configuration language have no effect in a CIB.
func TestAMisspeltNameDoesNotHideTheOption(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -Q -r db -m -p target_role -v Stopped", "", 0},
		{"crm_resource -Q -r db -m -p target-role -v Stopped", "", 0},
		{"crm_attribute -n maintenance_mode -v true", "", 0},
		{"crm_attribute -n maintenance-mode -v true", "", 0},
	})
	if c := &h.state.Config; !settings.Says(c.FindResource("db").Meta, "target-role") || !settings.Says(c.Options, "maintenance-mode") {
		t.Errorf("the options are not stored under their names: %+v", c)
	}
}

package crm

import "testing"

func TestConflictingOptionsChangeNothing(t *testing.T) {
	h := hostWithClone(t)
	h.failed("pg")
	for _, line := range []string{
		"crm_resource -r pg -m -p a -v 1 -p b -v 2",
		"crm_resource -r db -B -N alpha --node beta",
		"crm_resource -r db -r pg -C",
		"crm_resource -r pg -v 1",
		"crm_failcount -r pg -N beta -G -D",
		"crm_ticket -t west -f -g -r",
		"crm_ticket -t west -s -a",
		"crm_ticket -t west -t east -f -g",
		"crm_failcount -r pg -N alpha -N beta -D",
		"crm_resource -r pg -m -z -p cpu -v 1",
		"attrd_updater -n a -U 1 -R",
		"cibadmin -D -A //clone -A //primitive",
		"stonith_admin -F beta -F gamma",
		"stonith_admin -B beta -C gamma",
		"attrd_updater -n a -v 1 -Q",
		"attrd_updater -n a -U 1 -B 2",
		"attrd_updater -n a -D -Q",
		"cibadmin -Q -d -A //primitive",
		"cibadmin -B -D -A //clone",
	} {
		h.play(t, []step{{line, "", exitUsage}})
	}
	if h.state.Index != 9 {
		t.Errorf("%d requests reached the cluster", h.state.Index-9)
	}
}

// Agents build their command lines from variables, so harmless repetitions must keep working.
func TestRedundantOptionsAreAccepted(t *testing.T) {
	hostWithClone(t).play(t, []step{
		{"crm_resource -r db -r db -B -N beta --node beta", "", 0},
		{"crm_resource -r pg -d port -v 1", "", 0},
		{"cibadmin -D -d -A //rsc_location", "", 0},
		{"attrd_updater -n a -v 1 -D", "", 0},
		{"attrd_updater -p -n evacuate -Q -N beta -U yes", "", 0},
		{"attrd_updater -p -n evacuate -Q -N beta", `name="evacuate" host="beta" value="yes"` + "\n", 0},
	})
}

package crm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// failed gives beta a fail count for each resource, and returns a function that counts those left.
func (h *host) failed(resources ...string) func() int {
	for _, id := range resources {
		beta := h.state.Member("beta")
		beta.Attributes = append(beta.Attributes, cluster.NVPair{Name: "fail-count-" + id + "#start_0", Value: "INFINITY"})
	}
	return func() int { return len(h.state.Member("beta").Attributes) }
}

func TestCleanupOfAFileLeavesTheClusterAlone(t *testing.T) {
	h := hostWithClone(t)
	left := h.failed("pg")
	cib, _ := h.tool(t, "cibadmin -Q")
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, []byte(cib), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"crm_resource -C", "crm_resource -R -r pg", "crm_failcount -D -r pg -N beta"} {
		h.play(t, []step{{"CIB_file=" + file + " " + line, "", exitUsage}})
	}
	if left() != 1 {
		t.Error("the cluster's fail count was cleared")
	}
}

func TestCleanupChecksTheName(t *testing.T) {
	h := hostWithClone(t)
	left := h.failed("pg", "removed")
	h.play(t, []step{
		{"crm_resource -C -r typo", "", exitNone},
		{"crm_resource -R -r typo", "", exitNone},
		{"crm_failcount -D -r typo -N beta", "", exitNone},
		{"crm_resource -C -r pg -N typo", "", exitNone},
	})
	if left() != 2 {
		t.Errorf("%d fail counts are left after the typos", left())
	}
	h.play(t, []step{
		{"crm_resource -C -r removed", "", 0},
		{"crm_failcount -D -r pg -N beta", "", 0},
		{"crm_resource -R -r db", "", 0},
	})
	if left() != 0 {
		t.Errorf("%d fail counts are left", left())
	}
}

func TestIncompleteResourceCommandsChangeNothing(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -r pg -p port", "", exitUsage},
		{"crm_resource -r pg -p port -v 1 --ban -N beta", "", exitUsage},
		{"crm_resource -r pg -g port -d port", "", exitUsage},
		{"crm_resource -r db --ban -N typo", "", exitNone},
		{"crm_resource -r db --ban -N localhost", "", exitNone},
		{"crm_resource -r db --move -N typo", "", exitNone},
		{"crm_resource -r db --clear -N typo", "", exitNone},
	})
	if h.state.Revision != 9 {
		t.Errorf("the configuration has revision %d now", h.state.Revision)
	}
}

func TestClearEndsOnlyTheMoveForItsNode(t *testing.T) {
	dummy := cluster.Agent{Class: "ocf", Provider: "test", Type: "dummy"}
	h := newHost(t, cluster.Config{Resources: []cluster.Resource{{ID: "ip", Kind: cluster.Primitive, Agent: dummy}}})
	for _, move := range []string{"crm_resource -r ip -M -N beta", "crm_resource -r ip -M -N beta --lifetime PT5M"} {
		if _, code := h.tool(t, move); code != 0 {
			t.Fatalf("%s exits with %d", move, code)
		}
		h.play(t, []step{
			{"crm_resource -r ip -U -N alpha", "", 0},
			{"crm_resource -r ip -U -N beta", "Removing constraint: cli-prefer-ip\n", 0},
		})
	}

	h.state.Moves = []cluster.Move{{Resource: "ip", Node: "beta", Away: "beta"}} // as 'ha resource move' leaves it
	if h.play(t, []step{{"crm_resource -r ip -U -N alpha", "", 0}}); len(h.state.Moves) != 1 {
		t.Error("clearing alpha has ended the move to beta")
	}
	if h.play(t, []step{{"crm_resource -r ip -U", "", 0}}); len(h.state.Moves) != 0 {
		t.Errorf("the move is left: %+v", h.state.Moves)
	}
}

func TestClearOfAMemberEndsTheBanOfItsClone(t *testing.T) {
	h := hostWithClone(t)
	h.state.Config.Nodes = []cluster.Node{{Name: "delta"}} // it has not joined yet
	h.play(t, []step{
		{"crm_resource -r db -B -N delta", "", 0},
		{"crm_resource -r pg -B -N beta", "", 0},
		{"crm_resource -r pg -U", "Removing constraint: cli-ban-pg-on-beta\nRemoving constraint: cli-ban-db-on-delta\n", 0},
	})
}

func TestBanOfAMemberConsidersAllInstances(t *testing.T) {
	h := hostWithClone(t)
	h.play(t, []step{
		{"crm_resource -r pg -B", "", exitUsage},
		{"crm_resource -r pg -M", "", exitUsage},
		{"crm_resource -r pg -M -N alpha", "", exitExists},
		{"crm_resource -r pg -M -N beta", "", exitExists},
		{"crm_resource -r pg -B -N beta --promoted", "", exitUsage},
	})
	if l := h.state.Config.Locations; len(l) != 0 {
		t.Errorf("constraints were made: %+v", l)
	}
}

func TestBanOfAPromotableMemberIsOfItsPrimary(t *testing.T) {
	h := hostWithClone(t)
	config.SetMeta(h.state.Config.FindResource("db"), "promotable", config.ByHand("true"))
	h.state.Member("beta").History[0].Record(cluster.HistoryEntry{Operation: "promote", CallID: 2})
	h.play(t, []step{
		{"crm_resource -r pg -M -N beta --promoted", "", exitExists},
		{"crm_resource -r pg -B --promoted", "", 0},
		{"crm_resource -r pg -U", "Removing constraint: cli-ban-pg-on-beta\n", 0},
	})
}

func TestQueryOfRawXML(t *testing.T) {
	h := hostWithClone(t)
	definition, _ := h.tool(t, "crm_resource -r pg -q")
	h.play(t, []step{{"crm_resource -r pg -w", definition, 0}, {"crm_resource -r pg -w -C", "", exitUsage}})
}

func TestWarningOfBansAndMovesThatRemain(t *testing.T) {
	h := hostWithClone(t)
	warns := func(line, of string) {
		t.Helper()
		_, warning, code := h.output(line)
		if code != 0 || (warning == "") != (of == "") || of != "" && !strings.HasSuffix(warning, "--clear --resource "+of+"\n") {
			t.Errorf("%s exits with %d and warns %q, want a warning of %q", line, code, warning, of)
		}
	}
	warns("crm_resource -r pg -B -N gamma -Q", "")
	warns("crm_resource -r db -U", "pg")
	warns("crm_resource -r db -U -N beta", "")
	warns("crm_resource -r db -M -N gamma", "pg")
	warns("crm_resource -r pg -U", "")

	h.state.Moves = []cluster.Move{{Resource: "db", Node: "beta", Away: "beta"}}
	warns("crm_resource -r pg -U", "db")
}

func TestClearLocationsFindsTheToolsMoveWithALifetime(t *testing.T) {
	h := hostWithClone(t)
	if _, code := h.tool(t, "crm_resource -r db -M -N gamma --lifetime PT5M"); code != 0 {
		t.Fatalf("the move exits with %d", code)
	}
	for node, want := range map[string]int{"beta": 0, "gamma": 1} {
		if cleared := config.ClearLocations(config.Editable(&h.state.Config), "db", node); len(cleared) != want {
			t.Errorf("clearing %s removes %v", node, cleared)
		}
	}
}

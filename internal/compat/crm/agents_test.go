package crm

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/ops"
)

func hostWithClone(t *testing.T) *host {
	cfg, err := config.Parse(config.Source{Name: "test", Text: []byte(`
cluster "test" { fencing = false }
resource "pg" { agent = "ocf:test:pg" }
clone "db" {
  resource = "pg"
  meta     = { notify = true }
}`)})
	if err != nil {
		t.Fatal(err)
	}
	h := newHost(t, *cfg)
	for i := range 2 {
		history := cluster.ResourceHistory{ID: "pg", Agent: cluster.Agent{Class: "ocf", Provider: "test", Type: "pg"}}
		history.Record(cluster.HistoryEntry{Operation: "start", CallID: 1})
		h.state.Members[i].History = []cluster.ResourceHistory{history}
	}
	return h
}

func TestCallsOfPAFAndSAPHanaSR(t *testing.T) {
	hostWithClone(t).play(t, []step{
		{"crm_resource --resource pg --meta --get-parameter notify", "true\n", 0},
		{"crm_resource -W -r pg -Q", "alpha\nbeta\n", 0},
		{"OCF_RESOURCE_INSTANCE=pg crm_attribute '' '' -v 150 --promotion", "", 0},
		{"crm_attribute -p pg -Gq", "150\n", 0},
		{"crm_mon -1 --include none,nodes --node beta", "Node List:\n  * Online: [ beta ]\n", 0},
	})
}

func TestChangesThatWouldBeLostAreRefused(t *testing.T) {
	h := hostWithClone(t)
	h.xml(t, "cibadmin -C -o alerts", `<alert id="a" path="/bin/true"/>`, exitUsage)
	h.xml(t, "cibadmin -D", `<alert id="a"/>`, exitUsage)
	h.xml(t, "cibadmin -M -c -o configuration", `<configuration><alerts><alert id="a" path="/bin/true"/></alerts></configuration>`, exitUsage)
	h.xml(t, "cibadmin -C -o constraints", `<rsc_locaton id="l" rsc="db" node="beta" score="5"/>`, exitConfig)
	h.play(t, []step{
		{"cibadmin -D --xpath //alert[@id='a']", "", exitUsage},
		{"crm_resource --wait --ban -r db -N beta", "", exitUsage},
		{"attrd_updater -z -n cpu -U 4", "", exitUsage},
		{"crm_resource -B -r db -N beta --output-as xml", "", exitUsage},
	})
	if h.state.Revision != 9 {
		t.Errorf("the configuration has revision %d now", h.state.Revision)
	}
}

func TestResourcesAsXML(t *testing.T) {
	if out, _ := hostWithClone(t).tool(t, "crm_resource --list --output-as xml"); !strings.Contains(out, `<clone id="db"`) {
		t.Error(out)
	}
}

func TestConcurrentChangesAllSucceed(t *testing.T) {
	const count = 25
	h := newHost(t, cluster.Config{})
	var all sync.WaitGroup
	for i := range count {
		all.Go(func() { h.play(t, []step{{fmt.Sprintf("crm_attribute -N beta -l forever -n a%d -v 1", i), "", 0}}) })
	}
	all.Wait()
	if got := h.state.Config.Nodes[0].Attributes[0].Pairs; len(got) != count {
		t.Errorf("%d of %d attributes are set", len(got), count)
	}
}

func TestAnUncommittedAttributeIsReadBack(t *testing.T) {
	h := newHost(t, cluster.Config{})
	h.play(t, []step{{"attrd_updater -p -n old -U 1", "", 0}})
	h.uncommitted = []cluster.AttributeChange{
		{Node: "alpha", Name: cluster.PrivateAttribute + "new", Value: "2"}, {Node: "alpha", Name: cluster.PrivateAttribute + "old", Delete: true},
	}
	h.play(t, []step{
		{"attrd_updater -p -n new -Q", "name=\"new\" host=\"alpha\" value=\"2\"\n", 0},
		{"attrd_updater -p -n old -Q", "", exitNone},
	})
	if got := h.state.Members[0].Attributes; len(got) != 1 || got[0].Value != "1" {
		t.Errorf("the committed state has %v", got)
	}
}

func TestToleranceSparesANodeThatWasJustFenced(t *testing.T) {
	h := newHost(t, cluster.Config{})
	h.state.Fencings = []cluster.Fencing{{Target: h.state.Member("beta").Incarnation, Action: cluster.FenceOff, Result: cluster.FencingOK, Ended: now().Add(-time.Minute)}}
	// This daemon refuses every fencing, which shows whether one was requested.
	h.play(t, []step{{"stonith_admin --tolerance 1h --fence beta", "", exitUnsafe}}) // it is back
	h.state.Member("beta").State = cluster.NodeOffline
	h.play(t, []step{
		{"stonith_admin --tolerance 1h --fence beta", "", 0},
		{"stonith_admin --tolerance 5s --fence beta", "", exitUnsafe},
		{"stonith_admin --tolerance 1h --reboot beta", "", exitUnsafe},
		{"stonith_admin --tolerance 1h --fence gamma", "", exitUnsafe},
		{"stonith_admin --tolerance soon --fence beta", "", exitUsage},
	})
}

func TestLocateThePrimitiveOfABundle(t *testing.T) {
	started := func(id, provider, agent string) string {
		return fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="%s" type="%s"><lrm_rsc_op id="%[1]s_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`, id, provider, agent)
	}
	var status string
	for i := range 2 {
		guest := fmt.Sprint("b-", i)
		status += fmt.Sprintf(`<node_state id="n%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>%s</lrm_resources></lrm></node_state>
<node_state id="%s" uname="%[3]s" remote_node="true"><lrm><lrm_resources>%s</lrm_resources></lrm></node_state>`,
			i, started(fmt.Sprint("b-podman-", i), "heartbeat", "podman")+started(guest, "pacemaker", "remote"), guest, started("db", "heartbeat", "Dummy"))
	}
	file := fileWith(t, `<cib have-quorum="1"><configuration><nodes><node id="n0" uname="n0"/><node id="n1" uname="n1"/></nodes>
<resources><bundle id="b"><podman image="db" replicas="2"/><network control-port="3121"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></bundle></resources></configuration><status>`+status+`</status></cib>`)
	(&host{}).play(t, []step{{"CIB_file=" + file + " crm_resource -W -r db -Q", "b-0\nb-1\n", 0}})
}

func TestAnOperatorMayDrainAndBan(t *testing.T) {
	h := hostWithClone(t)
	operator := ops.Caller{Role: cluster.Operator, Sees: func(c *cluster.Config) *cluster.Config { return c }}
	for _, line := range []string{"crm_standby -N beta -v on", "crm_standby -N beta -v off", "crm_resource --ban -r db -N beta", "crm_resource --clear -r db"} {
		before := h.state
		_, code := h.tool(t, line)
		if allowed, ok := ops.Switched(operator, before, &h.state.Config); code != 0 || !ok {
			t.Errorf("%s exits with %d and makes\n%+v\nbut an operator may make\n%+v", line, code, h.state.Config, *allowed)
		}
	}
}

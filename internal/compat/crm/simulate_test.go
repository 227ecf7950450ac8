package crm

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const scoredCIB = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"><instance_attributes id="i"><nvpair id="i1" name="master-db" value="5"/></instance_attributes></node><node id="2" uname="b"/></nodes>
<resources>
<group id="site"><primitive id="ip" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></group>
<clone id="dbs"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>
</resources>
<constraints><rsc_location id="l" rsc="site" node="b" score="50"/></constraints></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/>
</status></cib>`

func TestScoresAsTheOriginal(t *testing.T) {
	const original = "/usr/sbin/crm_simulate"
	needRelease(t)
	file := "CIB_file=" + fileWith(t, scoredCIB)
	want, err := exec.Command("env", file, original, "-Ls").Output()
	if err != nil {
		t.Fatal(err)
	}
	got, _ := (&host{}).tool(t, file+" crm_simulate -Ls")
	onPurpose := regexp.MustCompile(`^(pcmk__(group|clone)_|Start |Promote |$)`)
	lines := func(text string) []string { return slices.DeleteFunc(strings.Split(text, "\n"), onPurpose.MatchString) }
	if difference := cmp.Diff(lines(string(want)), lines(got)); difference != "" {
		t.Errorf("%s\nthe original prints\n%s", difference, want)
	}
}

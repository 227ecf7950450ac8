package cib

import (
	"fmt"
	"testing"
)

func TestOldFailCounts(t *testing.T) {
	for featureSet, want := range map[string]string{"3.0.10": "fail-count-web#unknown_0", "3.0.9": "fail-count-web#unknown_0", "3.0.13": "fail-count-web", "": "fail-count-web"} {
		cib, err := Parse(fmt.Sprintf(`<cib crm_feature_set=%q><configuration/><status><node_state id="1" uname="a"><transient_attributes id="1">
			<instance_attributes id="s"><nvpair id="f" name="fail-count-web" value="INFINITY"/></instance_attributes></transient_attributes></node_state></status></cib>`, featureSet), Options{Lenient: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := cib.Status.Nodes[0].Attributes[0].Pairs[0].Name; got != want {
			t.Errorf("feature set %q: %s, want %s", featureSet, got, want)
		}
	}
}

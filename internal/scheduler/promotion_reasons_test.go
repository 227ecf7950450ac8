package scheduler_test

import (
	"strings"
	"testing"
)

func TestWhyNotPromoted(t *testing.T) {
	const db = `<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>`
	for _, c := range []struct{ score, meta, constraints, want string }{
		{"5", "", "", "promoted: its agent gives it the promotion score 5"},
		{"", "", "", "not promoted: its agent has set no promotion score"},
		{"-INFINITY", "", "", "not promoted: its agent gives it the promotion score -INFINITY"},
		{"5", `<nvpair id="m" name="target-role" value="Unpromoted"/>`, "", "not promoted: its target role is Unpromoted"},
		{"5", `<nvpair id="m" name="promoted-max" value="0"/>`, "", "not promoted: promoted_max is 0"},
		{"5", "", `<rsc_location id="ban" rsc="dbs" role="Promoted" node="n1" score="-INFINITY"/>`, "not promoted: ban forbids it on n1"},
		{"5", "", `<rsc_location id="l" rsc="dbs" role="Promoted" node="n2" score="100"/>`, "not promoted: another instance comes first; its agent gives it the promotion score 5"},
		{"5", "", `<rsc_ticket id="t" rsc="dbs" rsc-role="Promoted" ticket="site" loss-policy="demote"/>`, "not promoted: ticket site is not granted"},
		{"5", "", `<rsc_location id="l" rsc="web" node="n1" score="-INFINITY"/>
			<rsc_colocation id="with-web" rsc="dbs" rsc-role="Promoted" with-rsc="web" score="INFINITY"/>`, "not promoted: with-web forbids it on n1"},
	} {
		attributes := ""
		if c.score != "" {
			attributes = `<instance_attributes id="a"><nvpair id="a1" name="master-db" value="` + c.score + `"/></instance_attributes>`
		}
		clone := `<clone id="dbs"><meta_attributes id="ms"><nvpair id="p" name="promotable" value="true"/>` + c.meta + `</meta_attributes>` + db + `</clone>`
		got := ""
		for _, r := range decide(t, strings.Replace(situation(c.constraints, "", attributes, ""), db, clone, 1)) {
			if r.Node == "n1" {
				got += r.Promotion
			}
		}
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

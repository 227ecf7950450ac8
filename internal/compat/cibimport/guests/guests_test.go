package guests_test

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/cibimport/guests"
	"linuxha/internal/config"
)

const (
	app    = `<primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>`
	remote = `<primitive id="edge" class="ocf" provider="pacemaker" type="remote"/>`
	guest  = `<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
		<instance_attributes id="p"><nvpair id="p1" name="config" value="/vm.xml"/></instance_attributes>
		<meta_attributes id="m"><nvpair id="m1" name="remote-node" value="inner"/></meta_attributes></primitive>`
	withBundle = `<rsc_colocation id="c" rsc="app" with-rsc="b" score="INFINITY"/>`
)

func bundle(engine, network string) string {
	return fmt.Sprintf(`<bundle id="b"><podman image="localhost/web:1" %s/><network %s/></bundle>`, engine, network)
}

func banKind(operation, kind string) string {
	return fmt.Sprintf(`<rsc_location id="l" rsc="app"><rule id="r" score="-INFINITY">
		<expression id="e" attribute="#kind" operation=%q value=%q/></rule></rsc_location>`, operation, kind)
}

func probed(code int) string {
	return fmt.Sprintf(`<node_state id="inner" uname="inner" remote_node="true"><lrm><lrm_resources>
		<lrm_resource id="app" class="ocf" provider="heartbeat" type="Dummy">
		<lrm_rsc_op id="o" operation="monitor" interval="0" call-id="1" op-status="0" rc-code="%d"/>
		</lrm_resource></lrm_resources></lrm></node_state>`, code)
}

// The command's golden file shows the usual conversions in full.
func TestConvert(t *testing.T) {
	const addresses = `ip-range-start="192.0.2.1"`
	for _, tt := range []struct{ name, resources, constraints, status, want string }{
		{"a clone takes any constraint", bundle(`replicas="2"`, ""), withBundle, "", `clone "b"`},
		{"the only group keeps the name", bundle("", addresses), withBundle, "", `group "b" `},
		{"colocation with any replica", bundle(`replicas="2"`, addresses), withBundle, "", "colocation c would then need all"},
		{"order after any replica", bundle(`replicas="2"`, addresses), `<rsc_order id="o" first="b" then="app"/>`, "", "order o would then need all"},
		{"replicas share a node", bundle(`replicas="3" replicas-per-host="2"`, ""), "", "", "replicas-per-host=2 is not enforced"},
		{"no range", bundle(`replicas="2"`, `ip-range-start="2001:db8::1"`), "", "", "does not begin a range"},
		{"too many replicas", bundle(`replicas="100000"`, addresses), "", "", "at most 64"},
		{"an open quote", bundle(`options="-e 'A=b"`, ""), "", "", "not converted: options"},
		{"a resource limit", bundle(`options="-m 1g"`, ""), "", "", "resource limits are not supported"},
		{"an attached value", bundle(`options="-v/a:/b"`, ""), "", "", `volumes = "/a:/b"`},
		{"a pattern", bundle(`replicas="2"`, addresses), `<rsc_location id="l" rsc-pattern="^b$" node="n1" score="-INFINITY"/>`, "", "the pattern of location l"},
		{"a connection in a group", `<group id="g">` + guest + remote + `</group>`, "", "", "no longer drained"},
		{"a resource that only the guest may run", guest, `<rsc_location id="l1" rsc="app" node="n1" score="-INFINITY"/>
			<rsc_location id="l2" rsc="app" node="n2" score="-INFINITY"/>`, "", "inner is not converted"},
		{"a satellite", remote, "", "", "vote = false"},
		{"two voters", remote, "", "", "only n1 and n2 vote"},
		{"a dependent of a connection", remote, `<rsc_order id="o" first="edge" then="app"/>`, "", "left out order o"},
		{"not on remote nodes", remote, banKind("eq", "remote"), "", `"defined attr.remote"`},
		{"only on cluster nodes", remote, banKind("ne", "cluster"), "", `"defined attr.remote"`},
		{"only on remote nodes", remote, banKind("ne", "remote"), "", `"not_defined attr.remote"`},
		{"an idle guest", guest, "", probed(7), `"ha:vm"`},
		{"a guest with a running resource", guest, "", probed(0), "inner is not converted"},
		{"a preferred guest", guest, `<rsc_location id="l" rsc="app" node="inner" score="1"/>`, "", "inner is not converted"},
		{"a guest selected by a rule", guest, banKind("ne", "container"), "", "inner is not converted"},
		{"another hypervisor", strings.Replace(guest, "VirtualDomain", "Xen", 1), "", "", "needs VirtualDomain"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			doc, err := cib.Parse(fmt.Sprintf(`<cib><configuration><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
				<resources>%s</resources><constraints>%s</constraints></configuration><status>%s</status></cib>`,
				app+tt.resources, tt.constraints, tt.status), cib.Options{})
			if err != nil {
				t.Fatal(err)
			}
			remarks := guests.Convert(&doc.Config, &doc.Status)
			text, _ := config.Adopt(&doc.Config, "c")
			if got := fmt.Sprintf("%s%v", text, remarks); !strings.Contains(got, tt.want) {
				t.Errorf("want %q in\n%s", tt.want, got)
			}
			if _, err := config.Parse(config.Source{Name: "c.hcl", Text: text}); err != nil {
				t.Errorf("%v\n%s", err, text)
			}
		})
	}
}

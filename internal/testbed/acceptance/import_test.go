package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// slowAgent fails its monitor for 3 s after its start, and notes what it was given.
const slowAgent = `mkdir -p /usr/lib/ocf/resource.d/test /var/lib/pacemaker/lrm/secrets/app
echo sesame >/var/lib/pacemaker/lrm/secrets/app/passwd
cd /usr/lib/ocf/resource.d/test
cat >slow <<'END'
#!/bin/sh
case $1 in
start)
	echo "$OCF_RESKEY_passwd $(crm_attribute --type crm_config -s redis_replication -n app_REPL_INFO -G -q)" >>/run/noted
	touch -d '3 seconds' /run/slow ;;
stop) rm -f /run/slow ;;
monitor)
	[ -e /run/slow ] || exit 7
	[ -z "$(find /run/slow -newermt now)" ] && echo monitored >>/run/noted ;;
meta-data) echo '<resource-agent name="slow"><parameters><parameter name="passwd"><content type="string"/></parameter></parameters><actions/></resource-agent>' ;;
*) exit 3 ;;
esac
END
chmod +x slow`

const importedCIB = `<cib validate-with="pacemaker-3.7"><configuration>
<crm_config><cluster_property_set id="redis_replication"><nvpair id="r" name="app_REPL_INFO" value="host2"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="host1"/><node id="2" uname="host2"/></nodes>
<resources>
  <primitive id="spare" class="stonith" type="fence_lab">
    <meta_attributes id="m"><nvpair id="m0" name="target-role" value="Stopped"/></meta_attributes></primitive>
  <primitive id="power" class="stonith" type="fence_lab"/>
  <primitive id="app" class="ocf" provider="test" type="slow">
    <instance_attributes id="p"><nvpair id="p0" name="passwd" value="lrm://"/></instance_attributes>
    <operations><op id="o0" name="start" interval="0" start-delay="1s"/><op id="o1" name="monitor" interval="1s" start-delay="4s"/></operations></primitive>
</resources>
<constraints><rsc_location id="l" rsc="app" node="host2" score="-INFINITY"/><rsc_ticket id="t" rsc="app" ticket="east" loss-policy="stop"/></constraints>
</configuration><status><tickets><ticket_state id="east" granted="true"/></tickets></status></cib>`

func TestAnImportedCIBKeepsItsMeaning(t *testing.T) {
	tier.Release(t)
	a := admin{trial{t: t, lab: labtest.Up(t, twoHosts)}}
	for _, node := range a.lab.Nodes() {
		a.types(node, slowAgent)
	}
	if err := a.lab.Form(t.Context(), "normal"); err != nil {
		t.Fatal(err)
	}
	a.types("host1", "cd /root; echo 'totem { token: 8000 }' >corosync.conf; cat >cib.xml <<'END'\n"+importedCIB+"\nEND")
	a.sees("cd /root; ha import --name "+a.lab.Spec.Name+" --corosync corosync.conf cib.xml >cluster.hcl", "ha ticket grant east")
	t.Log(a.types("host1", "ha apply --yes --allow-removal /root/cluster.hcl; ha ticket grant east --yes"))
	a.sees("cat /run/noted", "monitored")
	if noted := a.types("host1", "cat /run/noted"); !strings.HasPrefix(noted, "sesame host2\nmonitored") {
		t.Errorf("want one start with the secret and the record, and then a monitor:\n%s", noted)
	}
	if shown := a.types("host1", "ha fence devices; ha config show"); strings.Contains(shown, "spare") || !strings.Contains(shown, `dead_time = "8s"`) {
		t.Errorf("want the token as the dead time, and no disabled device:\n%s", shown)
	}
	const record = "crm_attribute --type crm_config -s redis_replication -n app_REPL_INFO "
	t.Log(a.types("host1", record+"-v host1; ha apply --yes /root/cluster.hcl"))
	a.sees(record+"-G", "value=host1")
}

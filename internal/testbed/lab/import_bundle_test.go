package lab_test

import (
	"fmt"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestImportedBundle runs a bundle with addresses and a bridge network, and fails a replica over to a
// former remote node.
func TestImportedBundle(t *testing.T) {
	tier.Release(t)
	c := newContainerLab(t, labtest.Up)
	labtest.NeedPrograms(t, "iptables")
	c.must(c.StartRegistry(t.Context(), ""))
	c.must(c.PushImage(t.Context(), "shop:1", "one"))
	c.must(c.WriteFile(t.Context(), "host1", "/root/cib.xml", fmt.Sprintf(`<cib><configuration>
<nodes><node id="1" uname="host1"/><node id="2" uname="host2"/></nodes>
<resources>
  <primitive id="power" class="stonith" type="fence_lab"/>
  <primitive id="host3" class="ocf" provider="pacemaker" type="remote"/>
  <bundle id="shop">
    <podman image=%q replicas="2"/>
    <network ip-range-start="10.77.1.101"><port-mapping id="http" port="8080" internal-port="80"/></network>
  </bundle>
</resources>
<constraints>
  <rsc_location id="first" rsc="shop" node="host1" score="10"/>
  <rsc_location id="second" rsc="shop" node="host2" score="10"/>
</constraints>
</configuration></cib>`, shopImage)))
	c.shows("ha import --name "+c.Spec.Name+" /root/cib.xml >"+containerConfig, "each replica becomes a group")
	c.apply()
	c.shows("ha status", "satellite")
	const askBoth = "curl -s --noproxy '*' -m 2 http://10.77.1.101:8080/ http://10.77.1.102:8080/"
	c.await(lab.Client, askBoth, "one\none")
	c.on("host1", "pkill -9 -x podman; pkill -9 -x conmon; pkill -9 -x httpd || true") // leaves the port's rules behind
	c.await(lab.Client, askBoth, "one\none")
	c.shows("ha node standby host2")
	c.await("host3", "pgrep -cx httpd", "1")
	c.await(lab.Client, askBoth, "one\none")
}

<cib crm_feature_set="3.19.0" validate-with="pacemaker-3.9" have-quorum="1">
  <configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options">
      <nvpair id="a1" name="stonith-enabled" value="true"/><nvpair id="a2" name="no-quorum-policy" value="stop"/>
      <nvpair id="a3" name="dc-version" value="2.1.5"/><nvpair id="a4" name="cluster-name" value="lab"/>
    </cluster_property_set></crm_config>
    <nodes><node id="1" uname="host1"/><node id="2" uname="host2"/><node id="3" uname="host3"/></nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_lab">
        <instance_attributes id="p-i"><nvpair id="p-h" name="pcmk_host_list" value="host1 host2 host3"/></instance_attributes>
        <operations><op id="p-m" name="monitor" interval="60s"/></operations>
      </primitive>
      <group id="site">
        <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="v-i"><nvpair id="v-ip" name="ip" value="10.77.1.100"/><nvpair id="v-c" name="cidr_netmask" value="24"/></instance_attributes>
          <operations><op id="v-m" name="monitor" interval="10s" timeout="20s"/></operations>
        </primitive>
        <primitive id="app" class="ocf" provider="heartbeat" type="Dummy">
          <operations><op id="d-m" name="monitor" interval="10s" timeout="20s"><instance_attributes id="d-x"><nvpair id="d-l" name="OCF_CHECK_LEVEL" value="0"/></instance_attributes></op></operations>
        </primitive>
      </group>
      <clone id="everywhere"><primitive id="probe" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="pr-m" name="monitor" interval="15s"/></operations></primitive></clone>
    </resources>
    <constraints><rsc_location id="likes" rsc="site" node="host2" score="50"/><rsc_order id="o" first="everywhere" then="site"/></constraints>
    <rsc_defaults><meta_attributes id="rd"><nvpair id="rd-s" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
  </configuration><status/>
</cib>
